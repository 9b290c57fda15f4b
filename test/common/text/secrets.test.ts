import { expect, it } from 'vitest';
import { withoutSecrets } from '../../../src/common/text/secrets.ts';

it.each([
  'Passphrase: %',
  'pwd: %',
  'apiKey: %',
  'secret: %',
  'TOKEN: %',
  'signature: %',
  'credentials: %',
  'sessionId: %',
  'authorization: %',
  'cookie: %',
  'Bearer %',
  '?sig=%',
  'redis-cli -a %',
  'app:%@tcp(db)',
  '/api/webhooks/%',
])('masks %s, which has only one hint of a secret', (form) => {
  expect(withoutSecrets(form.replace('%', 'sesame0123'))).toBe(form.replace('%', '***'));
});
