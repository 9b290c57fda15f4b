import { get } from 'node:http';
import { json } from 'node:stream/consumers';
import { monoMs } from '../../../cli/common/output.ts';

/*
 * client.ts PORT SENSORS HOST...: asks for each sensor again and again, at the boxes in turn, and
 * prints each answer. It does not wait for one answer before the next request.
 */

export interface Answer {
  readonly sensor: string;
  readonly sentMs: number;
  readonly answeredMs: number;
  readonly box: string;
  readonly term: number;
}

const EVERY_MS = 200;

const [port, list = '', ...hosts] = process.argv.slice(2);
const sensors = list.split(',');
let count = 0;
setInterval(() => {
  const sensor = sensors[count % sensors.length]!;
  const host = hosts[Math.floor(count / sensors.length) % hosts.length];
  count += 1;
  const sentMs = monoMs();
  get({ host, port, path: `/sensors/${encodeURIComponent(sensor)}` }, (response) => {
    const print = (body: unknown): void => {
      const { box, term } = body as Answer;
      const answer: Answer = { sensor, sentMs, answeredMs: monoMs(), box, term };
      if (response.statusCode === 200) console.log(JSON.stringify(answer));
    };
    json(response).then(print, () => {}); // the box was killed while it answered
  }).on('error', () => {}); // a box that is down answers nothing, which the suite sees
}, EVERY_MS / sensors.length);
