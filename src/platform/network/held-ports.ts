import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

const KEY = 'bellwether.held-ports';

/**
 * How many nodes of this process hold each port. A variable of this module would not do: a hot
 * reload evaluates another copy of it. Node keeps environment data outside of all modules, and
 * hands it to the threads that start later. So call this before a node's thread starts.
 */
export function heldPorts(): Uint8Array {
  const known: unknown = getEnvironmentData(KEY);
  if (ArrayBuffer.isView(known)) return known as Uint8Array;
  const counts = new Uint8Array(new SharedArrayBuffer(65_536));
  setEnvironmentData(KEY, counts);
  return counts;
}

/** @returns A function to call once, when the socket is closed. */
export function holdPort(port: number): () => void {
  Atomics.add(heldPorts(), port, 1);
  return () => void Atomics.sub(heldPorts(), port, 1);
}

export const isHeldHere = (port: number): boolean => Atomics.load(heldPorts(), port) > 0;
