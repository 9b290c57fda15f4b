import { type JSX, render } from 'preact';
import type { PageData } from '../sim/timeline/page-data.ts';
import { Playground } from './playground/playground.tsx';
import { ReportView } from './report/report-view.tsx';

function App({ data }: { readonly data: PageData }): JSX.Element {
  switch (data.view) {
    case 'report':
      return <ReportView report={data.report} />;
    case 'playground':
      return <Playground scenario={data.scenario} />;
  }
}

const data = JSON.parse(document.getElementById('data')!.textContent) as PageData;
render(<App data={data} />, document.getElementById('app')!);
