import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Button, Scrolls } from '../shell/widgets.tsx';

interface TableProps {
  readonly name: string;
  readonly head: readonly string[];
  /** What matters most comes first, because only the first are shown at once. */
  readonly rows: readonly (readonly ComponentChildren[])[];
  /** For rows that have a state, which must move with them. */
  readonly keys?: readonly string[];
}

const ROWS_SHOWN = 8;

/** On a phone each row becomes a block, in which `data-label` names the cells. */
export function Table({ name, head, rows, keys }: TableProps): JSX.Element {
  const [shown, toggle] = useFirst(rows, ROWS_SHOWN, name.toLowerCase());
  return (
    <>
      <Scrolls name={`Table: ${name}`}>
        <table class="table status-table" aria-label={name}>
          <thead>
            <tr>
              {head.map((title) => (
                <th scope="col">{title}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row, place) => (
              <tr key={keys?.[place]}>
                {head.map((title, i) => (
                  <td data-label={title}>{row[i]}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </Scrolls>
      {toggle}
    </>
  );
}

/** The first entries of a list, and a button for the others. */
export function useFirst<T>(
  all: readonly T[],
  most: number,
  what: string,
): [readonly T[], ComponentChildren] {
  const [showsAll, setShowsAll] = useState(false);
  const toggle = all.length > most && (
    <div>
      <Button onClick={() => setShowsAll(!showsAll)}>
        {showsAll ? `Show fewer ${what}` : `Show all ${all.length} ${what}`}
      </Button>
    </div>
  );
  return [showsAll ? all : all.slice(0, most), toggle];
}
