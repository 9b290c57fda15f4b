import { ms } from '../../common/clocks.ts';
import { isControls } from '../../common/names/controls-name.ts';
import { replicasOf } from '../../common/replicas.ts';
import type { Campaigns } from '../leadership/campaigns.ts';
import type { QuorumEvent } from '../../node/events/types.ts';
import type { NodeBackend } from '../../node/backend.ts';

/** Before their first cluster, replicas say themselves what they wait for. */
export const awaitsFirstCluster = (backend: NodeBackend): boolean =>
  backend.voterNames().length === 0 && replicasOf(backend.members()).length > 0;

/** Warns a node that waits for a name without a quorum. It would wait in silence, maybe for ever. */
export class QuorumWatch {
  readonly #backend: NodeBackend;
  readonly #campaigns: Campaigns;
  /** The last event, while the quorum is lost. */
  #loss: QuorumEvent | null = null;
  #cancel = (): void => {};

  constructor(backend: NodeBackend, campaigns: Campaigns) {
    this.#backend = backend;
    this.#campaigns = campaigns;
    backend.events.on('quorum', (event) => {
      this.#cancel();
      this.#loss = event.held ? null : event;
      if (!event.held) this.#checkLater();
    });
  }

  /** `unsure`: no majority answers, but the voters have not had much time to. */
  get state(): 'held' | 'unsure' | 'lost' {
    if (this.#backend.hasQuorum()) return 'held';
    return this.#loss === null ? 'unsure' : 'lost';
  }

  warn(election: string, others = 0): void {
    if (awaitsFirstCluster(this.#backend)) return;
    const missing = this.#loss?.missing.join(', ') ?? '';
    this.#backend.events.warn('no-quorum', { election, others, missing });
  }

  /** A short loss is no news: nodes that are started together do not start at one moment. */
  #checkLater(): void {
    const backend = this.#backend;
    this.#cancel = backend.setTimer(ms(backend.settings.election.leaseUs), () => {
      this.#checkLater();
      const [first, ...others] = this.#campaigns.waiting.filter((name) => !isControls(name));
      // While the voters recover, enough of them run, and they only wait after their start.
      if (first !== undefined && backend.knownLeader(first).reason !== 'recovering')
        this.warn(first, others.length);
    });
  }
}
