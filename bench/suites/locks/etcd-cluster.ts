import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { sleep } from '../../support/agents.ts';

const START_MS = 20_000;

/** Three etcd servers on loopback, with their default settings. */
export class EtcdCluster {
  readonly #servers: ChildProcess[] = [];
  readonly #clients: Etcd3[] = [];
  #leaderUrl = '';

  /**
   * @param program The etcd server, such as that of Debian's `etcd-server`.
   * @param folder Where the servers keep their data.
   */
  static async start(program: string, folder: string): Promise<EtcdCluster> {
    const cluster = new EtcdCluster();
    const urls = (await freePorts(6)).map((port) => `http://127.0.0.1:${port}`);
    const members = [0, 1, 2].map((i) => ({ name: `e${i}`, client: urls[i]!, peer: urls[i + 3]! }));
    process.on('exit', () => cluster.stop());
    for (const { name, client, peer } of members) {
      const flags = [
        ['--name', name, '--data-dir', join(folder, name)],
        ['--listen-client-urls', client, '--advertise-client-urls', client],
        ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
        ['--initial-cluster', members.map((member) => `${member.name}=${member.peer}`).join()],
      ];
      const server = spawn(program, flags.flat(), { stdio: 'ignore' });
      cluster.#servers.push(server);
      await once(server, 'spawn').catch((cause: unknown) => {
        throw new Error(`${program} does not start: install etcd-server, or give --etcd`, {
          cause,
        });
      });
    }
    cluster.#leaderUrl = await cluster.#leaderAmong(members.map(({ client }) => client));
    return cluster;
  }

  /** A new connection to etcd's leader. A follower would cost one more hop in some runs only. */
  client(url = this.#leaderUrl): Etcd3 {
    const client = new Etcd3({ hosts: url, grpcOptions: { 'grpc.enable_http_proxy': 0 } });
    this.#clients.push(client);
    return client;
  }

  get firstPid(): number {
    return this.#servers[0]!.pid!;
  }

  stop(): void {
    for (const client of this.#clients.splice(0)) client.close();
    for (const server of this.#servers.splice(0)) server.kill('SIGKILL');
  }

  async #leaderAmong(urls: readonly string[]): Promise<string> {
    let cause: unknown;
    for (const endMs = performance.now() + START_MS; performance.now() < endMs; await sleep(300))
      for (const url of urls) {
        try {
          const { header, leader } = await this.client(url).maintenance.status();
          if (header.member_id === leader) return url;
        } catch (error) {
          cause = error; // the server may not listen yet
        }
      }
    throw new Error(`etcd has no leader after ${START_MS / 1_000} s`, { cause });
  }
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}
