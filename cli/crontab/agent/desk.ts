import type { IncomingMessage } from 'node:http';
import type { LeaseBroker } from '../../../src/admin/leases/lease-broker.ts';
import { JSON_LINES, type LineSource } from '../../../src/admin/line-stream.ts';
import { lineOf } from '../../../src/admin/line.ts';
import { type Reply, readBody } from '../../../src/admin/reply.ts';
import type { Lease } from '../../../src/api/leadership/lease.ts';
import { parseJson } from '../../../src/common/parse.ts';
import { checkCandidacy } from '../../../src/node/options/election-options.ts';
import type { SeatHost } from '../cluster/seat.ts';
import { type ToAgent, isToAgent } from './protocol.ts';
import { Tenant } from './tenant.ts';

/** The table of the largest crontab is smaller than its file. */
const BODY_MAX = 2 * 1_048_576;
const CRONTABS_MAX = 64;

const refusal = (status: number, message: string): Reply => [status, { message }];

/** The part of an agent that serves its `crontab --agent` clients. */
export class CrontabDesk {
  readonly #on: SeatHost;
  readonly #leases: LeaseBroker;
  readonly #tenants = new Map<string, Tenant>();
  #isClosing = false;
  #isStopping = false;

  constructor(on: SeatHost, leases: LeaseBroker) {
    this.#on = on;
    this.#leases = leases;
    const { node } = on;
    const pass = (name: unknown, event: string, facts: object): void => {
      for (const one of this.#tenants.values())
        one.onLine(name, () => lineOf(node.name, event, facts));
    };
    node.on('run', (run) => pass(run.election, 'run', run));
    node.on('warning', (warning) => pass(warning.details['election'], 'warning', warning));
  }

  /** The crontabs that have a run in progress. */
  get running(): readonly string[] {
    return [...this.#tenants].filter(([, { hasRuns }]) => hasRuns).map(([election]) => election);
  }

  /** The lease of a crontab's election, so that `resign` and `handover` can move the crontab. */
  leaseOf(election: string): Lease | undefined {
    return this.#tenants.has(election) ? (this.#on.node.leaseOf(election) ?? undefined) : undefined;
  }

  async answer(request: IncomingMessage): Promise<Reply> {
    return this.take(parseJson((await readBody(request, BODY_MAX)) ?? ''));
  }

  /** @throws BellwetherError `ERR_NOT_CANDIDATE` */
  take(message: unknown): Reply {
    if (!isToAgent(message))
      return refusal(400, 'the agent cannot read this message; it may be of an earlier release');
    if (message.type === 'open') return this.#open(message);
    const isTaken = this.#tenants.get(message.election)?.take(message) === true;
    return isTaken ? [204] : refusal(410, 'the agent has given this crontab up');
  }

  /** Hands all crontabs over. @returns For each, a promise of the end of its runs. */
  close(): Promise<void>[] {
    this.#isClosing = true;
    return [...this.#tenants.values()].map((one) => one.close('finish'));
  }

  /** Stops the runs for which `close` waits. @returns Whether there were any. */
  stopRuns(): boolean {
    const areAny = !this.#isStopping && this.running.length > 0;
    this.#isStopping = true;
    for (const one of this.#tenants.values()) void one.close('stop');
    return areAny;
  }

  #open(message: Extract<ToAgent, { type: 'open' }>): Reply {
    const { election } = message;
    checkCandidacy(this.#on.backend.settings, election, {});
    if (this.#isClosing) return refusal(503, 'the agent is ending');
    if (this.#tenants.get(election)?.hasClient === true)
      return refusal(409, `another process has the crontab '${election}' at this agent`);
    if (!this.#tenants.has(election) && this.#tenants.size >= CRONTABS_MAX)
      return refusal(400, `an agent serves at most ${CRONTABS_MAX} crontabs`);
    const source: LineSource = {
      first: () => [],
      follow: (send) => this.#tenantOf(election).attach(message, send),
    };
    return [200, source, JSON_LINES];
  }

  #tenantOf(election: string): Tenant {
    return this.#tenants.getOrInsertComputed(election, () => {
      const onVacant = (): unknown =>
        this.#tenants.get(election) === tenant && !tenant.hasRuns && this.#tenants.delete(election);
      const tenant: Tenant = new Tenant(this.#on, this.#leases, election, onVacant);
      return tenant;
    });
  }
}
