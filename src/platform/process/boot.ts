import { randomBytes } from 'node:crypto';

/** Returns 32 random bits that identify one start of a node. */
export const drawBoot = (): number => randomBytes(4).readUInt32BE();
