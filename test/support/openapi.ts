import { readFileSync } from 'node:fs';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect } from 'vitest';
import { parse } from 'yaml';

interface Described {
  readonly $ref?: string;
  readonly content?: unknown;
}
interface Operation {
  readonly requestBody?: Described;
  readonly responses: Record<string, Described>;
}

const document = parse(
  readFileSync(new URL('../../deploy/openapi.yaml', import.meta.url), 'utf8'),
) as {
  paths: Record<string, Record<string, Operation>>;
};
const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, 'api');

/** The operations of the OpenAPI file, as `METHOD /path`. */
export const DESCRIBED = new Map<string, Operation>(
  Object.entries(document.paths).flatMap(([path, item]) =>
    ['get', 'put', 'post', 'delete']
      .filter((method) => method in item)
      .map((method) => [`${method.toUpperCase()} ${path}`, item[method]!] as const),
  ),
);

function pointerOf(operation: string): string {
  const [method, path] = operation.split(' ') as [string, string];
  return `#/paths/${encodeURIComponent(path.replaceAll('/', '~1'))}/${method.toLowerCase()}`;
}

const schemaAt = (pointer: string) =>
  ajv.getSchema(`api${pointer}/content/application~1json/schema`)!;

/** Whether the OpenAPI file allows this body. */
export function allowsRequest(operation: string, body: unknown): boolean {
  return schemaAt(`${pointerOf(operation)}/requestBody`)(body) === true;
}

/** Fails unless the OpenAPI file describes this line of a stream, with each of its fields. */
export function expectDescribedLine(operation: string, line: object): void {
  const content = `${pointerOf(operation)}/responses/200/content`;
  const validate = ajv.getSchema(`api${content}/application~1x-ndjson/schema`)!;
  expect(validate(line), ajv.errorsText(validate.errors)).toBe(true);
  const { properties } = validate.schema as { properties: object };
  expect(Object.keys(properties)).toEqual(expect.arrayContaining(Object.keys(line)));
}

/** Fails unless the OpenAPI file describes this answer, with each of its fields. */
export function expectDescribed(operation: string, status: number, body: object | undefined): void {
  const response = DESCRIBED.get(operation)?.responses[status];
  expect(response, `${operation} ${status}`).toBeDefined();
  if (response!.$ref === undefined && response!.content === undefined)
    return expect(body).toBeUndefined();
  const validate = schemaAt(response!.$ref ?? `${pointerOf(operation)}/responses/${status}`);
  expect(validate(body), ajv.errorsText(validate.errors)).toBe(true);
  const { properties } = validate.schema as { properties: object };
  expect(Object.keys(properties)).toEqual(expect.arrayContaining(Object.keys(body!)));
}
