/** Milliseconds, or a number with a unit: `'500ms'`, `'5s'`, `'10m'`, `'10min'`, `'1h'`, `'7d'`. */
export type Duration = number | `${number}${'us' | 'ms' | 's' | 'm' | 'min' | 'h' | 'd'}`;
