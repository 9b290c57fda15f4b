import type { IncomingMessage } from 'node:http';
import { hostname } from 'node:os';
import { expect, it, vi } from 'vitest';
import {
  type ExposeStatus,
  exposeStatusInEnvironment,
  refusalOfView,
} from '../../src/admin/port-access.ts';

const [HERE, THERE] = ['10.0.0.1', '10.0.0.2'];
const PROXY = ['Status.example.org'];

it.each<[from: string, host: string, view: string, ExposeStatus, passes: boolean]>([
  [THERE, 'shop.example.org', 'probe', false, true],
  [THERE, HERE, 'status', false, false],
  [THERE, 'localhost', 'status', false, false],
  [THERE, `${HERE}:7947`, 'status', true, true],
  [THERE, '[fd00::1]:7947', 'status', true, true],
  [THERE, `${hostname()}.local`, 'status', true, true],
  [THERE, 'status.example.org', 'status', true, false],
  [THERE, 'status.example.org.:443', 'status', PROXY, true],
  [THERE, HERE, 'status', PROXY, true],
  [THERE, 'other.example.org', 'status', PROXY, false],
  [HERE, HERE, 'status', false, true],
  ['::ffff:127.0.0.1', 'localhost:7947', 'status', false, true],
  ['127.0.0.1', 'status.example.org', 'status', false, false],
  ['127.0.0.1', 'status.example.org', 'probe', false, false],
  ['127.0.0.1', 'status.example.org', 'status', PROXY, true],
])('%s asks %s for a %s, with exposeStatus %j: %s', (from, host, view, exposeStatus, passes) => {
  const request = { socket: { remoteAddress: from, localAddress: HERE }, headers: { host } };
  const reply = refusalOfView(request as IncomingMessage, view === 'probe', exposeStatus);
  expect(reply?.[0]).toBe(passes ? undefined : 403);
});

it.each([
  ['', false],
  ['0', false],
  ['True', true],
  ['a.example.org, b.example.org', ['a.example.org', 'b.example.org']],
])('BELLWETHER_EXPOSE_STATUS=%s means %j', (text, meaning) => {
  vi.stubEnv('BELLWETHER_EXPOSE_STATUS', text);
  expect(exposeStatusInEnvironment()).toEqual(meaning);
});

it.each(['no', 'off', 'https://a.example.org', '*.example.org'])('%s is no host name', (text) => {
  vi.stubEnv('BELLWETHER_EXPOSE_STATUS', text);
  expect(exposeStatusInEnvironment).toThrow('must be true, false, or a list of host names');
});
