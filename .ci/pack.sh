#!/usr/bin/env bash
# The package as a user gets it: packed, looked at, installed into an empty folder, imported, required, run.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
tarball=$temp/$(npm pack --silent --ignore-scripts --pack-destination "$temp")
node --input-type=module - "$tarball" <<'JS'
import { readFileSync } from 'node:fs';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
const { messages, pkg } = await publint({ pack: { tarball: new Uint8Array(readFileSync(process.argv[2])).buffer }, strict: true });
for (const message of messages) console.error(`publint: ${formatMessage(message, pkg)}`);
process.exitCode = messages.length === 0 ? 0 : 1;
JS
npx attw --format ascii "$tarball"
echo "packed: $(du -k "$tarball" | cut -f1) KiB, $(tar -tzf "$tarball" | wc -l) files"
mkdir "$temp/user" && cd "$temp/user"
echo '{ "name": "user", "private": true, "type": "module" }' > package.json
npm install --no-audit --no-fund --silent --ignore-scripts --prefer-offline "$tarball"
# The command line brings its own packages along: each command here needs some, in this process or in another that it starts.
npx bellwether --help > /dev/null
npx bellwether sim run --seed 3 --html report.html | tail -2
grep -q '{"view":"report"' report.html
npx bellwether sim swarm --seeds 1..8 2> /dev/null | tail -1
{ npx bellwether sim mutants 2>&1 || true; } | grep -q 'in a clone of Bellwether'
if grep -rlE 'hold-taken-away|offer-replaced' node_modules/bellwether/dist; then echo 'the package contains our mutants or scripts'; exit 1; fi
node "$root/.ci/links.mjs" node_modules/bellwether
npx bellwether demo --nodes 3 --seconds 5 --script 'kill leader @3s' | tail -1
cat > scrape.mjs <<'JS'
const metrics = await (await fetch(`http://${process.argv[2]}/metrics`)).text();
if (!metrics.includes('bellwether_is_leader{election="leader",node="only"} 1')) throw new Error(`the agent's metrics do not say who leads: ${metrics}`);
JS
http=127.0.0.1:$((20000 + RANDOM % 10000))
npx bellwether exec --name only --voters only --bind 127.0.0.1:0 --preset loopback --http "$http" --log-level info -- node scrape.mjs "$http" 2> exec.log || { cat exec.log; exit 1; }
grep -q '"msg":"only#.* started at' exec.log
npx bellwether keygen > cluster.key
"$root/.ci/alone.sh" node "$root/.ci/terminals.mjs" "$root/README.md" job.mjs report
# The temporary folder, which is the home here, may lie in memory.
BELLWETHER_VOLATILE=true "$root/.ci/alone.sh" node "$root/.ci/terminals.mjs" "$root/docs/guides/production.md" worker.mjs working
npm install --no-audit --no-fund --silent --ignore-scripts --prefer-offline prom-client
cat > use.mjs <<'JS'
import { createNode } from 'bellwether';
import { registerMetrics } from 'bellwether/metrics';
import { planOf, runPlan } from 'bellwether/sim';
import { createTestCluster } from 'bellwether/testing';
import { createRequire } from 'node:module';
import { Registry } from 'prom-client';
const required = createRequire(import.meta.url)('bellwether');
if (required.createNode !== createNode) throw new Error('require and import give two libraries');
const node = await createNode({ name: 'only', bind: '127.0.0.1:0', preset: 'loopback', voters: ['only'] });
const registry = new Registry();
registerMetrics(node, registry);
const lease = await node.campaign('job');
lease.assertHeld();
if (!(await registry.metrics()).includes('bellwether_is_leader{election="job",node="only"} 1')) throw new Error('the metrics do not say who leads');
await lease.release();
await node.close();
if (runPlan(planOf(1)).verdict !== 'pass') throw new Error('the simulator does not pass');
const cluster = createTestCluster({ voters: ['a', 'b', 'c'] });
for (const each of cluster.nodes) void each.lead('job', () => {});
await cluster.leader('job');
await cluster.close();
console.log(`installed: led in term ${lease.term}, simulated a run`);
JS
node use.mjs
cat > use.cts <<'TS'
import { type ClusterNode, type NodeOptions, createNode } from 'bellwether';
import { serveAdmin } from 'bellwether/admin';
import { registerMetrics } from 'bellwether/metrics';
import { planOf } from 'bellwether/sim';
import { register } from 'prom-client';
import { type TestCluster, createTestCluster } from 'bellwether/testing';
const options: NodeOptions = { name: 'only', bind: '127.0.0.1:0', preset: 'loopback', voters: ['only'] };
createNode(options).then(async (node: ClusterNode) => {
  registerMetrics(node, register);
  const { http } = await serveAdmin(node, { socket: 'admin.sock', http: '127.0.0.1:0' });
  for (const path of ['ui', 'metrics'])
    if (!(await fetch(`http://${http}/${path}`)).ok) throw new Error(`serveAdmin has no /${path}`);
  const { term } = await node.campaign('job');
  // @ts-expect-error: the types are known, and a term is no string
  const text: string = term;
  console.log(`required: led in term ${text}, plan of seed ${planOf(1).seed}`);
  await node.close();
  const cluster: TestCluster = createTestCluster({ voters: ['a'] });
  await cluster.until(cluster.node('a').campaign('job'));
  await cluster.close();
});
TS
npm install --no-audit --no-fund --silent --ignore-scripts --prefer-offline typescript@5.4 @types/node@20
for how in 'commonjs node10' 'node16 node16' 'nodenext nodenext'; do
  npx tsc --strict --target es2022 --types node --module "${how% *}" --moduleResolution "${how#* }" use.cts
done
node use.cjs
node --no-experimental-require-module use.cjs # the CommonJS build
cp use.cts use.mts
for how in 'nodenext nodenext' 'esnext bundler'; do
  npx tsc --strict --target es2022 --types node --module "${how% *}" --moduleResolution "${how#* }" use.mts
done
node use.mjs
cd "$root"
