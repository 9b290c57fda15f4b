/** Milliseconds, or a number with a unit: `'500ms'`, `'5s'`, `'10min'`, `'1h'`, `'7d'`. */
export type Duration = number | `${number}${'ms' | 's' | 'min' | 'h' | 'd'}`;
