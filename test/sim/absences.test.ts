import { describe, expect, it } from 'vitest';
import { AbsenceCheck } from '../../sim/invariants/absences.ts';
import { Violations } from '../../sim/invariants/invariants.ts';
import { type Port, byReference } from '../../sim/run/transports.ts';
import type { Member } from '../../src/common/member.ts';
import { Kind } from '../../src/membership/wire/messages.ts';
import type { Message } from '../../src/transport/message-transport.ts';

const ADDRESS = '10.0.0.2:7946';

/** `a` pings instance 1 of `b`, and then fails it. `ackBoot` answers the fifth ping; 0: nobody. */
async function brokenBy({ pings = 8, gapUs = 500_000, ackBoot = 0, isAbsent = true }) {
  const violations = new Violations();
  let timeUs = 0;
  const clocks = { nowUs: () => timeUs, localUs: () => timeUs };
  const check = new AbsenceCheck({ node: 'a', toleranceUs: 2_000_000, violations, ...clocks });
  let receive: Parameters<Port['listen']>[0];
  const port: Partial<Port> = { send() {}, listen: (listener) => void (receive = listener) };
  const wire = check.tap(byReference.wire(port as Port));
  await wire.open({ onMessage() {}, onSendFailure() {} });
  for (let ping = 1; ping <= pings; ping += 1) {
    wire.send({ kind: Kind.ping, target: 'b', seq: 7 } as Message, ADDRESS);
    if (ping === 5 && ackBoot > 0)
      receive!({ kind: Kind.ack, from: 'b', boot: ackBoot, seq: 7 } as Message, ADDRESS);
    timeUs += gapUs;
  }
  const after = { name: 'b', boot: 1, state: 'failed' } as Member;
  const reason = 'it missed a roll call';
  check.onChange({ type: 'member', before: null, after, reason, ...(isAbsent && { isAbsent }) });
  return violations.list.map(({ id }) => id);
}

describe('the check of member.M13', () => {
  it.each([
    ['a member that has answered', { ackBoot: 1 }],
    ['a call that was too short', { gapUs: 300_000 }],
    ['too few pings', { pings: 2, gapUs: 2_000_000 }],
  ])('reports %s', async (_, call) => expect(await brokenBy(call)).toEqual(['member.M13']));

  it.each([
    ['a whole call without an answer', {}],
    ['an answer of another instance', { ackBoot: 2 }],
    ['a verdict without the field, whatever its reason', { pings: 0, isAbsent: false }],
  ])('accepts %s', async (_, call) => expect(await brokenBy(call)).toEqual([]));
});
