import { type JSX, render } from 'preact';
import { fromDifferences } from '../src/page/differences.ts';
import type { Packed, PageData } from '../src/page/page-data.ts';
import { LiveView } from './live/live-view.tsx';
import { Playground } from './playground/playground.tsx';
import { ReportView } from './report/report-view.tsx';

function App({ data }: { readonly data: PageData }): JSX.Element {
  switch (data.view) {
    case 'live':
      return <LiveView source={data} />;
    case 'report':
      return <ReportView report={data.report} />;
    case 'playground':
      return <Playground scenario={data.scenario} />;
  }
}

async function unpacked({ gzip }: Packed): Promise<PageData> {
  const bytes = Uint8Array.from(atob(gzip), (character) => character.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'));
  return JSON.parse(fromDifferences(await new Response(stream).text())) as PageData;
}

const given = JSON.parse(document.getElementById('data')!.textContent) as PageData | Packed;
const data = 'gzip' in given ? await unpacked(given) : given;
render(<App data={data} />, document.getElementById('app')!);
