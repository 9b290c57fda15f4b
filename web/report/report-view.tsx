import type { ComponentChildren, JSX } from 'preact';
import type { Report } from '../../src/page/page-data.ts';
import { Shell } from '../shell/shell.tsx';
import { Banner, Card, Command, Stats, WithCode } from '../shell/widgets.tsx';
import { TimelineView } from '../timeline/timeline-view.tsx';

interface ReportProps {
  readonly report: Report;
  readonly actions?: ComponentChildren;
}

const TONES = { pass: 'good', fail: 'bad', inconclusive: 'warn' } as const;

export function ReportView({ report, actions }: ReportProps): JSX.Element {
  const { name, title, outcome, verdict, problems, figures, command, traceHash } = report;
  const isWarned = (report.warnings ?? []).length > 0;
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
        {report.source !== undefined && <p class="small-print source">Source: {report.source}</p>}
      </div>
      <Banner tone={outcome === 'pass' && isWarned ? 'warn' : TONES[outcome]}>
        <b class="toned">{outcome.toUpperCase()}</b>
        <p>
          <WithCode text={verdict} />
        </p>
        {problems.length > 0 && (
          <details open={problems.length <= 3}>
            <summary>Details</summary>
            {problems.map((problem) => (
              <p class="muted">{problem}</p>
            ))}
          </details>
        )}
      </Banner>
      {report.warnings?.map((warning) => (
        <Banner tone="warn">
          <b>Warning:</b> {warning}.
        </Banner>
      ))}
      <Stats stats={figures} />
      <TimelineView timeline={report.timeline} />
      <Card title="Run it again" actions={hash}>
        {command === undefined ? (
          <p class="muted">The same call gives the same run, if the job is deterministic.</p>
        ) : (
          <Command text={command} />
        )}
      </Card>
    </Shell>
  );
}
