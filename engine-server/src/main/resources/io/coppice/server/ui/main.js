// The login, the theme, and which view the address names.

import { clusterView } from './cluster.js';
import * as server from './server.js';
import { sqlView } from './sql.js';
import { tablesView } from './tables.js';

const VIEWS = new Map([['cluster', clusterView], ['tables', tablesView], ['sql', sqlView]]);
const THEME = 'coppice.theme';
const form = document.getElementById('login');
const logout = document.getElementById('logout');
const main = document.querySelector('main');
const dark = matchMedia('(prefers-color-scheme: dark)');
let open = { name: '', end: new AbortController() };

function route() {
  const user = server.user();
  const asked = location.hash.slice(1).split('/')[0];
  const name = user === undefined ? 'login' : VIEWS.has(asked) ? asked : 'cluster';
  if (name === open.name) return;
  open.end.abort();
  open = { name, end: new AbortController() };
  server.trouble('');
  form.hidden = name !== 'login';
  logout.hidden = document.querySelector('nav').hidden = name === 'login';
  logout.textContent = `Log out ${user}`;
  for (const link of document.querySelectorAll('nav a')) {
    link.ariaCurrent = link.hash === `#${name}` ? 'page' : null;
  }
  main.replaceChildren();
  if (name === 'login') form.elements.user.focus();
  else VIEWS.get(name)(main, open.end.signal);
}

function applyTheme() {
  document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? (dark.matches ? 'dark' : 'light');
}

form.addEventListener('submit', async (event) => {
  event.preventDefault();
  try {
    await server.logIn(form.elements.user.value, form.elements.password.value);
    form.elements.password.value = '';
    route();
  } catch (error) {
    server.trouble(error.message);
  }
});
logout.addEventListener('click', () => {
  open.end.abort();
  server.forget();
  location.reload();
});
document.getElementById('theme').addEventListener('click', () => {
  localStorage.setItem(THEME, document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark');
  applyTheme();
});
dark.addEventListener('change', applyTheme);
addEventListener('hashchange', route);
applyTheme();
route();
