// Each second of the guest takes the host several, so the waits are shorter than we ship them.

/** How long CoreDNS keeps an answer. */
export const DNS_CACHE_S = 7;
/** `seedsCacheMs`, and with it the delays of the startup and readiness probes. */
export const SEEDS_CACHE_S = 10;
/** That of the preset `edge`, which also sends fewer messages than the default. */
export const LEASE_S = 5;
export const PROBE_S = 4;
export const MIN_READY_S = 2;
/** After this time without progress, a Deployment reports that its rollout has failed. */
export const PROGRESS_S = 60;
