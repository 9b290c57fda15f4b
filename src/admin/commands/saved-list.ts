import { runValueOf } from '../../api/jobs/schedule/run-value.ts';
import { isScheduleRecord } from '../../api/jobs/schedule/schedule-record.ts';
import { controlledBy, isControls, isRunValue } from '../../common/names/controls-name.ts';
import type { RecordPage } from '../../election/values/list-read.ts';
import { isReference } from '../../election/values/reference.ts';
import type { NodeBackend } from '../../node/backend.ts';

export interface ListedValue {
  /** The NAME to pass to `bellwether saved`. */
  readonly name: string;
  readonly bytes: number;
}

/** The values that users have saved, by name. A run's value has the name of its schedule. */
export async function listValues(backend: NodeBackend): Promise<readonly ListedValue[]> {
  const decoder = new TextDecoder();
  const values: ListedValue[] = [];
  const schedules = new Map<string, string>();
  for (let after: string | null = ''; after !== null;) {
    const { records, last }: RecordPage = await backend.listRecords(after, undefined);
    for (const [name, { value }] of records) {
      if (value === null || (isControls(name) && !isRunValue(name))) continue;
      if (isReference(value) || !isScheduleRecord(decoder.decode(value)))
        values.push({ name, bytes: value.length });
      else schedules.set(runValueOf(name), name);
    }
    after = last;
  }
  return values
    .map(({ name, bytes }) => ({ name: schedules.get(name) ?? controlledBy(name), bytes }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
