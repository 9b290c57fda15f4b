import './polyfills.ts';
import { type JSX, render } from 'preact';
import { fromDifferences } from '../src/admin/page/differences.ts';
import type { Packed, PageData } from '../src/admin/page/page-data.ts';
import { LiveView } from './live/live-view.tsx';
import { Playground } from './playground/playground.tsx';
import { ReportView } from './report/report-view.tsx';
import { restoreTheme } from './shell/theme.ts';
import { unzip } from './shell/unzip.ts';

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
  return JSON.parse(fromDifferences(await unzip(gzip))) as PageData;
}

restoreTheme();
const given = JSON.parse(document.getElementById('data')!.textContent) as PageData | Packed;
const data = 'gzip' in given ? await unpacked(given) : given;
render(<App data={data} />, document.getElementById('app')!);
