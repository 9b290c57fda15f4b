import { ms } from '../../src/common/clocks.ts';
import { majorityOf } from '../../src/common/majority.ts';
import { duration } from '../../src/common/text/words.ts';
import type { Degradation } from '../kernel/degraded-links.ts';
import type { Cut, CutKind, Target } from '../plan/plan.ts';
import { degradationText } from '../timeline/network-text.ts';
import type { Machine } from './machine.ts';
import type { Controls } from './controls.ts';
import type { Roles } from './roles.ts';

type Link = readonly [from: number, to: number];
type Partition = Extract<Cut, { readonly partition: unknown }>;

interface Described {
  readonly links: readonly Link[];
  /** For the trace's hash, and for readers too unless there are `words`. */
  readonly description: string;
  readonly words?: string;
}

const VERBS: Readonly<Record<CutKind, string>> = {
  stop: 'cut',
  jam: 'jammed',
  slow: 'slowed down',
};

/** Cuts the links of a world's network, and heals them. */
export class Cuts {
  readonly #world: Controls;
  readonly #roles: Roles;
  /** For each cut in force, the function that heals it. */
  readonly #open = new Set<() => void>();

  constructor(world: Controls, roles: Roles) {
    this.#world = world;
    this.#roles = roles;
  }

  /** @returns The links that were cut. */
  cut(cut: Cut, forUs: number, kind: CutKind | Degradation): readonly Link[] {
    const world = this.#world;
    const {
      links,
      description,
      words = description,
    } = 'partition' in cut ? this.#split(cut) : this.#single(cut);
    if (links.length === 0) return links;
    for (const [from, to] of links) world.network.cut(from, to, kind, 1);
    world.detections.onFault();
    if (typeof kind === 'string') this.#mark(cut, kind);
    const verb = typeof kind === 'string' ? VERBS[kind] : degradationText(kind);
    const lasting = (length: string): string =>
      forUs >= world.plan.calmUs ? verb : `${verb} for ${length}`;
    world.tell('cut', null, `${lasting(`${Math.round(forUs / 1000)} ms`)}: ${description}`, {
      links,
      cutKind: kind,
      words: `${lasting(duration(ms(forUs)))}: ${words}`,
    });
    const heal = (): void => {
      if (!this.#open.delete(heal) || world.isCalm) return;
      for (const [from, to] of links) world.network.cut(from, to, kind, -1);
      world.detections.onReachChanged();
      world.tell('heal', null, `healed: ${description}`, { links, words: `healed: ${words}` });
      world.release();
    };
    this.#open.add(heal);
    world.after(forUs, heal);
    return links;
  }

  healAll(): void {
    for (const heal of this.#open) heal();
  }

  #mark(cut: Cut, kind: CutKind): void {
    const { marks } = this.#world;
    const isOneWay = 'oneWay' in cut && cut.oneWay !== false && cut.oneWay !== 'no';
    marks.hit('links' in cut ? 'cut-shape' : isOneWay ? 'cut-one-way' : 'cut');
    if (kind === 'slow') marks.hit('slow-partition');
    this.#markIsolation();
  }

  #split(cut: Partition): Described {
    const sides = this.#sidesOf(cut);
    const links = between(sides, cut.oneWay);
    const names = sides.map((side) => side.map((i) => this.#world.machines[i]!.name).join(' '));
    return { links, description: names.join(cut.oneWay ? ' ↛ ' : ' | ') };
  }

  /** Gives each machine one side. Leaders are placed first, then names, followers and the rest. */
  #sidesOf({ partition }: Partition): number[][] {
    const { machines } = this.#world;
    const sideOf = new Map<Machine, number>();
    const members = partition.flatMap((side, i) => side.map((member) => ({ member, side: i })));
    const place = (machine: Machine | undefined, side: number): void => {
      if (machine !== undefined && !sideOf.has(machine)) sideOf.set(machine, side);
    };
    for (const role of ['leader', 'old-leader'] as const)
      for (const { member, side } of members)
        if (member === role) place(this.#roles.machineOf(role), side);
    for (const { member, side } of members)
      if (typeof member === 'number') place(machines[member], side);
    for (const { member, side } of members)
      if (member === 'follower')
        place(
          this.#roles.freeFollower((one) => sideOf.has(one)),
          side,
        );
    const rest = members.find(({ member }) => member === 'rest')?.side ?? partition.length;
    const sides = Array.from({ length: partition.length + 1 }, (): number[] => []);
    for (const machine of machines) sides[sideOf.get(machine) ?? rest]!.push(machine.index);
    return sides.filter((side) => side.length > 0);
  }

  #single(cut: Exclude<Cut, Partition>): Described {
    const links = this.#linksOf(cut);
    const { machines } = this.#world;
    return {
      links,
      description: links.map(([from, to]) => `${from + 1}→${to + 1}`).join(' '),
      words: links.map(([from, to]) => `${machines[from]!.name}→${machines[to]!.name}`).join(' '),
    };
  }

  #linksOf(cut: Exclude<Cut, Partition>): readonly Link[] {
    if (!('isolate' in cut)) {
      const targets = ('links' in cut ? cut.links : cut.sides).flat();
      const links =
        'links' in cut
          ? this.#namedLinks(cut.links)
          : between(this.#groupsOf(cut.sides), cut.oneWay);
      // A role may turn out to be a node that the other end names.
      const hasRoles = targets.some((target) => typeof target === 'string');
      return hasRoles ? links.filter(([from, to]) => from !== to) : links;
    }
    const centre = this.#roles.machineOf(cut.isolate);
    const others = this.#world.machines
      .map((m) => m.index)
      .filter((index) => index !== centre.index);
    const inside = [centre.index, ...others.slice(0, cut.company)];
    const outside = others.slice(cut.company);
    return [
      ...(cut.oneWay === 'deaf' ? [] : pairs(inside, outside)),
      ...(cut.oneWay === 'mute' ? [] : pairs(outside, inside)),
    ];
  }

  #groupsOf(sides: readonly (readonly (Target | 'rest')[])[]): number[][] {
    const found = this.#roles.distinct(sides.flat().filter((member) => member !== 'rest'));
    const rest = this.#world.machines.filter((machine) => !found.includes(machine));
    return sides.map((side) =>
      side
        .flatMap((member) => (member === 'rest' ? rest : (found.shift() ?? [])))
        .map(({ index }) => index),
    );
  }

