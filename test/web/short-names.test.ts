import { expect, it } from 'vitest';
import { shortNames } from '../../web/timeline/short-names.ts';

it.each([
  ['n1 n2', 'n1 n2'],
  ['alpha.example.org beta.example.org', 'alpha.e… beta.ex…'],
  ['app-7d9f8b6c5-x2k4p app-7d9f8b6c5-q8wzt console', '…5-x2k4p …5-q8wzt console'],
  ['worker-01.example.org worker-02.example.org', '…-01.e… …-02.e…'],
  ['web-eu-01.lan web-eu-02.lan web-us-01.lan web-us-02.lan', '…e…1… …e…2… …u…1… …u…2…'],
  ['long-host-name long-host-name-2', '…st-name …-name-2'],
])('keeps what tells %s apart', (names, short) => {
  expect([...shortNames(names.split(' '), 8).values()].join(' ')).toBe(short);
});
