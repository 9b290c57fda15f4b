import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { counted } from '../../sim/run/numbers.ts';
import type { History } from '../../sim/timeline/failovers.ts';
import { compareNames } from '../shell/text.ts';

interface PickerProps {
  readonly histories: readonly History[];
  /** What to call a change of leader. */
  readonly noun: string;
  /** Tells it from another picker on the page. */
  readonly label?: string;
  readonly chosen: string;
  readonly onChoose: (election: string) => void;
}

/** A longer list gets a search field. */
const FEW = 15;

export function ElectionPicker(props: PickerProps): JSX.Element {
  const { histories, noun, label, chosen, onChoose } = props;
  const [search, setSearch] = useState('');
  const matching = (text: string): History[] =>
    histories
      .filter(({ election }) => election.toLowerCase().includes(text.toLowerCase()))
      .sort((a, b) => compareNames(a.election, b.election));
  const options = useMemo(
    () =>
      matching(search).map(({ election, failovers, overlaps }) => (
        <option value={election} key={election}>
          {election} ({overlaps.length > 0 ? 'two leaders' : counted(failovers.length, noun)})
        </option>
      )),
    [histories, search],
  );
  const find = (text: string): void => {
    setSearch(text);
    const names = matching(text).map(({ election }) => election);
    if (names.includes(text)) onChoose(text);
    else if (names.length > 0 && !names.includes(chosen)) onChoose(names[0]!);
  };
  return (
    <>
      {histories.length > FEW && (
        <input
          type="search"
          aria-label={label === undefined ? 'Find an election' : `Find: ${label}`}
          placeholder={`Find among ${histories.length.toLocaleString('en')} elections`}
          onInput={({ currentTarget }) => find(currentTarget.value)}
        />
      )}
      <select
        class="election"
        aria-label={label ?? 'Election'}
        value={chosen}
        onChange={({ currentTarget }) => onChoose(currentTarget.value)}
      >
        {options.length > 0 ? options : <option value={chosen}>no such election</option>}
      </select>
    </>
  );
}
