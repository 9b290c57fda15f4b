import { whyStandsBack } from '../ranks.ts';
import { EACH_MINUTE, warning } from './kind.ts';

const andMore = (others = 0): string => (others > 0 ? ` and ${others} more` : '');

/** A program takes commands only with `serveAdmin`, and a standalone `exec` takes none. */
const UNCORDON =
  'call `node.uncordon()` there, or run `bellwether uncordon` there if that is an agent or a program with `serveAdmin`';

const END_WAIT = `to end the wait, restart its process in good order, or ${UNCORDON}`;

/** Takes the place of the advice of `standing-back` if the process has died. */
export const ADVICE_ON_CRASHES = `find out why its process dies, and if a deploy stopped it, make the program await \`node.close()\` before it exits; ${END_WAIT}`;

/** Sick nodes */
export const STANDING = {
  /**
   * `member` keeps crashing or losing a job's lease, so it [stands
   * back](../guides/workers.md#a-sick-node-stands-back) from that job.
   */
  'standing-back': warning<{
    election: string;
    member: string;
    cause: string;
    count: number;
    until: string;
    others?: number;
  }>({
    message: ({ election, member, cause, count, until, others }) =>
      `${member} stands back from '${election}'${andMore(others)} until ${until}, because ${whyStandsBack(cause, count)}`,
    advice: `repair that machine; ${END_WAIT}`,
    lasts: 'while-true',
    stderr: 'each-minute',
  }),
  /**
   * The voters answer `member` too slowly for it to keep a lease, so it is the last choice for all
   * jobs.
   */
  'too-slow-to-lead': warning<{ member: string }>({
    message: ({ member }) =>
      `${member} stands back from all jobs, because ${whyStandsBack('slow', 0)}`,
    advice:
      'repair its link or reduce its load, and the wait ends by itself; a link that stays slow needs a slower preset',
    lasts: 'while-true',
    repeat: EACH_MINUTE,
  }),
  /** `member` keeps failing to take a job that is handed to it, usually because of packet loss. */
  'handover-not-taken': warning<{
    election: string;
    member: string;
    node: string;
    count: number;
    until: string;
    others?: number;
  }>({
    message: ({ election, member, node, count, until, others }) =>
      `${member} has not taken '${election}'${andMore(others)} in ${count} handovers, so ${node} offers it none until ${until}`,
    advice: `repair the link to the first machine; to end the wait, restart its process, or go to the second and ${UNCORDON}`,
    lasts: 'while-true',
  }),
};
