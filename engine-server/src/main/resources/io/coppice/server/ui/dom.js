// Elements and formats. Strings become text nodes, so no value is ever read as markup.

function filled(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name, value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value);
  }
  for (const child of children.flat()) {
    if (child !== undefined && child !== false) element.append(child);
  }
  return element;
}

export const html = (tag, attributes, ...children) => filled(document.createElement(tag), attributes, children);

export const svg = (tag, attributes, ...children) =>
  filled(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);

export const card = (title, ...children) => html('section', { class: 'card' }, html('h2', {}, title), ...children);

export const faint = (text) => html('p', { class: 'faint' }, text);

/** A table, or a sentence if it has no rows. A heading that begins with # is one of numbers. */
export function table(headings, rows, ifEmpty) {
  if (rows.length === 0) return faint(ifEmpty);
  const kind = (i) => ({ class: headings[i].startsWith('#') && 'number' });
  return html(
    'div',
    { class: 'scroll' },
    html(
      'table',
      {},
      html('tr', {}, headings.map((heading, i) => html('th', kind(i), heading.replace(/^#/, '')))),
      rows.map((row) => html('tr', {}, row.map((cell, i) => html('td', kind(i), cell)))),
    ),
  );
}

export const figures = (pairs) =>
  html('dl', { class: 'figures' }, pairs.map(([name, value]) => html('div', {}, html('dt', {}, name), html('dd', {}, value))));

/** Replaces the content unless it is the same, so that a refresh keeps selections and the focus. */
export function show(place, ...children) {
  const next = filled(place.cloneNode(false), {}, children);
  if (!next.isEqualNode(place)) place.replaceChildren(...next.childNodes);
}

const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

export const count = (value) => Number(value).toLocaleString('en');

export const short = (value) => COMPACT.format(value);

export const counted = (value, noun) => `${count(value)} ${noun}${Number(value) === 1 ? '' : 's'}`;

export function bytes(value) {
  const unit = Math.min(5, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${(value / 1024 ** unit).toFixed(unit ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][unit]}`;
}

export const seconds = (value) =>
  value < 120 ? `${value} s` : value < 7200 ? `${Math.round(value / 60)} min` : `${Math.round(value / 3600)} h`;