  #namedLinks(links: readonly (readonly [Target, Target])[]): Link[] {
    const targets = [...new Set(links.flat())];
    const found = this.#roles.distinct(targets);
    return links.flatMap((link): Link[] => {
      const [from, to] = link.map((end) => found[targets.indexOf(end)]);
      return from === undefined || to === undefined ? [] : [[from.index, to.index]];
    });
  }

  /** Marks the run if the leader of the first election has just lost its majority. */
  #markIsolation(): void {
    const { machines, network, marks } = this.#world;
    const { leader } = this.#roles;
    if (leader === null) return;
    const { voters } = this.#world.voters();
    const reached = machines
      .filter(({ name }) => voters.includes(name))
      .filter(
        (v) =>
          v === leader ||
          (v.process !== null &&
            !network.isCut(leader.index, v.index) &&
            !network.isCut(v.index, leader.index)),
      );
    if (reached.length < majorityOf(voters.length)) marks.hit('leader-in-minority');
  }
}

/** The links between all sides; with `oneWay`, only those from each side to the later ones. */
export const between = (sides: readonly (readonly number[])[], oneWay: boolean): Link[] =>
  sides.flatMap((side, i) => {
    const later = sides.slice(i + 1).flat();
    return oneWay ? pairs(side, later) : [...pairs(side, later), ...pairs(later, side)];
  });

const pairs = (a: readonly number[], b: readonly number[]): Link[] =>
  a.flatMap((from) => b.map((to): Link => [from, to]));
