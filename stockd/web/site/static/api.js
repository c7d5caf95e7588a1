// Calls of the public API: turns problem documents into errors, retries when the API asks for it, and sends
// idempotency keys.
import {make} from './dom.js';
import {t} from './text.js';

/**
 * A problem document of the API as an error. `kind` is the last part of the problem's type, for example "seat-taken".
 */
export class Problem extends Error {
  constructor(status, body = {}) {
    super(body.title || `The service answered ${status}.`);
    this.status = status;
    this.body = body;
    this.kind = (body.type || '').split('/').pop() || (status === 0 ? 'offline' : String(status));
  }
}

/** Headers of every call: the visitor's sale code. */
export const always = {};

export const sleep = (ms) => new Promise((done) => { setTimeout(done, ms); });

const offline = make('p', {className: 'notice offline', role: 'alert'}, t('site.reconnecting'));

/** Waits for a time, or until the browser is online again. */
const backOnline = (ms) => new Promise((done) => {
  addEventListener('online', done, {once: true});
  setTimeout(() => done(removeEventListener('online', done)), ms);
});

/**
 * A new idempotency key. Keep it as long as the visitor wants the same thing, so that a repeated call cannot do it
 * twice.
 */
export const newKey = () => crypto.randomUUID?.() ?? '10000000-1000-4000-8000-100000000000'.replace(/[018]/g,
  (c) => (c ^ (crypto.getRandomValues(new Uint8Array(1))[0] & (15 >> (c / 4)))).toString(16));

/**
 * Throws if the browser blocks cookies. Cookies that scripts cannot read open holds, orders and tickets. Call this
 * before taking something that could not be opened again.
 */
export function needCookies() {
  if (navigator.cookieEnabled) return;
  throw new Problem(0, {type: '/problems/no-cookies'});
}

// Tabs from before an upgrade may have tokens that scripts can read.
try {
  const old = Object.keys(sessionStorage).filter((name) => /^(token_|offered_code$)/.test(name));
  for (const name of old) sessionStorage.removeItem(name);
} catch { /* storage is forbidden: nothing is there */ }

/** Milliseconds until the server wants a retry, or null. */
function retryAfter(answer, attempt) {
  if (![409, 425, 429, 502, 503, 504].includes(answer.status)) return null;
  const exact = Number(answer.headers.get('X-Stockd-Retry-After-Ms'));
  const whole = Number(answer.headers.get('Retry-After')) * 1000;
  if (answer.status === 409 && !whole) return null; // conflicts of states are final, a key in flight is not
  if (answer.status === 429 && whole > 3000) return null;
  return (exact || whole || 200 * 2 ** attempt) * (0.75 + Math.random() * 0.5);
}

/**
 * Calls the API and returns {status, headers, body}. Retries up to five times what is safe to repeat: reads, and
 * writes with a key.
 */
export async function call(method, path, {body, key, headers, signal} = {}) {
  const write = method !== 'GET';
  const send = {
    method, signal, credentials: 'same-origin',
    headers: {
      Accept: 'application/json', ...(write && {'Idempotency-Key': key || newKey()}),
      ...(body !== undefined && {'Content-Type': 'application/json'}), ...always, ...headers,
    },
    body: body === undefined ? undefined : JSON.stringify(body),
  };
  try {
    return await read(await fetchAgain(path, send));
  } finally {
    if (write) offline.remove();
  }
}

async function fetchAgain(path, send) {
  for (let attempt = 0; ; attempt += 1) {
    let answer;
    try {
      answer = await fetch(path, send);
    } catch (e) {
      if (send.signal?.aborted) throw e;
      if (attempt >= 4) throw new Problem(0);
      if (send.method !== 'GET' && !offline.isConnected) document.body.append(offline); // somebody pressed a button
      await backOnline(300 * 2 ** attempt);
      continue;
    }
    const wait = answer.ok || attempt >= 5 ? null : retryAfter(answer, attempt);
    if (wait !== null && wait < 5000) {
      await sleep(wait);
      continue;
    }
    return answer;
  }
}

async function read(answer) {
  const text = await answer.text();
  let body;
  try { body = text ? JSON.parse(text) : {}; } catch { body = {}; }
  if (!answer.ok) throw new Problem(answer.status, body);
  return {status: answer.status, headers: answer.headers, body};
}

export const get = (path, options) => call('GET', path, options);
export const post = (path, body, options) => call('POST', path, {...options, body});
export const patch = (path, body, options) => call('PATCH', path, {...options, body});
export const del = (path, options) => call('DELETE', path, options);
