import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { listInterfaces } from '../../src/platform/network/interfaces.ts';

it('the last list of interfaces stands while the system refuses a new one', () => {
  const before = listInterfaces();
  const refusal = vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
    throw new Error('Unknown system error 97');
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    refusal.mockRestore();
    syncBuiltinESMExports();
  });
  expect(listInterfaces()).toBe(before);
  expect(refusal).toHaveBeenCalledOnce();
});
