import { FOUNDING_STARTS } from './founding/starts.ts';
import { STARTS } from './starts.ts';

export const ALL_STARTS = { ...STARTS, ...FOUNDING_STARTS };
export type StartName = keyof typeof ALL_STARTS;
