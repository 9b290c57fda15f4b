import type { Campaigns } from '../leadership/campaigns.ts';
import type { NodeDriver } from '../node/driver.ts';
import { watchElect } from './elect.ts';
import type { DeprecatedCampaignOptions } from './options.ts';
import { Silences } from './silence.ts';

/** What one node does for programs that were written for release 0.1. */
export class DeprecatedBehaviour {
  readonly silences: Silences;
  readonly #driver: NodeDriver;
  readonly #campaigns: Campaigns;
  #hasWarnedOfFair = false;
  #isWatchingElect = false;

  constructor(driver: NodeDriver, campaigns: Campaigns) {
    this.#driver = driver;
    this.#campaigns = campaigns;
    this.silences = new Silences(driver);
    const { events, settings } = driver;
    const { ignoredOptions = [], leaders, name } = settings;
    if (ignoredOptions.length > 0) events.on('started', () => this.#warn(ignoredOptions));
    if (leaders !== 'voters') return;
    const follow = ({ voters }: { readonly voters: readonly string[] }): void =>
      campaigns.setEligible(voters.includes(name));
    events.on('started', () => follow(driver.election.configuration));
    events.on('voters', follow);
  }

  /** Call this with the options of each campaign. */
  onCampaign({ fair }: DeprecatedCampaignOptions): void {
    if (fair === undefined || this.#hasWarnedOfFair) return;
    this.#hasWarnedOfFair = true;
    this.#warn(['fair']);
  }

  /** Call this when a listener is added. `elect` costs work at each step, so it begins only now. */
  onListener(event: string): void {
    if (event !== 'elect' || this.#isWatchingElect) return;
    this.#isWatchingElect = true;
    watchElect(this.#driver, () => this.#campaigns.names);
  }

  #warn(options: readonly string[]): void {
    this.#driver.events.warn('deprecated', { options: options.join(', ') });
  }
}
