// Reads a response as it arrives, and shows it as a table, or as text if the query names a format.

import { html } from './dom.js';
import { isNumber, plot } from './plot.js';

// Strings keep 64-bit numbers and decimals exact, and each line says whether it is a row or a summary.
export const FORMAT = 'JSONCompactStringsEachRowWithProgress';
const SUMMARIES = { totals: 'Totals', min: 'Minimum', max: 'Maximum' };
const MAX_ROWS = 5000;
const MAX_CHARS = 20_000_000;

/** Resolves to the number of rows shown, and whether they are all. */
export async function showResult(response, place) {
  const format = response.headers.get('X-ClickHouse-Format');
  const sink = format === FORMAT ? tableSink(place) : textSink(place);
  let rest = '';
  let chars = 0;
  for await (const text of beforeError(response)) {
    chars += text.length;
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    if (!lines.every(sink.add) || chars > MAX_CHARS) return { rows: sink.end(), whole: false };
  }
  if (rest) sink.add(rest);
  return { rows: format ? sink.end() : undefined, whole: true };
}

/** Yields the body in pieces. The server writes a late error after the rows and then cuts the connection; that error is thrown. */
async function* beforeError(response) {
  const tag = response.headers.get('X-ClickHouse-Exception-Tag');
  const opening = `\r\n__exception__\r\n${tag}\r\n`;
  const closing = new RegExp(`\n\\d+ ${tag}\r\n`);
  const reader = response.body.getReader();
  const decoder = new TextDecoder();
  let held = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    held += decoder.decode(chunk.value, { stream: true });
    let end = held.indexOf(opening);
    if (end < 0) {
      // The next chunk may complete an opening.
      end = Math.max(0, held.length - opening.length);
      while (!opening.startsWith(held.slice(end))) end++;
    }
    yield held.slice(0, end);
    held = held.slice(end);
    if (closing.test(held)) throw new Error(held.slice(opening.length, held.search(closing)));
  }
  if (held.startsWith(opening)) throw new Error(held.slice(opening.length));
  yield held + decoder.decode();
}

function textSink(place) {
  const text = html('pre', { class: 'card scroll' });
  return {
    add(line) {
      if (!text.isConnected) place.append(text);
      text.append(`${line}\n`);
      return text.childNodes.length < MAX_ROWS;
    },
    end: () => undefined,
  };
}

function tableSink(place) {
  const table = html('table', { class: 'result' });
  const rows = [];
  let names;
  let types;
  const kind = (i) => ({ class: isNumber(types[i] ?? '') && 'number' });
  const value = (field, i) => (field === 'ᴺᵁᴸᴸ' && /Nullable|Variant|Dynamic/.test(types[i]) ? null : field);
  const cells = (values) => html('tr', {}, values.map((cell, i) => html('td', kind(i), cell ?? html('i', { class: 'faint' }, 'NULL'))));
  return {
    add(line) {
      const [[key, fields]] = Object.entries(JSON.parse(line));
      if (key === 'meta') {
        names = fields.map((column) => column.name);
        types = fields.map((column) => column.type);
        table.append(html('tr', {}, names.map((name, i) => html('th', { ...kind(i), title: types[i] }, name))));
        place.append(html('div', { class: 'card' }, html('div', { class: 'scroll', tabindex: 0 }, table)));
      } else if (key === 'row') {
        if (rows.length === MAX_ROWS) return false;
        rows.push(fields.map(value));
        table.append(cells(rows.at(-1)));
      } else if (key in SUMMARIES) {
        table.append(html('tr', {}, html('th', { colspan: names.length }, SUMMARIES[key])), cells(fields.map(value)));
      } else if (key === 'exception') {
        throw new Error(fields);
      }
      return true;
    },
    end() {
      const picture = types && plot(names, types, rows);
      if (picture) place.prepend(picture);
      return rows.length;
    },
  };
}
