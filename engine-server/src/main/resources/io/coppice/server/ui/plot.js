// A line plot of a result whose first column is a time or a number that only rises or only falls.

import { html, short, svg } from './dom.js';

const COLOURS = ['#2e9d6b', '#4a8fdb', '#dd8a2b', '#b565c9', '#d85a5a', '#2aa7b0'];
const [LEFT, TOP, WIDTH, HEIGHT] = [60, 28, 1090, 190];

const bare = (type) => type.replace(/^(?:(?:Nullable|LowCardinality)\()*/, '');

export const isNumber = (type) => /^(U?Int\d|Float|BFloat|Decimal)/.test(bare(type));

/** The plot, or undefined if the rows are not a series. */
export function plot(names, types, rows) {
  const time = bare(types[0]).startsWith('Date');
  const series = names.map((name, i) => i).filter((i) => i > 0 && isNumber(types[i])).slice(0, COLOURS.length);
  if (rows.length < 3 || series.length === 0 || !(time || isNumber(types[0]))) return undefined;
  const xs = rows.map(([x]) => (time ? Date.parse(x?.length > 10 ? `${x.replace(' ', 'T')}Z` : x) : Number(x ?? NaN)));
  const direction = Math.sign(xs[1] - xs[0]);
  if (!direction || !xs.every((x, i) => Number.isFinite(x) && (i === 0 || Math.sign(x - xs[i - 1]) === direction))) return undefined;

  const [first, last] = direction > 0 ? [0, rows.length - 1] : [rows.length - 1, 0];
  const points = series.map((column) => rows.map((row, i) => [xs[i], Number(row[column] ?? NaN)]).filter(([, y]) => Number.isFinite(y)));
  const low = points.flat().reduce((least, [, y]) => Math.min(least, y), 0);
  const high = points.flat().reduce((most, [, y]) => Math.max(most, y), low) || low + 1;
  const left = (x) => LEFT + ((x - xs[first]) / (xs[last] - xs[first])) * WIDTH;
  const top = (y) => TOP + HEIGHT - ((y - low) / (high - low)) * HEIGHT;
  const grid = [low, (low + high) / 2, high].flatMap((y) => [
    svg('line', { x1: LEFT, x2: LEFT + WIDTH, y1: top(y), y2: top(y) }),
    svg('text', { x: LEFT - 8, y: top(y) + 4, 'text-anchor': 'end' }, short(y)),
  ]);
  const lines = points.flatMap((line, i) => [
    svg('polyline', { stroke: COLOURS[i], points: line.map(([x, y]) => `${left(x).toFixed(1)},${top(y).toFixed(1)}`).join(' ') }),
    svg('rect', { x: LEFT + i * 180, y: 4, width: 10, height: 10, fill: COLOURS[i] }),
    svg('text', { x: LEFT + i * 180 + 14, y: 13 }, names[series[i]].slice(0, 26)),
  ]);
  const ends = [
    svg('text', { x: LEFT, y: TOP + HEIGHT + 16 }, rows[first][0]),
    svg('text', { x: LEFT + WIDTH, y: TOP + HEIGHT + 16, 'text-anchor': 'end' }, rows[last][0]),
  ];
  const box = `0 0 ${LEFT + WIDTH + 4} ${TOP + HEIGHT + 22}`;
  return html('div', { class: 'card scroll' }, svg('svg', { viewBox: box, role: 'img', 'aria-label': `Plot by ${names[0]}` }, grid, lines, ends));
}
