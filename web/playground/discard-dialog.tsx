import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Button } from '../shell/widgets.tsx';

interface DiscardProps {
  readonly onDiscard: () => void;
  readonly onClose: () => void;
}

/** Asks before another scenario takes the place of the user's faults. */
export function DiscardDialog({ onDiscard, onClose }: DiscardProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog ref={dialog} aria-label="Discard this run?" onClose={onClose}>
      <div class="stack">
        <h2>Discard this run?</h2>
        <p>Loading another scenario loses the faults that you have played. Export saves them.</p>
        <div class="row">
          <Button isPrimary onClick={() => dialog.current!.close()}>
            Keep it
          </Button>
          <Button onClick={onDiscard}>Discard it and load</Button>
        </div>
      </div>
    </dialog>
  );
}
