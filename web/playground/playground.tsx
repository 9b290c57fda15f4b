import { ArrowLeft, Download } from 'lucide-preact';
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { twoLeadersMsOf } from '../../sim/timeline/failovers.ts';
import type { Report } from '../../src/admin/page/page-data.ts';
import type { Timeline } from '../../src/admin/page/timeline.ts';
import { duration } from '../../src/common/text/words.ts';
import type { Detection } from '../../sim/world/detections.ts';
import { ReportView } from '../report/report-view.tsx';
import { Shell } from '../shell/shell.tsx';
import { Badge, Banner, Button, type Tone } from '../shell/widgets.tsx';
import { TimelineView } from '../timeline/timeline-view.tsx';
import { ClusterCard } from './cluster-card.tsx';
import { DiscardDialog } from './discard-dialog.tsx';
import { ExportDialog } from './export-dialog.tsx';
import { Loader } from './loader.tsx';
import { REQUEST_TIMEOUT_MS, sparedFrom } from './naive-run.ts';
import { Player } from './player.ts';
import { type Scenario, Script, blankScenario } from './script.ts';
import { SeedForm } from './seed-form.tsx';
import { Transport } from './transport.tsx';
import { useLeaveQuestion, useReport } from './use-navigation.ts';
import { usePlayer } from './use-player.ts';

/** How many leases the timeline shows while it follows the run. */
const WINDOW_LEASES = 15;

export function Playground({ scenario }: { readonly scenario: unknown }): JSX.Element {
  const start = (script: Script, count: number) => ({ player: new Player(script), count });
  const [{ player, count }, setLoaded] = useState(() =>
    start(Script.of(scenario ?? blankScenario(5, 5)), 0),
  );
  const [isNaive, setNaive] = useState(false);
  const [error, setError] = useState<string | null>(null);
  const [exported, setExported] = useState<Scenario | null>(null);
  const [report, openReport] = useReport();
  /** The script that waits for the user's consent to lose the present run. */
  const [offered, setOffered] = useState<Script | null>(null);
  const act = usePlayer(player, exported === null && report === null && offered === null);
  useLeaveQuestion(player);
  const load = (script: Script): void => {
    setLoaded((before) => start(script, before.count + 1));
    setError(null);
    setOffered(null);
  };
  const loader = useMemo(
    () => (
      <Loader
        onLoad={(script) => (player.isEdited ? setOffered(script) : load(script))}
        onError={setError}
      />
    ),
    [player],
  );
  const showReport = (shown: Report): void => {
    setExported(null);
    openReport(shown);
  };
  if (report !== null) {
    const back = (
      <Button icon={ArrowLeft} onClick={() => history.back()}>
        Playground
      </Button>
    );
    return <ReportView report={report} actions={back} />;
  }

  const { script, nowMs, bellwether, naive, detection } = player.frame;
  const { name, question } = script.original;
  const timeline = isNaive ? naive : bellwether;
  const problem = bellwether.notes.find(({ flag }) => flag === 'problem');
  const spared = sparedFrom(naive);
  const isOutside = bellwether.faults.some(
    ({ ratePpm = 0 }) => Math.abs(ratePpm) > player.frame.driftPpm,
  );
  const actions = (
    <>
      {loader}
      <Button icon={Download} onClick={() => setExported(player.toFile())}>
        Export
      </Button>
    </>
  );
  return (
    <Shell view="playground" actions={actions}>
      {error !== null && <Banner tone="bad">{error}</Banner>}
      {name === 'playground' ? (
        <h1 class="unseen">Playground</h1>
      ) : (
        <div>
          <p class="muted">{name}</p>
          <h1>{question}</h1>
        </div>
      )}
      <div class="row toolbar">
        <Transport player={player} act={act} />
        <div class="row">
          <Score
            name="Bellwether"
            timeline={bellwether}
            doubt={isOutside ? 'outside the guarantees' : undefined}
          />
          <Score
            name="Naive loop"
            timeline={naive}
            doubt={spared && `not compared under ${spared}`}
          />
          <label class="switch">
            <input
              type="checkbox"
              role="switch"
              checked={isNaive}
              onChange={() => setNaive(!isNaive)}
            />
            Show the naive lease loop
          </label>
        </div>
      </div>
      {player.isOver && (
        <Banner tone="plain">This run has reached its limit. Export it, or load another.</Banner>
      )}
      {problem !== undefined && !isNaive && (
        <Banner tone="bad">
          <b>{isOutside ? 'Outside the guarantees' : 'An invariant is broken'}:</b> {problem.text}
          {isOutside && (
            <p class="muted">
              A clock was off by more than the {player.frame.driftPpm / 10_000}% that this preset
              allows for. No lease is safe then: only fencing protects a resource.
            </p>
          )}
        </Banner>
      )}
      <TimelineView
        key={count}
        title={isNaive ? 'Naive lease loop' : 'Bellwether'}
        timeline={timeline}
        follow
        windowMs={WINDOW_LEASES * timeline.leaseMs}
        aside={<ClusterCard player={player} timeline={timeline} act={act} />}
        note={isNaive ? naiveNote(timeline) : detectionNote(detection, nowMs)}
      />
      <SeedForm onReport={showReport} />
      {offered !== null && (
        <DiscardDialog onDiscard={() => load(offered)} onClose={() => setOffered(null)} />
      )}
      {exported !== null && (
        <ExportDialog scenario={exported} onReport={showReport} onClose={() => setExported(null)} />
      )}
    </Shell>
  );
}

function detectionNote(detection: Detection | null, nowMs: number): string {
  if (detection === null) return 'Detection: no crash or partition yet.';
  const { fromUs, toUs, cutShortUs } = detection;
  const fromMs = fromUs / 1_000;
  const fault = `the fault at ${duration(fromMs)}`;
  if (toUs === null)
    return `Detection: ${duration(nowMs - fromMs)} after ${fault}, some member lists are still wrong.`;
  if (cutShortUs !== null)
    return `Detection: a fault ended at ${duration(cutShortUs / 1_000)}, before every member list was right.`;
  return `Detection: ${duration(toUs / 1_000 - fromMs)} after ${fault}, every member list was right.`;
}

const naiveNote = ({ leaseMs }: Timeline): string =>
  `The loop that people write by hand: take a key that expires after ${duration(leaseMs)} in a store such as Redis, renew it, and lead until the store says no or a request times out after ${duration(REQUEST_TIMEOUT_MS)}. The store never fails, and stays on the largest side of a partition. Delay, slow CPUs, new addresses and loss below 100% do not affect the loop.`;

interface ScoreProps {
  readonly name: string;
  readonly timeline: Timeline;
  /** Why it proves nothing that the system has had one leader. */
  readonly doubt: string | undefined;
}

/** For how long a system has had two leaders. */
function Score({ name, timeline, doubt }: ScoreProps): JSX.Element {
  const twoLeadersMs = twoLeadersMsOf(timeline);
  const [tone, score]: [Tone, string] =
    twoLeadersMs !== null
      ? ['bad', `two leaders for ${duration(twoLeadersMs)}`]
      : doubt === undefined
        ? ['good', 'no split brain']
        : ['plain', doubt];
  return (
    <Badge tone={tone}>
      {name}: {score}
    </Badge>
  );
}
