type Labels = Record<string, string>;

/**
 * How the client's `AggregatorRegistry` merges the series of several workers. Its default, `sum`,
 * is right only for what each process has a share of, so every metric must choose.
 */
type Aggregator = 'sum' | 'min' | 'max';

export interface Metric {
  readonly name: string;
  readonly aggregator: Aggregator;
  readonly help: string;
  readonly labelNames?: readonly string[];
  /** Reports all series anew, at each scrape. Repeats replace a gauge, and add to a counter. */
  readonly read: (set: (labels: Labels, value: number) => void) => void | Promise<void>;
}

/**
 * A metric in the form that the registries of `prom-client` and `@prometheus-io/client` read. Their
 * own classes would tie a service to one of the two packages.
 */
export function scrapedMetric(type: 'gauge' | 'counter', { read, ...config }: Metric) {
  const { help, aggregator, labelNames = [] } = config;
  const metric = {
    ...config,
    type,
    labelNames,
    reset(): void {}, // it keeps no values
    async get() {
      const series = new Map<string, { readonly labels: Labels; readonly value: number }>();
      await read((labels, value) => {
        const key = labelNames.map((label) => labels[label]).join('\n');
        const before = type === 'counter' ? (series.get(key)?.value ?? 0) : 0;
        series.set(key, { labels, value: before + value });
      });
      // For OpenMetrics, the registry takes `_total` off the name of this object.
      return { name: metric.name, help, type, aggregator, values: [...series.values()] };
    },
  };
  return metric;
}

/** Shares one result among all metrics of a scrape, which a registry reads in one step. */
export function oncePerScrape<T extends object>(compute: () => T): () => T {
  let result: T | null = null;
  return () => {
    if (result === null) void Promise.resolve().then(() => (result = null));
    return (result ??= compute());
  };
}
