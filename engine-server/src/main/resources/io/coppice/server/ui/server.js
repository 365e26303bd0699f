// Requests to the server, as the user who has logged in. The login lasts as long as the tab.

const KEY = 'coppice.login';

export const user = () => JSON.parse(sessionStorage.getItem(KEY))?.user;

export const forget = () => sessionStorage.removeItem(KEY);

export async function logIn(user, password) {
  const basic = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)));
  await send('./', {}, { method: 'POST', body: 'SELECT 1' }, basic);
  sessionStorage.setItem(KEY, JSON.stringify({ user, basic }));
}

async function send(path, parameters, options, basic = JSON.parse(sessionStorage.getItem(KEY)).basic) {
  const response = await fetch(`${path}?${new URLSearchParams(parameters)}`, {
    ...options,
    headers: { Authorization: `Basic ${basic}`, ...options?.headers },
  });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response;
}

export const data = async (route, parameters = {}) => (await send(`ui/${route}`, parameters)).json();

export const post = (body, parameters, signal, headers) => send('./', parameters, { method: 'POST', body, signal, headers });

/** The rows of a query as objects. Values are bound to its {name:Type}, in TSV's escapes. */
export async function rows(sql, values) {
  const parameters = { default_format: 'JSON' };
  for (const [name, value] of Object.entries(values)) {
    parameters[`param_${name}`] = value.replace(/[\\\t\n]/g, (c) => ({ '\t': '\\t', '\n': '\\n' })[c] ?? '\\\\');
  }
  return (await (await post(sql, parameters)).json()).data;
}

export function trouble(message) {
  const line = document.getElementById('trouble');
  line.textContent = message;
  line.hidden = !message;
}

/** Refreshes again and again, one request at a time, while the view is open and the tab visible. */
export async function poll(millis, signal, refresh) {
  while (!signal.aborted) {
    if (document.hidden) {
      await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
      continue;
    }
    try {
      await refresh();
      if (!signal.aborted) trouble('');
    } catch (error) {
      const reason = error instanceof TypeError ? 'This server does not answer.' : error.message;
      if (!signal.aborted) trouble(`${reason} What is shown may be out of date.`);
    }
    await new Promise((resolve) => setTimeout(resolve, millis));
  }
}
