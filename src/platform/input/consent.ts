import { BellwetherError } from '../../common/errors.ts';
import { bare } from './typed-text.ts';

const SWITCH: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['1', true],
  ['false', false],
  ['0', false],
]);

/** What the text of a variable means as a switch; undefined if it is none. */
export const switchOf = (text: string): boolean | undefined => SWITCH.get(bare(text).toLowerCase());

/** The options by which a user accepts a risk, and the variables that stand in for them. */
export const CONSENTS = {
  insecure: 'BELLWETHER_INSECURE',
  volatile: 'BELLWETHER_VOLATILE',
} as const;

export type Consent = keyof typeof CONSENTS;

/** @throws BellwetherError `ERR_OPTIONS` if the variable counts, and is neither true nor false. */
export function hasConsent(
  options: { readonly [Key in Consent]?: boolean | undefined },
  consent: Consent,
): boolean {
  const given = options[consent];
  if (given !== undefined) return given;
  const text = bare(process.env[CONSENTS[consent]] ?? '');
  const isOn = text === '' ? false : switchOf(text);
  if (isOn !== undefined) return isOn;
  const problem = `${CONSENTS[consent]} must be true or false; it is "${text}"`;
  throw new BellwetherError('ERR_OPTIONS', problem, { problems: [problem] });
}
