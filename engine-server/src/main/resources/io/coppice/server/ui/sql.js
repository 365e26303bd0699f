// The SQL editor: history, progress, cancelling, and errors at their position.

import { bytes, count, counted, faint, html } from './dom.js';
import { FORMAT, showResult } from './result.js';
import { statements } from './script.js';
import { poll, post, rows, user } from './server.js';

const MAX_KEPT = 50;
const SECRET = /password|secret|identified|\b(s3|remote\w*)\s*\(/i;

const randomId = () => `ui-${crypto.getRandomValues(new BigUint64Array(2)).join('')}`;
const historyKey = () => `coppice.history.${user()}`;
const kept = () => JSON.parse(localStorage.getItem(historyKey())) ?? [];

// The view outlives a visit to another one, so a running query and its result stay.
let view;

export function sqlView(main) {
  view ??= create();
  main.append(view);
  view.querySelector('textarea').focus();
}

function create() {
  const session = { session_id: randomId(), session_timeout: 3600 };
  const editor = html('textarea', { spellcheck: 'false', 'aria-label': 'SQL', placeholder: 'SELECT * FROM system.tables', keydown: key });
  const runButton = html('button', { id: 'run', click: run }, 'Run');
  const cancelButton = html('button', { id: 'cancel', class: 'plain', disabled: '', click: cancel }, 'Cancel');
  const earlier = html('select', { 'aria-label': 'History', change: recall });
  const state = html('span', { id: 'state', class: 'faint grow', role: 'status' }, 'Ctrl+Enter runs the selection or all. Esc cancels.');
  const output = html('div', { id: 'output', class: 'stack' });
  let running;

  function key(event) {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) run();
    else if (event.key === 'Escape') cancel();
  }

  function listHistory() {
    const options = kept().map((sql) => html('option', { value: sql }, sql.replace(/\s+/g, ' ').slice(0, 80)));
    earlier.replaceChildren(html('option', { value: '' }, 'History'), ...options);
  }

  function recall() {
    editor.value = earlier.value || editor.value;
  }

  function remember(sql) {
    if (SECRET.test(sql) || sql.length > 20000) return;
    localStorage.setItem(historyKey(), JSON.stringify([sql, ...kept().filter((other) => other !== sql)].slice(0, MAX_KEPT)));
    listHistory();
  }

  function cancel() {
    running?.abort();
  }

  /** Runs the statements in order, until one fails or is cancelled. */
  async function run() {
    const from = editor.selectionStart < editor.selectionEnd ? editor.selectionStart : 0;
    const text = editor.value.slice(from, editor.selectionStart < editor.selectionEnd ? editor.selectionEnd : undefined);
    if (running || !text.trim()) return;
    running = new AbortController();
    runButton.disabled = true;
    cancelButton.disabled = false;
    output.replaceChildren();
    remember(text);
    let outcome = { text: 'There is no statement.', whole: true };
    let number = 0;
    try {
      for await (const { sql, start } of statements(text, () => outcome.whole && isStandard())) {
        if (!outcome.whole) {
          outcome.text += ' Later statements were not run.';
          break;
        }
        if (number > 0) output.append(faint(`Statement ${number}: ${outcome.text}`));
        number++;
        outcome = await runStatement(sql, from + start);
      }
    } catch (error) {
      outcome.text = `${number > 0 ? outcome.text : ''} The rest was not run: ${error.message}`;
    }
    state.textContent = number > 1 ? `Statement ${number}: ${outcome.text}` : outcome.text;
    running = undefined;
    runButton.disabled = false;
    cancelButton.disabled = true;
  }

  async function isStandard() {
    const response = await post("SELECT toUInt8(getSetting('standard_sql')) FORMAT TSV", session, running.signal);
    return (await response.text()).startsWith('1');
  }

  /** Resolves to a sentence on the outcome, and whether the statement ran to its end. */
  async function runStatement(sql, start) {
    const place = output.appendChild(html('div', { class: 'stack' }));
    state.textContent = 'Running…';
    const id = randomId();
    const began = performance.now();
    const took = () => `${((performance.now() - began) / 1000).toFixed(3)} s`;
    const following = new AbortController();
    setTimeout(() => poll(500, following.signal, () => progress(id, following.signal)), 300);
    let text;
    let whole = false;
    try {
      const parameters = { ...session, query_id: id, default_format: FORMAT, cancel_http_readonly_queries_on_client_close: 1 };
      // With this header, the server leaves time to read a late error before it cuts the connection.
      const shown = await showResult(await post(sql, parameters, running.signal, { 'X-Coppice-Page': 'sql' }), place);
      whole = shown.whole;
      const what = shown.rows === undefined ? 'Done' : counted(shown.rows, 'row');
      text = whole ? `${what} in ${took()}.` : `${what} shown; the rest was cancelled.`;
    } catch (error) {
      const cancelled = running.signal.aborted;
      text = cancelled ? `Cancelled after ${took()}. A change that was already committed stays.` : `Failed after ${took()}.`;
      if (!cancelled) place.prepend(failure(error.message, sql, start));
    }
    following.abort();
    if (!whole) {
      running.abort();
      await kill(id).catch((error) => place.prepend(failure(`It may still be running: ${error.message}`, '', 0)));
    }
    if (!place.hasChildNodes()) place.remove();
    return { text, whole };
  }

  const kill = (id) => post(`KILL QUERY WHERE query_id = '${id}' SYNC`, {}).then((response) => response.text());

  async function progress(id, signal) {
    const [now] = await rows('SELECT elapsed, read_rows, read_bytes FROM system.processes WHERE query_id = {id:String}', { id });
    if (now && !signal.aborted) {
      state.textContent = `Running for ${now.elapsed.toFixed(1)} s; ${count(now.read_rows)} rows and ${bytes(now.read_bytes)} read.`;
    }
  }

  /** The message, and the line with the place that it names. The cursor goes there. */
  function failure(message, sql, start) {
    const box = html('div', { class: 'card stack', role: 'alert' }, html('pre', { class: 'error' }, message));
    const place = position(message, sql);
    if (place >= 0) {
      const word = sql.slice(place).match(/^(\w+|.?)/u)[0];
      const before = sql.slice(0, place).split('\n').at(-1);
      const after = sql.slice(place + word.length).split('\n')[0];
      box.append(html('pre', {}, before.slice(-200), html('mark', {}, word || ' '), after.slice(0, 200)));
      editor.focus();
      editor.setSelectionRange(start + place, start + place);
    }
    return box;
  }

  listHistory();
  return html('div', { class: 'stack' }, editor, html('div', { class: 'row' }, runButton, cancelButton, state, earlier), output);
}

/** Where a syntax error is, or the first use of an unknown name; -1 if the message tells neither. */
function position(message, sql) {
  const [, line, column] = message.match(/at (?:position )?line (\d+), column (\d+)/) ?? [];
  const lines = sql.split('\n');
  if (line <= lines.length) {
    return [...lines.slice(0, line - 1), [...lines[line - 1]].slice(0, column - 1).join('')].join('\n').length;
  }
  const name = message.match(/unknown (?:column|function) (\w+)/)?.[1];
  return name ? sql.search(new RegExp(`\\b${name}\\b`)) : -1;
}
