// Splits a text into statements, because a request takes only one.

const TOKEN = /(?<blank>\s+|(?:--|#[! ])[^\r\n]*)|(?<tag>\$\w*\$)[^]*?\k<tag>|[\w$]+|\/\*|[^]/y;
const QUOTES = ["'", '"', '`'];
const BEFORE_TABLE = ['INTO', 'TABLE', '.'];

/**
 * Yields each statement with its offset. `isStandard` resolves to whether the session has standard_sql, in which a backslash
 * escapes nothing. It is asked only when needed, because an earlier statement can change the answer.
 */
export async function* statements(text, isStandard) {
  for (let from = 0; from < text.length; ) {
    let { start, end } = next(text, from, true);
    const standardEnd = next(text, from, false).end;
    if (end !== standardEnd && (await isStandard())) end = standardEnd;
    if (start !== undefined) yield { sql: text.slice(start, end), start };
    from = end + 1;
  }
}

/** The offsets of a statement's first word and of its semicolon. Data in a format such as CSV takes the rest of the text. */
function next(text, at, escapes) {
  let start;
  let previous;
  let depth = 0;
  let inserts = false;
  let selects = false;
  let readsInput = false;
  while (at < text.length && text[at] !== ';') {
    TOKEN.lastIndex = at;
    const token = TOKEN.exec(text);
    const word = token[0].toUpperCase();
    const skipped = token.groups.blank ? TOKEN.lastIndex : word === '/*' && commentEnd(text, at);
    if (skipped) {
      at = skipped;
      continue;
    }
    start ??= at;
    if (word === '/*') return { start, end: text.length };
    if (at === start) inserts = word === 'INSERT';
    if (word === '(') depth++;
    if (word === ')') depth--;
    if (word === '(' && previous === 'INPUT') readsInput = true;
    if (depth === 0 && word === 'SELECT' && !BEFORE_TABLE.includes(previous)) selects = true;
    if (depth === 0 && inserts && (readsInput || !selects) && previous === 'FORMAT' && /^[\w"`]/.test(word)) {
      if (!/^VALUES$|JSON/.test(word)) return { start, end: text.length };
      escapes = true;
    }
    previous = word;
    at = QUOTES.includes(word) ? quoteEnd(text, at, escapes) : TOKEN.lastIndex;
  }
  return { start, end: Math.min(at, text.length) };
}

function quoteEnd(text, start, escapes) {
  let at = start + 1;
  while (at < text.length && text[at] !== text[start]) at += escapes && text[at] === '\\' ? 2 : 1;
  return at + 1;
}

/** The offset after a comment, which may contain others; undefined if it is not closed. */
function commentEnd(text, start) {
  let depth = 0;
  for (const bracket of text.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += bracket[0] === '/*' ? 1 : -1;
    if (depth === 0) return start + bracket.index + 2;
  }
  return undefined;
}
