import { printable } from '../../common/output.ts';
import { findProgram } from '../../exec/find-program.ts';
import { BadLine } from '../file/syntax.ts';

/** As in cronie, an address cannot pass for an option of sendmail, a file or a pipe. */
const ADDRESS = /^\w[\w@!:%.+=-]*$/;
/** A header's line has at most 998 characters. */
const SUBJECT_MAX = 200;

export const findSendmail = (): string | null =>
  findProgram('sendmail') ?? findProgram('/usr/sbin/sendmail');

const addressesIn = (value: string): string[] => value.split(/[\s,]+/).filter(Boolean);

/**
 * Checks the addresses when the file is read. Cron reports an unsafe address only when it has mail
 * for it, and then sends none.
 *
 * @throws BadLine
 */
export function checkMailSetting(name: string, value: string): void {
  if (name !== 'MAILTO' && name !== 'MAILFROM') return;
  const addresses = addressesIn(value);
  const isOne = name === 'MAILFROM';
  if (addresses.every((one) => ADDRESS.test(one)) && !(isOne && addresses.length > 1)) return;
  const form = isOne ? 'one plain address' : 'plain addresses with commas between them';
  throw new BadLine(`${name} must be ${form}, such as ops@example.org, and no comment`);
}

export interface Mailed {
  readonly name: string;
  readonly command: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly user: string;
  readonly node: string;
  readonly due: Date;
  readonly output: Buffer;
}

/** The mail that cron would send. @returns Null if the line has no recipient. */
export function mailOf(mailed: Mailed): { args: string[]; input: Buffer } | null {
  const { name, command, variables, user, node, due, output } = mailed;
  const to = addressesIn(variables['MAILTO'] ?? '');
  if (to.length === 0) return null;
  const [from] = addressesIn(variables['MAILFROM'] ?? '');
  const encoding = variables['CONTENT_TRANSFER_ENCODING'] || '8bit';
  const headers = [
    `From: ${from ?? printable(user)} (Cron Daemon)`,
    `To: ${to.join(',\n ')}`,
    `Subject: ${headerText(`Cron <${user}@${node}> ${command.trim()}`)}`,
    'MIME-Version: 1.0',
    `Content-Type: ${printable(variables['CONTENT_TYPE'] || 'text/plain; charset=UTF-8')}`,
    `Content-Transfer-Encoding: ${printable(encoding)}`,
    'Auto-Submitted: auto-generated',
    `X-Bellwether-Run: ${name} ${due.toISOString()}`,
  ];
  // Without `-i`, a line with only a dot would end the mail.
  const args = ['-i', ...(from === undefined ? [] : ['-f', from]), ...to];
  return { args, input: Buffer.concat([Buffer.from(`${headers.join('\n')}\n\n`), output]) };
}

/** Plain ASCII stays readable for filters. All else becomes encoded words of RFC 2047. */
function headerText(text: string): string {
  const line = Array.from(printable(text.replaceAll('\t', ' ')))
    .slice(0, SUBJECT_MAX)
    .join('');
  if (/^[ -~]*$/.test(line) && !line.includes('=?')) return line;
  return line
    .match(/.{1,10}/gsu)!
    .map((part) => `=?UTF-8?B?${Buffer.from(part).toString('base64')}?=`)
    .join('\n ');
}
