import { expect, it } from 'vitest';
import { COMMANDS } from '../../cli/commands.ts';
import { manPage } from '../../scripts/executable/man-page.ts';

const HELP = `Examples:
  ./run 'a' \\

Options:
  --name <NAME>  one name,
                 or 2 × more…
`;

it('the man page has the help of each command, with nothing that roff would change', () => {
  const page = manPage((args) => `Usage: ${args.join(' ')}\n\n${HELP}`);
  for (const name of [...Object.keys(COMMANDS), 'sim run'])
    expect(page).toContain(String.raw`.SH BELLWETHER ${name.toUpperCase()}
.PP
Usage: ${name} \-\-help\-all
.SS Examples
.nf
\&./run \(aqa\(aq \e
.fi
.SS Options
.TP
\fB\-\-name <NAME>\fR
one name,
or 2 \[u00D7] more...
`);
});
