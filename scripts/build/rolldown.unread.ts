import type { Plugin } from 'rolldown';
import { Visitor, type VisitorObject } from 'rolldown/utils';

// Tree shaking keeps arguments and methods that nothing reads. These plugins remove them.

interface Span {
  readonly start: number;
  readonly end: number;
}

type Replace = (span: Span, text: string) => void;

/** @param filter Matches the source of the files to change. */
const replacing = (
  name: string,
  filter: RegExp,
  visitorOf: (replace: Replace) => VisitorObject,
): Plugin => ({
  name,
  transform: {
    filter: { code: filter },
    handler(code) {
      const edits: (Span & { readonly text: string })[] = [];
      const visitor = visitorOf(({ start, end }, text) => edits.push({ start, end, text }));
      new Visitor(visitor).visit(this.parse(code, { lang: 'ts' }));
      return edits
        .sort((a, b) => b.start - a.start)
        .reduce(
          (rest, { start, end, text }) => rest.slice(0, start) + text + rest.slice(end),
          code,
        );
    },
  },
});

/** What messages, their fields and their words mean is only for the tests that write the manual. */
export const withoutMessageTexts = replacing('message-texts', /message-table\.ts/, (replace) => ({
  NewExpression({ callee, arguments: [about] }) {
    if (callee.type === 'Identifier' && callee.name === 'MessageTable') replace(about!, "''");
  },
  CallExpression({ callee, arguments: [first, about] }) {
    const called = callee.type === 'MemberExpression' ? callee.property : callee;
    if (called.type !== 'Identifier') return;
    if (called === callee && called.name === 'field')
      replace({ start: first!.end, end: about!.end }, '');
    if (called.name === 'oneOf' && first?.type === 'ObjectExpression')
      for (const word of first.properties) if (word.type === 'Property') replace(word.value, "''");
  },
}));

/** The page checks scenarios, but only their JSON schema has descriptions and examples. */
export const withoutSchemaTexts = replacing('schema-texts', /schema-parts\.ts/, (replace) => ({
  CallExpression({ callee, arguments: [, about, , ...examples] }) {
    if (callee.type === 'Identifier' && ['described', 'stepOf'].includes(callee.name))
      for (const text of [about!, ...examples]) replace(text, "''");
  },
}));

/** Only the model checker saves and restores the parts of an election. */
export const withoutSnapshots = replacing('snapshots', /\bSnapshot</, (replace) => ({
  MethodDefinition(method) {
    const { key } = method;
    if (key.type === 'Identifier' && ['snapshot', 'restore'].includes(key.name))
      replace(method, '');
  },
}));

/** The page has no standard error and no siblings, and `status` brings its own advice. */
const UNREAD_OF_WARNINGS = ['advice', 'stderr', 'isOfVoter'];

export const withoutAdvice = replacing('advice', /\bwarning</, (replace) => ({
  CallExpression({ callee, arguments: [kind] }) {
    if (callee.type !== 'Identifier' || callee.name !== 'warning') return;
    if (kind?.type !== 'ObjectExpression') return;
    for (const one of kind.properties) {
      const key = one.type === 'Property' && one.key.type === 'Identifier' ? one.key.name : '';
      if (UNREAD_OF_WARNINGS.includes(key)) replace(one, '...{}');
    }
  },
}));
