/** One line of /srv/seen/runs. */
export interface Noted {
  readonly job: string;
  readonly dueMs: number;
  readonly machine: string;
}

export const notedIn = (text: string): Noted[] =>
  text.split('\n').map((line) => {
    const [job = '', due = '', machine = ''] = line.split(' ');
    return { job, dueMs: Date.parse(due), machine };
  });

/**
 * The due times from `fromMs` through `untilMs` that did not run exactly once.
 *
 * @param minutes The period of each job.
 */
export function faultsIn(
  noted: readonly Noted[],
  minutes: Readonly<Record<string, number>>,
  fromMs: number,
  untilMs: number,
): string[] {
  const faults: string[] = [];
  for (const [job, count] of Object.entries(minutes)) {
    const periodMs = count * 60_000;
    for (let dueMs = Math.ceil(fromMs / periodMs) * periodMs; dueMs <= untilMs; dueMs += periodMs) {
      const runs = noted.filter((one) => one.job === job && one.dueMs === dueMs).length;
      if (runs !== 1) faults.push(`${job} ran ${runs} times for ${new Date(dueMs).toISOString()}`);
    }
  }
  return faults;
}
