import { ms } from '../../common/clocks.ts';
import { type Standby, decideHandover } from '../../common/handover.ts';
import type { LostReason } from '../../election/host.ts';
import type { NodeDriver } from '../driver/driver.ts';
import type { NodeNotification } from '../driver/notification.ts';
import { untilStep } from '../driver/until-step.ts';
import type { NodeJobList } from '../job-list/node-job-list.ts';
import { Drains } from './drains.ts';

/** What the application does with the leases that it holds. `backend.ts` describes each call. */
export class Tenures {
  /** Whether a job has ended since the node began to close. */
  hasReleasedToClose = false;
  readonly #driver: NodeDriver;
  readonly #jobList: NodeJobList;
  readonly #drains: Drains;
  /** The tenures under which the application works, as `name@term`. */
  readonly #jobRunning = new Set<string>();

  constructor(driver: NodeDriver, jobList: NodeJobList) {
    this.#driver = driver;
    this.#jobList = jobList;
    this.#drains = new Drains(driver, jobList);
  }

  onNotification(notification: NodeNotification): void {
    if (notification.type === 'elected') this.#jobList.unbegun.add(notification.name);
    else if (notification.type === 'ended') {
      this.#jobList.unbegun.delete(notification.name);
      this.#drains.end(notification.name, notification.term);
    }
  }

  setJobRunning(name: string, term: number, isJobRunning: boolean): void {
    if (isJobRunning) this.#jobList.unbegun.delete(name);
    if (isJobRunning) this.#jobRunning.add(`${name}@${term}`);
    else this.#jobRunning.delete(`${name}@${term}`);
  }

  /** Whether the application may still work under that tenure, also after the end of its lease. */
  isRunning(name: string, term: number): boolean {
    return this.#jobRunning.has(`${name}@${term}`);
  }

  get isAnyRunning(): boolean {
    return this.#jobRunning.size > 0;
  }

  resign(name: string, term: number, reason: LostReason, to: string | null, isKept = false): void {
    const { election } = this.#driver;
    this.#driver.run((now) => {
      if (election.termOf(name) !== term) return;
      // A closing node keeps the drain that it announced for the grace, or a closing voter would
      // leave.
      if (to !== null || !this.#driver.closing.signal.aborted)
        election.setSuccessor(name, to ?? '');
      election.resign(name, reason, now, isKept);
      if (to === null) this.#drains.begin(name, term);
      if (isKept) this.#drains.keep(name, term);
    });
  }

  limitDrain(name: string, term: number): void {
    const { election } = this.#driver;
    this.#driver.run((now) => {
      if (election.termOf(name) === term) election.limitDrain(name, now);
    });
  }

  setDraining(name: string, term: number): void {
    this.#drains.begin(name, term);
  }

  jobEnded(name: string, term: number): void {
    this.setJobRunning(name, term, false);
    this.hasReleasedToClose ||= this.#driver.closing.signal.aborted;
    this.#driver.run(() => this.#driver.election.jobEnded(name, term));
  }

  setPayload(name: string, term: number, payload: string): void {
    // Only the loss of a lease removes its payload, and that may have happened meanwhile.
    if (!this.#holds(name, term)) return;
    const distribution = this.#driver.tags.firstPayloadIn(name);
    if (distribution !== null) this.#driver.events.warn('item-payload', { distribution });
    this.#driver.changeTags((tags) => tags.setPayload(name, term, payload));
  }

  async confirm(name: string, term: number): Promise<void> {
    const { election } = this.#driver;
    const confirmedEndUs = this.#driver.run((now) => election.confirm(now));
    // When the lease lasts until this time, a majority has renewed it since the call.
    const isRenewed = (): boolean => election.leaseEndUs(name) >= confirmedEndUs;
    await untilStep(this.#driver, () => !this.#holds(name, term) || isRenewed());
  }

  async prepareHandover(name: string, term: number, to: string | null): Promise<boolean> {
    const driver = this.#driver;
    const setSuccessor = (successor: string): void =>
      driver.run(() => {
        if (this.#holds(name, term)) driver.election.setSuccessor(name, successor);
      });
    const isReady = (): boolean => {
      const next = this.successor(name)?.name;
      return to === null ? next !== undefined : next === to;
    };
    setSuccessor(to ?? '');
    const isOver = (): boolean => !this.#holds(name, term) || isReady();
    await untilStep(driver, isOver, ms(this.#driver.settings.election.renewUs));
    if (isReady()) return true;
    setSuccessor('');
    return false;
  }

  standby(name: string): Standby | null {
    const { election, membership } = this.#driver;
    const next = election.nextOf(name);
    if (next === null) return null;
    const isFar =
      (membership.roundTripUs(next.name) ?? 0) > this.#driver.settings.election.leaseUs / 2;
    return { ...next, isFar };
  }

  /** The standby that gets the lease if the application asks for a handover. */
  successor(name: string): Standby | null {
    const standby = this.standby(name);
    return decideHandover({ why: 'request' }, standby).to === null ? null : standby;
  }

  /** Whether the application was told of this tenure, and has not been told to stop. */
  #holds(name: string, term: number): boolean {
    return this.#driver.dispatch.announced.get(name) === term;
  }
}
