import type { ComponentChildren, JSX } from 'preact';
import type { Report } from '../../sim/timeline/page-data.ts';
import { Shell } from '../shell/shell.tsx';
import { Banner, Card, Command, Stats } from '../shell/widgets.tsx';
import { TimelineView } from '../timeline/timeline-view.tsx';

interface ReportProps {
  readonly report: Report;
  readonly actions?: ComponentChildren;
}

export function ReportView({ report, actions }: ReportProps): JSX.Element {
  const { name, title, isPassed, verdict, problems, figures, command, traceHash } = report;
  const hash = (
    <span class="muted">
      Trace hash <code data-testid="trace-hash">{traceHash}</code>
    </span>
  );
  return (
    <Shell view="report" subject={name} actions={actions}>
      <div>
        <p class="muted">{name}</p>
        <h1>{title}</h1>
      </div>
      <Banner tone={isPassed ? 'good' : 'bad'}>
        <b>{isPassed ? 'Passed.' : 'Failed.'}</b> {verdict}
        {problems.map((problem) => (
          <p class="muted">{problem}</p>
        ))}
      </Banner>
      <Stats stats={figures} />
      <TimelineView timeline={report.timeline} />
      <Card title="Run it again" actions={hash}>
        {command === undefined ? (
          <p class="muted">The same call gives the same run, on every machine.</p>
        ) : (
          <Command text={command} />
        )}
      </Card>
    </Shell>
  );
}
