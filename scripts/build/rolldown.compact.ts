import type { Plugin } from 'rolldown';
import { minifySync } from 'rolldown/utils';

/** A list or an object whose entries have one line each. Only the bundler indents with tabs. */
const SPREAD_OUT = /([[{])\n((?:\t[^\n`]*,\n)*\t[^\n`]*[^\n;,`{[(])\n\t*([\]}])/g;
const LINE_MAX = 300;

/** The bundler gives each entry a line. Joining the short ones again saves a fiftieth of the code. */
function withShortListsJoined(code: string): string {
  const joined = code.replace(SPREAD_OUT, (all, open: string, body: string, close: string) => {
    const entries = body.replace(/^\t+/, '').replace(/\n\t+/g, ' ');
    if (entries.length > LINE_MAX || entries.includes('//')) return all;
    return open === '{' ? `{ ${entries} ${close}` : `[${entries}${close}`;
  });
  return joined === code ? code : withShortListsJoined(joined);
}

/** A block with one statement, such as the body of a getter. */
const ONE_STATEMENT = /\{\n\t+([^\n`]*;)\n\t*\}/g;

const withShortBlocksJoined = (code: string): string =>
  code.replace(ONE_STATEMENT, (all, statement: string) =>
    statement.length > LINE_MAX || statement.includes('//') ? all : `{ ${statement} }`,
  );

/** The comment above each of our files needs no `src/` and `.ts` to name it. */
const withShortFileNames = (code: string): string =>
  code.replace(/^\/\/ src\/(\S+)\.ts$/gm, '// $1');

/** A user's bundler has little use for this mark inside a function or a class. */
const withoutInnerPureMarks = (code: string): string =>
  code.replace(/^\t(?:\t|#|const |let |return ).*$/gm, (line) =>
    line.replaceAll('/* @__PURE__ */ ', ''),
  );

/** A dependency's code, up to the comment that names the next file. */
const DEPENDENCY = /^\/\/(?:#region)? \S*node_modules\/.*\n(?:(?!\/\/).*\n)*/gm;
/** A line with an odd number of backquotes may open a text in which tabs count. */
const OPEN_TEMPLATE = /^[^`\n]*`(?:[^`\n]*`[^`\n]*`)*[^`\n]*$/m;

/** Nobody reads dependencies here, and their code is deeply nested. */
const withFlatDependencies = (code: string): string =>
  code.replace(DEPENDENCY, (part) =>
    OPEN_TEMPLATE.test(part) ? part : part.replace(/^\t+/gm, ''),
  );

/** The body of a class at the top of a file. One with a text of several lines does not match. */
const CLASS_BODY = /(?<=^var [\w$]+ = class\b.*\{\n)(?:\t.*\n)+(?=\};$)/gm;

/** Most of our lines are in classes, whose methods read as well at the margin. */
const withMethodsAtMargin = (code: string): string =>
  code.replace(CLASS_BODY, (body) => body.replace(/^\t/gm, ''));

/** Functions and classes keep their names for stack traces, and each statement keeps its line. */
const SHORT_LOCAL_NAMES = {
  compress: false,
  mangle: { toplevel: false, keepNames: true },
  codegen: { removeWhitespace: false },
};

const STEPS = [
  withoutInnerPureMarks,
  withShortListsJoined,
  withShortBlocksJoined,
  withMethodsAtMargin,
  withFlatDependencies,
  withShortFileNames,
];

/** Makes the bundles smaller, and leaves our own code as it reads in the source. */
export const compact: Plugin = {
  name: 'compact',
  transform: {
    filter: { id: /[\\/]node_modules[\\/].*\.[cm]?js$/ },
    handler(code, id) {
      const { code: shorter, errors } = minifySync(id, code, SHORT_LOCAL_NAMES);
      return errors.length > 0 ? this.error(`${id}: ${errors[0]!.message}`) : shorter;
    },
  },
  generateBundle(_, files) {
    for (const file of Object.values(files))
      if (file.type === 'chunk') file.code = STEPS.reduce((code, step) => step(code), file.code);
  },
};
