import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ClusterStatus } from '../../src/api/status/cluster-status.ts';
import { compareNames } from '../shell/text.ts';
import { type Family, electionsOf, withoutFamily } from './answers.ts';
import { useWholeStatus } from './use-past.ts';

/** A longer list gets a filter. */
const FEW = 12;
/** More would make the page slow, and nobody reads them. */
const SHOWN_MAX = 200;

interface Props {
  readonly family: Family;
  readonly status: ClusterStatus;
}

/** Where each item of a distribution or a group runs. A report only counts those of a large one. */
export function ItemList({ family, status }: Props): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const [filter, setFilter] = useState('');
  const isListed = family.listed.length === family.count;
  const { past: whole, hasFailed } = useWholeStatus(status, isOpen && !isListed);
  const elections = isListed
    ? family.listed
    : isOpen && whole
      ? electionsOf(family, status, whole)
      : null;
  const wanted = filter.trim().toLowerCase();
  const items = (elections ?? [])
    .map(({ name, item, leader }) => ({ item: item ?? withoutFamily(name, family), leader }))
    .filter(({ item, leader }) => `${item}\n${leader ?? 'none'}`.toLowerCase().includes(wanted))
    .sort((a, b) => compareNames(a.item, b.item));
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Each item</summary>
      {family.count > FEW && (
        <input
          type="search"
          class="item-filter"
          aria-label={`Filter ${family.name}`}
          placeholder="Filter by item or node"
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
      )}
      {items.length > 0 && (
        <ul class="items" tabIndex={0} aria-label={`Items of ${family.name}`}>
          {items.slice(0, SHOWN_MAX).map(({ item, leader }) => (
            <li>
              <span>{item}</span>{' '}
              <span>
                <span class="muted">on</span> {leader ?? <span class="toned tone-warn">none</span>}
              </span>
            </li>
          ))}
        </ul>
      )}
      {elections === null && !hasFailed && <p class="muted">Asking the voters…</p>}
      {hasFailed && !isListed && <p class="muted">This list could not be refreshed.</p>}
      {elections !== null && items.length === 0 && <p class="muted">No item matches.</p>}
      {items.length > SHOWN_MAX && (
        <p class="muted">
          And {(items.length - SHOWN_MAX).toLocaleString('en')} more, which the filter finds.
        </p>
      )}
    </details>
  );
}
