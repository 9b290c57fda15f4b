import { Help } from 'commander';
import { inWords } from '../../sim/run/numbers.ts';
import type { Believed } from '../../sim/app/naive-lease.ts';
import type { Drawn } from '../../sim/app/pictures.ts';

/** Explains the pictures that follow. @param width Of the terminal, in characters. */
export function legend(width: number): string[] {
  return [
    ...wrap(
      'Only one machine should lead at a time, or the same work is done twice. What happens when something goes wrong?',
      width,
    ),
    ...wrap(
      'Each picture shows the same fault in two clusters. One uses a simple lock with a timeout, such as a key in Redis. The other uses Bellwether.',
      width,
    ),
    '',
    ...wrap('Each row is a machine, and time runs from left to right:', width),
    '  ▒ leads',
    '  █ leads while another machine leads, too',
    '  · does not lead',
  ];
}

/**
 * The picture as lines of text: a row for each machine that led, and the reason for what happened.
 *
 * @param width Of the terminal, in characters.
 */
export function tellPicture(
  { picture, nodes, naive, bellwether, naiveOverlapMs, bellwetherOverlapMs }: Drawn,
  width: number,
): string[] {
  const { fromMs, toMs, fault, marker } = picture;
  const columns = Array.from(
    { length: Math.max(40, Math.min(width, 100) - MARGIN.length - 4) },
    (_, i) => i,
  );
  const columnMs = (toMs - fromMs) / columns.length;
  const rows = (believed: readonly Believed[]): string[] => {
    const leads = (node: string, column: number): boolean => {
      const [a, b] = [fromMs + column * columnMs, fromMs + (column + 1) * columnMs];
      return believed.some(
        (one) => one.node === node && one.fromMs < b && one.toMs > a + columnMs / 2,
      );
    };
    const both = columns.map((column) => nodes.filter((node) => leads(node, column)).length > 1);
    // Includes nodes that led after the fault, but before the time that the picture shows. A leader
    // that does not come back is part of the picture.
    const inOrder = believed
      .filter((one) => one.toMs >= fault.atMs && one.fromMs < toMs)
      .sort((a, b) => a.fromMs - b.fromMs);
    const shown = [...new Set(inOrder.map(({ node }) => node))];
    return shown.map(
      (node) =>
        `${MARGIN}${node.padEnd(4)}${columns.map((column) => (!leads(node, column) ? '·' : both[column]! ? '█' : '▒')).join('')}`,
    );
  };
  const pointer = `${MARGIN}    ${' '.repeat(Math.floor((marker.atMs - fromMs) / columnMs))}▲ ${marker.text}`;
  const verdict = (ms: number): string =>
    ms === 0 ? 'never two leaders at once' : `two leaders at once for ${inWords(1_000 * ms)}`;
  return [
    ...wrap(`${picture.says} The rows show ${inWords(1_000 * (toMs - fromMs))}.`, width),
    '',
    `  Simple lock: ${verdict(naiveOverlapMs)}`,
    ...rows(naive),
    pointer,
    ...wrap(picture.naive, width, 2),
    '',
    `  Bellwether: ${verdict(bellwetherOverlapMs)}`,
    ...rows(bellwether),
    pointer,
    ...wrap(picture.bellwether, width, 2),
  ];
}

const MARGIN = '    ';

const wrap = (text: string, width: number, indent = 0): string[] =>
  new Help()
    .boxWrap(text, Math.min(width, 100) - indent)
    .split('\n')
    .map((line) => ' '.repeat(indent) + line);
