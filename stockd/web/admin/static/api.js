// Calls to the API with the key of the person who has signed in.

let key = null; // an API key, which is never stored, or the token of a session
// Tabs that were open before an upgrade may have one.
for (const name of ['api_key', 'finance_key']) sessionStorage.removeItem(name);

/** The person, roles and organiser of the key; null while nobody is signed in. */
export let me = null;
export const may = (...roles) => roles.some((role) => me?.roles.includes(role));

const tries = 4;
const triesAtWork = 40; // about a minute, while the server works on the first try
const undecided = new Map(); // request → its Idempotency-Key, until an answer says whether it was carried out

export async function signIn(text) {
  if (/[^!-~]/.test(text)) throw new Error('This is not an API key. Copy the whole key: it begins with trk_.');
  key = text;
  me = await get('/v1/me');
}

export function useSession(token) {
  key = token;
}

export function signOut() {
  [key, me] = [null, null];
  undecided.clear();
}

export const pause = (ms) => new Promise((done) => { setTimeout(done, ms); });

async function problemOf(answer) {
  if (!answer) return new Error('The server does not answer. Check your connection and try again.');
  const doc = await answer.json().catch(() => ({}));
  const text = doc.errors?.map((e) => e.detail).join(' ') || doc.detail || `The server answered ${answer.status}.`;
  return Object.assign(new Error(text), doc, {status: answer.status});
}

/**
 * Sends a request, and retries while the server is busy. A write whose outcome is unknown keeps its Idempotency-Key,
 * so pressing the button again does not do it twice. Throws an Error with the members of the problem document.
 */
async function send(method, path, {query = {}, body, headers = {}, cookies = key?.startsWith('trs_')} = {}) {
  const sender = key;
  const search = String(new URLSearchParams(Object.entries(query).filter(([, value]) => value)));
  const url = search ? `${path}?${search}` : path;
  const file = body instanceof File;
  const sent = {Authorization: `Bearer ${key}`, ...headers};
  // The server tells a workbook from CSV by the content.
  if (body) sent['Content-Type'] = file && !/\.json$/i.test(body.name) ? 'text/csv' : 'application/json';
  const content = !file ? JSON.stringify(body) : await body.arrayBuffer().catch(() => {
    throw new Error(`${body.name} has changed since you chose it. Choose it again.`);
  });
  const request = [method, url, file ? [body.name, body.size, body.lastModified] : content].join();
  if (method !== 'GET') {
    if (!undecided.has(request)) undecided.set(request, crypto.getRandomValues(new Uint32Array(4)).join('-'));
    sent['Idempotency-Key'] = undecided.get(request);
  }
  for (let n = 1; ; n += 1) {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), file ? 120_000 : 30_000);
    const answer = await fetch(url, {method, headers: sent, body: content, cache: 'no-store',
      credentials: cookies ? 'same-origin' : 'omit', signal: late.signal}).catch(() => null);
    clearTimeout(timer);
    const problem = !answer?.ok && await problemOf(answer);
    const open = problem && (!answer || answer.status >= 500 || problem.retry_after_ms !== undefined);
    if (!open) undecided.delete(request);
    if (!problem) return answer;
    if (problem.type?.endsWith('unauthorized') && sender === key) {
      dispatchEvent(new CustomEvent('refused', {detail: problem.message}));
    }
    const atWork = problem.type?.endsWith('key-in-flight') && n < triesAtWork;
    if (!open || (n >= tries && !atWork) || late.signal.aborted) throw problem;
    await pause(Math.min(Math.max(problem.retry_after_ms ?? 0, 200 * n), 2000));
  }
}

export async function ask(method, path, options) {
  const answer = await send(method, path, options);
  return answer.status === 204 ? null : answer.json();
}

export const get = (path, query) => ask('GET', path, {query});
export const post = (path, body, query) => ask('POST', path, {body, query});
export const blobOf = async (path, query, body) => (await send(body ? 'POST' : 'GET', path, {query, body})).blob();

export function saveAs(name, blob) {
  const href = URL.createObjectURL(blob);
  Object.assign(document.createElement('a'), {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

export const download = async (name, path, query, body) => saveAs(name, await blobOf(path, query, body));

export const pathOf = (event, more = '') => `/v1/events/${event.id}${more}`;

/** All events of the key, in order of their start. */
export async function allEvents() {
  const events = [];
  for (let after = ''; after !== undefined;) {
    const page = await get('/v1/events', {after});
    events.push(...page.events);
    after = page.next;
  }
  return events;
}

/** Calls refresh again and again while the page is in sight, until the signal. A failure keeps what is shown. */
export async function keepFresh(signal, refresh, every = 3000) {
  for (await pause(every); !signal.aborted; await pause(every)) {
    if (!document.hidden) await refresh().catch(console.warn);
  }
}
