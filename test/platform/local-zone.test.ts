import { afterEach, expect, it, vi } from 'vitest';
import { localZone } from '../../src/platform/process/local-zone.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

it.each([
  [-540, 'Asia/Tokyo', 'Asia/Tokyo'],
  [-540, undefined, 'that of /etc/localtime'],
  [0, 'Atlantic/Reykjavik', null],
])('without a variable, a machine at offset %i in %s has the zone %s', (offset, timeZone, zone) => {
  for (const name of ['TZ', 'CRON_TZ']) vi.stubEnv(name, undefined);
  vi.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(offset);
  vi.spyOn(Intl.DateTimeFormat.prototype, 'resolvedOptions').mockReturnValue({ timeZone } as never);
  expect(localZone()).toBe(zone);
});
