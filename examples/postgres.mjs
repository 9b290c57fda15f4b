// echo a b c | PGHOST=localhost PGUSER=postgres xargs -n1 -P3 node examples/postgres.mjs
//
// The leader writes to PostgreSQL. If its process is paused in the middle of a write, and resumes while another node
// leads, PostgreSQL refuses the write.
import { setTimeout as sleep } from 'node:timers/promises';
import { FENCE_SETUP, REQUIRE_READ_ONLY, createNode, fencedTransaction } from 'bellwether';
import pg from 'pg';

const ports = { a: 4001, b: 4002, c: 4003 }; // here, all three nodes run on one machine
const name = process.argv[2];

const node = await createNode({
  name,
  bind: `127.0.0.1:${ports[name]}`,
  voters: Object.keys(ports),
  seeds: Object.values(ports).map((port) => `127.0.0.1:${port}`),
  logger: console,
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => node.close());

// The host and the user come from PGHOST, PGUSER and so on. Only a fenced transaction may write.
// With a URL, pass `{ connectionString: readOnlyUrl(url) }` instead.
const options = `${process.env.PGOPTIONS ?? ''} -c default_transaction_read_only=on`;
const pool = new pg.Pool({ options });
// Without a listener, an idle connection that breaks would end the process.
pool.on('error', (error) => console.error(`${name} lost a connection: ${error.message}`));

// If the database is down, the job throws, and `lead` tries it again.
// This waits until the node has closed and the job has ended, so only the clean-up may follow it.
await node.lead('invoices', async (lease) => {
  const write = (text, values) =>
    fencedTransaction(pool, lease, (client) => client.query(text, values), { readWrite: true });
  await pool.query(REQUIRE_READ_ONLY);
  await pool.query(FENCE_SETUP);
  await write('CREATE TABLE IF NOT EXISTS invoices (id serial, term bigint)');
  while (!lease.signal.aborted) {
    await write('INSERT INTO invoices (term) VALUES ($1)', [lease.term]);
    console.log(`${name} wrote an invoice in term ${lease.term}`);
    await sleep(1_000, null, { signal: lease.signal });
  }
});
await pool.end();
