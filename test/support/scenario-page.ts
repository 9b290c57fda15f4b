import { toJsonSchema } from '@valibot/to-json-schema';
import { scenarioSchema } from '../../sim/scenario/scenario-schema.ts';
import { OWN_NAMES } from '../../sim/scenario/schema-parts.ts';
import { withSection } from './protocol-page.ts';

/** The parts of JSON Schema that the scenario schema uses. */
export interface Schema {
  readonly description?: string;
  readonly default?: unknown;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly examples?: readonly object[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

// `output` leaves out the custom checks of `noList` and `pair`, which JSON Schema cannot express.
const FORM = { target: 'draft-2020-12', typeMode: 'output' } as const;

/** All that the simulator accepts in a scenario. */
export const acceptedSchema = (definitions = {}): Schema =>
  toJsonSchema(scenarioSchema, { ...FORM, definitions }) as Schema;

/** The same without the fields and steps that serve our own tests. */
export function shippedSchema(definitions = {}): Schema {
  const isOffered = (name: unknown): boolean => !OWN_NAMES.has(String(name));
  return JSON.parse(JSON.stringify(acceptedSchema(definitions)), (key, value) => {
    if (key === 'properties')
      return Object.fromEntries(Object.entries(value).filter(([name]) => isOffered(name)));
    if (key === 'required') return value.filter(isOffered);
    return key === 'oneOf' ? value.filter((step: Schema) => isOffered(nameOf(step))) : value;
  });
}

const TIMING = ['at', 'after', 'every', 'until'];
const FIELDS_HEAD = ['| field | default | meaning |', '|---|---|---|'];

/** The steps with values whose form a table cannot show. */
const WITH_EXAMPLE = ['partition', 'cut-links', 'degrade', 'drift', 'wall', 'voters'];

export function stepsIn(schema: Schema): readonly Schema[] {
  const { oneOf, anyOf } = schema.properties!['steps']!.items!;
  return (oneOf ?? anyOf)!;
}

/** Fills in the generated sections of `docs/reference/scenarios.md`. */
export function scenarioPage(page: string, schema: Schema): string {
  const steps = stepsIn(schema);
  const sections = {
    timing: table(steps[0]!, (name) => TIMING.includes(name)),
    steps: stepTables(steps),
    examples: examplesOf(steps.filter((step) => WITH_EXAMPLE.includes(nameOf(step)))),
  };
  return Object.entries(sections).reduce(
    (text, [name, body]) => withSection(text, name, body),
    page,
  );
}

const nameOf = (step: Schema): string => String(step.properties!['do']!.const);
const isArgument = (name: string): boolean => name !== 'do' && !TIMING.includes(name);

function examplesOf(steps: readonly Schema[]): string {
  const lines = steps.map((step) =>
    JSON.stringify(step.examples![0])
      .replace(/([:,])/g, '$1 ')
      .replaceAll('{', '{ ')
      .replaceAll('}', ' }'),
  );
  return ['```json', ...lines, '```'].join('\n');
}

/** A table of the steps, and then one of their fields. */
function stepTables(steps: readonly Schema[]): string {
  const stepRows = steps.map((step) => {
    const fields = Object.keys(step.properties!)
      .filter(isArgument)
      .map((name) => (step.required!.includes(name) ? `**\`${name}\`**` : `\`${name}\``));
    return `| \`${nameOf(step)}\` | ${fields.join(', ')} | ${step.description} |`;
  });
  const head = ['| `do` | fields (required in bold) | effect |', '|---|---|---|'];
  return [...head, ...stepRows, '', ...FIELDS_HEAD, ...sharedRows(steps)].join('\n');
}

/** One row for each meaning of a field. If a field has several, each names its steps. */
function sharedRows(steps: readonly Schema[]): string[] {
  const users = new Map<string, string[]>();
  for (const step of steps)
    for (const row of rows(step, '', isArgument))
      users.set(row, [...(users.get(row) ?? []), `\`${nameOf(step)}\``]);
  const fieldOf = (row: string): string => row.split('`')[1]!;
  const all = [...users.keys()].sort((a, b) => fieldOf(a).localeCompare(fieldOf(b), 'en'));
  return all.map((row) =>
    all.some((other) => other !== row && fieldOf(other) === fieldOf(row))
      ? row.replace('` |', `\` of ${users.get(row)!.join(', ')} |`)
      : row,
  );
}

function table(schema: Schema, isShown: (name: string) => boolean): string {
  return [...FIELDS_HEAD, ...rows(schema, '', isShown)].join('\n');
}

function rows(schema: Schema, above: string, isShown: (name: string) => boolean): string[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    if (!isShown(name)) return [];
    if (field.description === undefined) throw new Error(`${above}${name} has no description`);
    const [meaning, formatDefault] = field.description.split('; default: ');
    const isPlain =
      field.default !== undefined && !/^(\[\]|\{\})$/.test(JSON.stringify(field.default));
    const preset = isPlain ? `\`${JSON.stringify(field.default)}\`` : (formatDefault ?? '');
    const choices = (field.enum ?? field.items?.enum)?.map((one) => `\`${String(one)}\``) ?? [];
    const isListed = choices.every((choice) => meaning!.includes(choice));
    const list = [field, ...(field.anyOf ?? [])].find(({ items }) => items !== undefined);
    return [
      `| \`${above}${name}\` | ${schema.required?.includes(name) ? 'required' : preset} | ${meaning}${isListed ? '' : ` (${choices.join(', ')})`} |`,
      ...rows(field, `${above}${name}.`, () => true),
      ...rows(list?.items ?? {}, `${above}${name}[].`, () => true),
    ];
  });
}
