/** One line of the table. */
export interface Row {
  readonly what: string;
  readonly measured: string;
  readonly target: string;
  readonly isMet: boolean;
}

export const whole = (value: number): string => Math.round(value).toLocaleString('en-US');
