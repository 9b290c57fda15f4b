import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { refuse } from '../support/arguments.ts';
import type { Host } from '../support/network.ts';
import type { Command } from '../support/processes.ts';
import { program } from '../support/program.ts';
import { ROOT } from '../support/results.ts';

/** The lease of every system: our default, and the least that etcd grants by default. */
export const LEASE_MS = 2_000;

export interface System {
  readonly title: string;
  /** Its settings, in a sentence or two of Markdown. */
  readonly settings: string;
  /** Ends the suite if a part of the system is not installed. */
  versions(): Readonly<Record<string, string>>;
}

/** Where one process of a cluster runs. */
export interface Place {
  readonly host: Host;
  /** The hosts of the store's servers, of the voters, or of the seeds. */
  readonly servers: readonly Host[];
  /** A folder for this host. It outlasts the process. */
  readonly folder: string;
  /** Has the same 32 bytes for the whole cluster, in base64url. */
  readonly keyFile: string;
}

/** What a candidate says about itself. */
export type Belief = 'ready' | 'leader' | 'follower';

export interface ElectionSystem extends System {
  readonly serverCount: number;
  /** Whether a candidate that shares a host with a server is that server. */
  readonly isEmbedded?: boolean;
  server?(place: Place): Command;
  /** For a store that has a leader of its own: how to ask a server, and the answer if it leads. */
  readonly storeLeader?: { ask(host: Host): Command; readonly yes: RegExp };
  candidate(place: Place): Command;
  /** For a candidate that does not print each belief as a line. */
  read?(line: string): Belief | null;
  /** For a candidate that never says `ready`: how long it takes to start. */
  readonly startMs?: number;
  /** For a candidate whose child process is meant to outlive a kill. */
  readonly hasCompanion?: boolean;
  /** For a lock that has no lease: how long to wait for a successor, which may never come. */
  readonly givesUpAfterMs?: number;
  /** For a candidate that runs inside the application: makes that application produce garbage. */
  readonly garbageSignal?: NodeJS.Signals;
}

/** A change in one member's view of another. */
export interface Sighting {
  readonly member: string;
  readonly isAlive: boolean;
}

export interface MembershipSystem extends System {
  /** How many of the servers do more than the other members. */
  readonly voterCount?: number;
  member(place: Place, clusterSize: number): Command;
  /** For a member that does not print `alive NAME` and `failed NAME`. */
  read?(line: string): Sighting | null;
}

/** The upstream version of an installed Debian package. */
export function debianVersion(name: string): string {
  const { stdout } = spawnSync('dpkg-query', ['-Wf', '${Version}', name], { encoding: 'utf8' });
  const version = /^(?:\d+:)?([\d.]+)/.exec(stdout ?? '')?.[1];
  return version ?? refuse(`This suite needs a Debian package: apt-get install ${name}`);
}

/** Runs a file of adapters/programs, which reads `settings` from its first argument. */
export function nodeProgram(name: string, settings: object): Command {
  const path = program(import.meta.resolve(`./programs/${name}.ts`));
  return [process.execPath, path, JSON.stringify(settings)];
}

/** The path of a file in adapters/programs that is no TypeScript. */
export const programSource = (name: string): string => join(ROOT, 'bench/adapters/programs', name);

/** A client on a server's host uses only that server, so it never waits for one that is cut off. */
export const serversFor = ({ host, servers }: Place): readonly Host[] =>
  servers.includes(host) ? [host] : servers;
