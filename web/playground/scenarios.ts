import { unzip } from '../shell/unzip.ts';

const packed = JSON.parse(document.getElementById('scenarios')!.textContent) as string | [];

/** The contents of `sim/scenarios`, in the order of their names. Only the playground has any. */
export const scenarios = (
  typeof packed === 'string' ? JSON.parse(await unzip(packed)) : packed
) as readonly {
  readonly name: string;
  readonly question: string;
}[];
