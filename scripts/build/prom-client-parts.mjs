// What the bundles use of prom-client. Its index would add 100 kB, half of it OpenTelemetry.
export { default as AggregatorRegistry } from 'prom-client/lib/cluster.js';
export { default as Registry } from 'prom-client/lib/registry.js';
