import { type JSX, render } from 'preact';
import type { PageData } from '../sim/timeline/page-data.ts';
import { ReportView } from './report/report-view.tsx';

function App({ data }: { readonly data: PageData }): JSX.Element | null {
  switch (data.view) {
    case 'report':
      return <ReportView report={data.report} />;
    case 'playground':
      return null;
  }
}

const data = JSON.parse(document.getElementById('data')!.textContent) as PageData;
render(<App data={data} />, document.getElementById('app')!);
