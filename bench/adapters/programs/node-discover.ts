import crypto from 'node:crypto';
import type { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

export interface Settings {
  readonly options: Readonly<Record<string, string | number>>;
  readonly keyFile: string;
}

/** The package has no types. */
interface Discover extends EventEmitter {
  demote(isPermanent: boolean): void;
  stop(): void;
}
const discover = createRequire(import.meta.url)('node-discover') as (options: object) => Discover;

// With a key, it calls two functions that Node.js has removed, and silently hears nobody. They too
// derived the key for each message, and had a fixed IV.
const keyAndIv = (password: string) =>
  [crypto.hash('sha256', password, 'buffer'), Buffer.alloc(16)] as const;
Object.assign(crypto, {
  createCipher: (name: string, key: string) => crypto.createCipheriv(name, ...keyAndIv(key)),
  createDecipher: (name: string, key: string) => crypto.createDecipheriv(name, ...keyAndIv(key)),
});

const { options, keyFile } = JSON.parse(process.argv[2]!) as Settings;
const node = discover({ ...options, key: readFileSync(keyFile, 'utf8') });
node.on('started', () => console.log('ready'));
node.on('promotion', () => console.log('leader'));
node.on('demotion', () => console.log('follower'));
node.on('added', ({ hostName }: { hostName: string }) => console.log(`alive ${hostName}`));
node.on('removed', ({ hostName }: { hostName: string }) => console.log(`failed ${hostName}`));
process.on('SIGTERM', () => {
  node.demote(true);
  setTimeout(() => node.stop(), 50); // the datagram of `demote` must leave first
});
