import { createRequire } from 'node:module';

/** The version in the package.json of the installed package. */
export function version(): string {
  const { version: text } = createRequire(import.meta.url)('bellwether/package.json') as {
    version: string;
  };
  return text;
}
