import fc from 'fast-check';
import { FREQUENT, ITEMS, MACHINES, SCHEDULES, Site, WORKERS } from './site.ts';

const JOBS = [...WORKERS, ...SCHEDULES, ...ITEMS];
const STEPS = [
  'crash',
  'deploy',
  'cordon',
  'reboot',
  'reboot',
  'break a machine',
  'unplug',
  'fail a run',
  'repair',
  'power cut',
] as const;

export const stories = fc.record({
  tagBytes: fc.constantFrom(0, 100, 380),
  onError: fc.constantFrom(undefined, 'retry' as const),
  steps: fc.array(fc.tuple(fc.constantFrom(...STEPS), fc.nat(59)), { minLength: 5, maxLength: 5 }),
});

export type Story = typeof stories extends fc.Arbitrary<infer T> ? T : never;

/** @returns All that the product has got wrong. */
export async function play(story: Story): Promise<string[]> {
  const operator = new Operator(new Site(story));
  await operator.calm('the start');
  for (const [step, draw] of story.steps) {
    await operator.act(step, draw);
    await operator.calm(step);
  }
  await operator.end();
  return operator.faults;
}

const without = (all: Iterable<string>, some: readonly string[]) =>
  [...all].filter((one) => !some.includes(one));

class Operator {
  readonly faults: string[] = [];
  readonly #site: Site;

  constructor(site: Site) {
    this.#site = site;
  }

  async act(step: (typeof STEPS)[number], draw: number): Promise<void> {
    const site = this.#site;
    const { cluster, up } = site;
    const machine = up[draw % up.length]!;
    switch (step) {
      case 'crash':
        return up.length > 3 ? cluster.kill(machine) : undefined;
      case 'deploy':
        for (const name of up.length > 3 ? up : []) {
          await cluster.until(cluster.node(name).close());
          await site.start(name);
          await cluster.advance('3s');
        }
        return;
      case 'power cut':
        for (const name of up) cluster.kill(name);
        await Promise.all(without(MACHINES, [machine]).map((name) => site.start(name)));
        return cluster.advance('2min');
      case 'cordon':
        return this.#cordon(machine);
      case 'reboot':
        return this.#reboot(machine);
      case 'break a machine':
        return site.break(machine);
      case 'unplug':
        return ITEMS.slice(draw, draw + 1 + (draw % 30)).forEach((item) => site.break(item));
      case 'fail a run':
        site.break(FREQUENT[draw % FREQUENT.length]!);
        await cluster.advance(61_000 - (cluster.now.getTime() % 60_000));
        return void site.broken.delete(FREQUENT[draw % FREQUENT.length]!);
      case 'repair':
        site.broken.clear();
        for (const name of without(MACHINES, up)) await site.start(name);
        return cluster.advance('50s');
    }
  }

  /** Compares `status` on every node with the truth, and follows its advice. */
  async calm(after: string): Promise<void> {
    const site = this.#site;
    const { cluster } = site;
    await cluster.advance('20s');
    await this.#passDueTime();
    const truth = site.notWorking;
    const reports = await cluster.until(
      Promise.all(cluster.nodes.map((node) => node.status({ limit: Infinity }))),
    );
    for (const { node, warnings } of reports) {
      const now = warnings.filter(({ at, code }) => at === null && code !== 'cordoned');
      const text = now.map(({ message }) => message).join('\n');
      const named = JOBS.filter((job) => text.includes(job));
      this.#expectNone(without(truth, named), `after ${after}, status on ${node} omits`);
      this.#expectNone(without(named, truth), `after ${after}, status on ${node} wrongly names`);
    }
    await this.#follow(reports[0]!);
    await this.#passDueTime();
  }

  async end(): Promise<void> {
    const site = this.#site;
    this.#expectNone(site.repeatedRuns, 'finished runs were repeated');
    const { cluster, errors } = site;
    const { entries } = await cluster.until(
      cluster.nodes[0]!.history({ limit: 1_000, all: false }),
    );
    const told = entries.map(({ name, item, error }) => `${item ?? name}: ${error}`);
    const thrown = [...errors].map(([job, error]) => `${job}: ${error}`);
    this.#expectNone(without(thrown, told), 'the history omits');
    for (const name of site.up) site.cluster.kill(name);
    await site.cluster.close();
  }

  async #follow({ node, warnings }): Promise<void> {
    const site = this.#site;
    const before = [...site.working.keys()];
    let count = 0;
    for (const { code, message, advice } of warnings) {
      // Advice about voters and `forget` depends on whether a machine is gone for good.
      const [, line, on = node] =
        /`bellwether ((?:handover|schedule run|uncordon)[^`]*)`(?: on ([\w-]+))?/.exec(
          advice ?? '',
        ) ?? [];
      if (line === undefined) continue;
      count += 1;
      const [, due, name] = /^schedule run --due (\S+) (\S+)/.exec(line) ?? [];
      if (due !== undefined) {
        await site.cluster.until(site.cluster.node(on).runSchedule(name!, { due: new Date(due) }));
        continue;
      }
      const answer = await site.command(code === 'cordoned' ? message.split(' ')[0] : on, line);
      if (!answer.ok) this.faults.push(`the advice '${line}' fails: ${String(answer['message'])}`);
    }
    if (count > 0) await this.#expectWorking(before, 'the advice');
  }

  async #cordon(machine: string): Promise<void> {
    const { cluster, working } = this.#site;
    const here = WORKERS.filter((job) => working.get(job) === machine);
    const { kept } = await cluster.until(cluster.node(machine).cordon());
    const moved = here.filter((job) => (working.get(job) ?? machine) !== machine);
    this.#expectNone(without(without(here, moved), kept), `the cordon of ${machine} omits`);
    this.#expectNone(
      moved.filter((job) => kept.includes(job)),
      `the cordon of ${machine} wrongly keeps`,
    );
  }

  async #reboot(machine: string): Promise<void> {
    const site = this.#site;
    const isSafe =
      site.up.length === 5 &&
      machine !== MACHINES.at(-1) &&
      !MACHINES.some((one) => site.broken.has(one));
    const before = [...site.working];
    const { result } = await site.command(machine, 'cordon-strict reboot');
    if (!result.maySwitchOff) {
      if (isSafe) this.faults.push(`a safe reboot of ${machine} is refused: ${result.verdict}`);
      // A worker that ran on a machine which has since broken cannot start there again.
      const able = before.filter(([, on]) => on !== machine || !site.broken.has(machine));
      return this.#expectWorking(
        able.map(([job]) => job),
        `the refused reboot of ${machine}`,
      );
    }
    await this.#passDueTime();
    site.cluster.kill(machine);
    await this.#expectWorking(
      before.map(([job]) => job),
      `the allowed reboot of ${machine}`,
    );
    await site.start(machine);
    await site.command(machine, 'uncordon reboot');
  }

  async #expectWorking(jobs: readonly string[], cause: string): Promise<void> {
    const { cluster, working } = this.#site;
    await cluster.advance('10s');
    this.#expectNone(without(jobs, [...working.keys()]), `${cause} has stopped`);
  }

  /** A run that ends in the moment of a crash is rightly repeated. */
  async #passDueTime(): Promise<void> {
    const { cluster } = this.#site;
    if ((cluster.now.getTime() + 2_000) % 60_000 < 3_000) await cluster.advance('3s');
  }

  #expectNone(jobs: readonly string[], what: string): void {
    if (jobs.length > 0) this.faults.push(`${what} ${jobs.length}, such as ${jobs[0]}`);
  }
}
