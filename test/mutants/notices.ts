import type { Mutant } from '../../sim/harness/mutant.ts';

const SENDER = 'src/node/notices/notice-sender.ts';
const RECEIVER = 'src/node/notices/notice-receiver.ts';

/** The last phase of a run from a seed finds those without a script. */
export const NOTICE_BUGS: readonly Mutant[] = [
  {
    id: 'notice-repeated',
    bug: 'a receiver delivers a retry again',
    file: RECEIVER,
    find: 'notices.filter(({ serial }) => serial > before.lastSerial)',
    replace: 'notices',
  },
  {
    id: 'notice-reordered',
    bug: 'a batch has its notices in reverse order',
    file: SENDER,
    find: 'notices.push(outgoing.notice);',
    replace: 'notices.unshift(outgoing.notice);',
  },
  {
    id: 'notice-overtaken',
    bug: 'a short notice overtakes one that does not fit',
    file: SENDER,
    find: 'notices.length === BATCH_NOTICES_MAX) break;',
    replace: 'notices.length === BATCH_NOTICES_MAX) continue;',
  },
  {
    id: 'notice-to-next-process',
    bug: 'a restarted member takes what was sent to its last process',
    file: RECEIVER,
    find: 'isCurrent && request.toBoot === driver.runtime.boot',
    replace: 'isCurrent',
  },
  {
    id: 'notice-serials-outlive-sender',
    bug: "a restarted sender's notices are taken for retries",
    file: RECEIVER,
    find: 'instanceOf({ name: from, boot })',
    replace: 'from',
  },
  {
    id: 'notice-confirmed-early',
    bug: 'a retry is confirmed while the listeners are still to be called',
    file: RECEIVER,
    find: 'batch.answer = answer;',
    replace: 'answer(this.#receipts.get(instance));',
  },
  {
    id: 'notice-skip-ignored',
    bug: 'a member whose listener was skipped counts as reached',
    file: SENDER,
    find: '!receipt.skipped.includes(serial)',
    replace: 'true',
  },
  {
    id: 'notice-heard-by-all',
    bug: 'a member without a listener is said to have heard',
    file: SENDER,
    find: 'receipt.heard.includes(serial)',
    replace: 'true',
  },
  {
    id: 'notice-heard-forgotten',
    bug: 'the receipt that replaces a lost one does not say what was heard',
    file: RECEIVER,
    find: 'return answer(before);',
    replace: 'return answer({ ...before, heard: [] });',
  },
  {
    id: 'notice-receipt-for-all',
    bug: 'a receipt counts for notices that it does not cover',
    file: SENDER,
    find: 'receipt === null || serial > receipt.lastSerial',
    replace: 'receipt === null',
  },
  {
    id: 'notice-hides-failed',
    bug: 'the result leaves out failed members',
    file: 'src/node/notices/report.ts',
    find: "state === 'left' ||",
    replace: "state === 'left' || state === 'failed' ||",
  },
  {
    id: 'notice-not-to-self',
    bug: 'the sender does not hear its own notice',
    file: SENDER,
    find: 'if (name === settings.name)',
    replace: 'if (false)',
  },
  {
    id: 'loss-timed-as-delay',
    bug: 'an answer is timed from the first try, so loss looks like a queue (notice.T1)',
    script: 'answered-try-is-timed',
    file: 'src/exchange/exchange.ts',
    find: 'end(answer, nowUs)',
    replace: 'end(answer, startUs)',
  },
  {
    id: 'delay-timed-as-loss',
    bug: 'an answer is timed from the last try, so a queue looks like loss (notice.T1)',
    script: 'answered-try-is-timed',
    file: 'src/exchange/exchange.ts',
    find: 'end(answer, nowUs)',
    replace: 'end(answer, sentUs)',
  },
  {
    id: 'only-retry-answered',
    bug: 'a slow receiver answers only the last try, which hides its delay (notice.T1)',
    script: 'slow-listener-shows',
    file: RECEIVER,
    find: 'if (firstAnswer !== answer) firstAnswer(receipt);',
    replace: '',
  },
];
