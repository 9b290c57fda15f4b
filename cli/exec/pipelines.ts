/*
 * Finds the stages of the pipelines in a shell command. The scanner knows just enough of the
 * shell's grammar to tell where a stage begins, and whether a `|` is a pipe or part of text, a
 * pattern or arithmetic.
 */

const BLANKS = /(?:[ \t]|\\\n)*(?:#.*)?/y;
const OPERATOR = /;;&?|;&|&&|\|[|&]?|&>>?|<<[<-]?|[<>](?!\()[<>&|]?|[&;()\n]/y;
const SEPARATOR = /^(?:[;&\n]|&&|\|\|)$/;
/** Reserved words after which a new pipeline begins. */
const BEFORE_PIPELINE = ['!', 'then', 'elif', 'else', 'do'];
const CLOSED_BY = new Map([
  ['(', ')'],
  ['{', '}'],
  ['if', 'fi'],
  ['while', 'done'],
  ['until', 'done'],
]);

/**
 * Puts text around each stage that writes to a pipe.
 *
 * @returns The line as it is if a quote or a bracket in it is not closed. The shell reports that.
 */
export function wrapWriters(line: string, before: string, after: string): string {
  const scanner = new Scanner(line);
  if (!scanner.scan()) return line;
  return scanner.writers
    .flatMap(({ start, end }) => [
      { at: start, text: before },
      { at: end, text: after },
    ])
    .sort((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), line);
}

class Unclosed extends Error {}

class Scanner {
  readonly writers: { start: number; end: number }[] = [];
  readonly #line: string;
  #at = 0;
  #tokenStart = 0;
  #isInBackquotes = false;
  /** The here-documents that begin after the next newline. */
  readonly #documents: { end: string; isIndented: boolean }[] = [];

  constructor(line: string) {
    this.#line = line;
  }

  scan(): boolean {
    try {
      this.#commands('');
      return true;
    } catch (error) {
      if (error instanceof Unclosed) return false;
      throw error;
    }
  }

  /** Reads commands up to one of these tokens, and returns it. The end of the line is ''. */
  #commands(...ends: string[]): string {
    let start: number | null = null;
    /** Whether a reserved word would count here. */
    let isFirst = true;
    for (;;) {
      const token = this.#token();
      if (ends.includes(token) && (isFirst || !/^[a-z}]/.test(token))) return token;
      if (token === '') throw new Unclosed();
      const isPipe = token === '|' || token === '|&';
      if (isPipe && start !== null) this.writers.push({ start, end: this.#tokenStart });
      if (isPipe || SEPARATOR.test(token) || (isFirst && BEFORE_PIPELINE.includes(token))) {
        start = null;
        isFirst = true;
        continue;
      }
      start ??= this.#tokenStart;
      // The body of a function follows its `()`.
      if (token === '(' && this.#take(/[ \t]*\)/y) !== null) isFirst = true;
      else if (isFirst) isFirst = this.#compound(token);
      else if (token === '(') this.#enclosed();
    }
  }

  /** Reads the rest of a compound command. @returns Whether a reserved word may follow. */
  #compound(token: string): boolean {
    if (token === '(' && this.#line[this.#at] === '(') this.#enclosed();
    else if (CLOSED_BY.has(token)) this.#commands(CLOSED_BY.get(token)!);
    else if (token === 'for' || token === 'select') {
      this.#take(/\s+\w+(?=\s+do\s)/y);
      this.#commands('done');
    } else if (token === 'case') this.#cases();
    else if (token === '[[') this.#skipTo(']]');
    else if (token === 'function') this.#take(/\s+[^\s(]+/y);
    else if (token === 'time') this.#take(/\s+-p\b/y);
    else return false;
    return true;
  }

  #cases(): void {
    this.#skipTo('in');
    while (this.#skipTo(')', 'esac') === ')')
      if (this.#commands(';;', ';&', ';;&', 'esac') === 'esac') return;
  }

  #skipTo(...ends: string[]): string {
    for (let token = this.#token(); token !== ''; token = this.#token())
      if (ends.includes(token)) return token;
    throw new Unclosed();
  }

  /** Reads an operator, or a word with its quotes and substitutions. */
  #token(): string {
    this.#take(BLANKS);
    const start = this.#at;
    const operator = this.#take(
      this.#isInBackquotes && this.#line[start] === '`' ? /`/y : OPERATOR,
    );
    if (operator === null) while (this.#isInWord()) this.#part(false);
    const token = this.#line.slice(start, this.#at);
    if (token === '\n') this.#skipDocuments();
    if (token === '<<' || token === '<<-')
      this.#documents.push({
        end: this.#token().replace(/["'\\]/g, ''),
        isIndented: token === '<<-',
      });
    this.#tokenStart = start;
    return token;
  }

  #isInWord(): boolean {
    const next = this.#line.slice(this.#at, this.#at + 2);
    return /^(?:[^ \t\n|&;()<>]|[<>]\()/.test(next) && !(this.#isInBackquotes && next[0] === '`');
  }

  /** Reads one character, or one escape, quotation or substitution. */
  #part(isQuoted: boolean): void {
    if (this.#at >= this.#line.length) throw new Unclosed();
    if (!isQuoted && this.#take(/\$'(?:\\.|[^'\\])*'|'[^']*'/sy) !== null) return;
    const part = this.#take(/\\.|\$\$|\$[({]|[<>]\(|./sy);
    if (part === '"') while (this.#take(/"/y) === null) this.#part(true);
    else if (part === '${') while (this.#take(/\}/y) === null) this.#part(isQuoted);
    else if (part === '$(' && this.#line[this.#at] === '(') this.#enclosed();
    else if (part === '$(' || (!isQuoted && (part === '<(' || part === '>('))) this.#commands(')');
    else if (part === "'" && !isQuoted) throw new Unclosed();
    else if (part === '`') {
      this.#isInBackquotes = true;
      this.#commands('`');
      this.#isInBackquotes = false;
    }
  }

  /** Reads the rest of arithmetic, an array or a pattern. */
  #enclosed(): void {
    for (let depth = 1; depth > 0;) {
      const next = this.#line[this.#at];
      if (next === '(' || next === ')') depth += next === '(' ? 1 : -1;
      // In arithmetic, `a<(b)` is a comparison and not a process substitution.
      if (this.#take(/[<>]/y) === null) this.#part(false);
    }
  }

  #skipDocuments(): void {
    for (const { end, isIndented } of this.#documents.splice(0))
      while (this.#at < this.#line.length) {
        const text = this.#take(/[^\n]*\n?/y)!.replace(/\n$/, '');
        if ((isIndented ? text.replace(/^\t+/, '') : text) === end) break;
      }
  }

  #take(sticky: RegExp): string | null {
    sticky.lastIndex = this.#at;
    const text = sticky.exec(this.#line)?.[0] ?? null;
    this.#at += text?.length ?? 0;
    return text;
  }
}
