import { types } from 'node:util';

/**
 * Copies a user's lists and records, so that they can be sent to another thread. A structured clone
 * refuses a proxy, which configuration libraries and reactive stores hand out.
 */
export function plainCopy<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return Array.from(value, plainCopy) as T;
  if (types.isUint8Array(value) || value instanceof Uint8Array) return Uint8Array.from(value) as T;
  const entries = Object.entries(value).map(([key, part]) => [key, plainCopy(part)]);
  return Object.fromEntries(entries) as T;
}
