import { BellwetherError } from './errors.ts';

/** npm only warns about `engines`, and the TypeError of a missing method names no version. */
export function refuseOldRuntime(): void {
  if ('getOrInsert' in Map.prototype) return;
  const problem = 'this runtime is too old: Bellwether needs the features of Node.js 26';
  throw new BellwetherError('ERR_OPTIONS', problem, { problems: [problem] });
}
