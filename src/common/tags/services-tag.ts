/** What one `exec` with an address or a check tells the cluster. */
export interface ServiceState {
  /** Its election. */
  readonly name: string;
  /** Its floating address. */
  readonly address: string | null;
  /** The MAC with which it has held that address; null if it never has. */
  readonly mac: string | null;
  /** A check has failed three times in a row. */
  readonly isCheckFailing: boolean;
  /** It does not serve the address although it leads, or could not if it led. */
  readonly isAddressFailing: boolean;
}

/** Tags have 512 bytes in all. This is enough for about six addresses on one node. */
const TAG_CHARS = 240;
const WORD = /^([a-z]*),([\da-f.:]{0,45}),((?:[\da-f]{2}){0,20}),([\x21-\x7e]{1,64})$/;

const isFailing = (state: ServiceState): boolean => state.isCheckFailing || state.isAddressFailing;

/**
 * Each word is one service: the letters `c` and `a` for what fails, the address, the MAC and the
 * name, separated by commas. Those that fail come first, in case not all fit.
 *
 * @returns Null if there is nothing to say.
 */
export function encodeServicesTag(states: readonly ServiceState[]): string | null {
  const well = states.filter((state) => !isFailing(state) && state.address !== null);
  let text = '';
  for (const state of [...states.filter(isFailing), ...well]) {
    const failing = `${state.isCheckFailing ? 'c' : ''}${state.isAddressFailing ? 'a' : ''}`;
    const word = [failing, state.address, state.mac?.replaceAll(':', ''), state.name].join();
    if (text.length + word.length <= TAG_CHARS) text += `${word} `;
  }
  return text.trimEnd() || null;
}

export function servicesIn(tag: string | undefined): ServiceState[] {
  return (tag?.split(' ') ?? []).flatMap((word) => {
    const [, failing, address, mac, name] = WORD.exec(word) ?? [];
    if (name === undefined) return [];
    return {
      name,
      address: address || null,
      mac: mac!.match(/../g)?.join(':') ?? null,
      isCheckFailing: failing!.includes('c'),
      isAddressFailing: failing!.includes('a'),
    };
  });
}
