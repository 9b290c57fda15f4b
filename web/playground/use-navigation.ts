import { useEffect, useState } from 'preact/hooks';
import type { Report } from '../../src/admin/page/page-data.ts';
import type { Player } from './player.ts';

/** The report that covers the playground. It is a step in the browser's history, so Back leaves it. */
export function useReport(): [shown: Report | null, show: (report: Report) => void] {
  const [report, setReport] = useState<Report | null>(null);
  const [isShown, setShown] = useState(false);
  useEffect(() => {
    // A report does not outlive a reload.
    history.replaceState(null, '');
    const follow = (): void => setShown(history.state === 'report');
    addEventListener('popstate', follow);
    return () => removeEventListener('popstate', follow);
  }, []);
  const show = (next: Report): void => {
    history.pushState('report', '');
    setReport(next);
    setShown(true);
    scrollTo(0, 0);
  };
  return [isShown ? report : null, show];
}

/** Makes the browser ask before it reloads or leaves a page on which the user has played faults. */
export function useLeaveQuestion(player: Player): void {
  useEffect(() => {
    const ask = (event: Event): void => {
      if (player.isEdited) event.preventDefault();
    };
    addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, [player]);
}
