import type { Campaigns } from '../leadership/campaigns.ts';
import type { NodePort } from '../node/port.ts';
import type { DeprecatedCampaignOptions } from './options.ts';
import { Silences } from './silence.ts';

/** What one node does for programs that were written for release 0.1. */
export class DeprecatedBehaviour {
  readonly silences: Silences;
  readonly #port: NodePort;

  constructor(port: NodePort, campaigns: Campaigns) {
    this.#port = port;
    this.silences = new Silences(port);
    const { events, settings } = port;
    const { ignoredOptions = [], leaders, name } = settings;
    if (ignoredOptions.length > 0) events.on('started', () => this.#warn(ignoredOptions));
    if (leaders !== 'voters') return;
    const follow = ({ voters }: { readonly voters: readonly string[] }): void =>
      campaigns.setEligible(voters.includes(name));
    events.on('started', () => follow(port.voters()));
    events.on('voters', follow);
  }

  /** Call this with the options of each campaign. */
  onCampaign({ fair }: DeprecatedCampaignOptions): void {
    if (fair !== undefined) this.#warn(['fair']);
  }

  #warn(options: readonly string[]): void {
    this.#port.events.warn('deprecated', { options: options.join(', ') });
  }
}
