import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

export interface Settings {
  readonly host: string;
  /** How the holder checks its connection. Null: it waits for the connection to end. */
  readonly check: { readonly everyMs: number; readonly timeoutMs: number } | null;
}

const { host, check } = JSON.parse(process.argv[2]!) as Settings;

/** Ending the process closes the connection, which releases the lock. The suite starts a new one. */
function stop(): never {
  console.log('follower');
  process.exit();
}

/** The server may still be starting. */
async function connect(): Promise<pg.Client> {
  for (;;) {
    const client = new pg.Client({ host, user: 'postgres' });
    try {
      await client.connect();
      return client;
    } catch (error) {
      console.error(String(error));
      await sleep(200);
    }
  }
}

const client = await connect();
client.on('error', stop);
process.on('SIGTERM', () => {
  console.log('follower');
  client.connection.stream.destroy();
  process.exit();
});
console.log('ready');
await client.query('SELECT pg_advisory_lock(1)').catch(stop);
console.log('leader');
if (check !== null)
  for (;;) {
    await sleep(check.everyMs);
    const timer = setTimeout(stop, check.timeoutMs);
    await client.query('SELECT 1').catch(stop);
    clearTimeout(timer);
  }
