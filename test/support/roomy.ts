import { ROOMY } from '../e2e/fixtures/roomy.mjs';
import { type Started, agent } from './processes.ts';

export * from '../e2e/fixtures/roomy.mjs';

export const ROOMY_FLAGS = ['--preset', ROOMY.preset, '--lease-ms', String(ROOMY.leaseMs)];

export const roomyAgent = (name: string, ...args: string[]): Started =>
  agent(name, ...ROOMY_FLAGS, ...args);
