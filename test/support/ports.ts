// Each worker has a range of its own. The process id keeps two runs of vitest apart, most times.
const worker = Number(process.env['VITEST_POOL_ID'] ?? 0) % 6;
let next = 10_000 + worker * 3_600 + (process.pid % 32) * 100;

/** The first of ten free ports. They are below 32,768: the system gives higher ones to others. */
export const freePorts = (): number => (next += 10);
