// Requests to /v1/door/, and the server's clock.
import {load, save} from './saved.js';

/** A failed request. Its status is 0 if no usable response arrived. */
export class RequestError extends Error {
  /**
   * @param {number} status
   * @param {{type?: string, detail?: string, reason?: string}} problem
   */
  constructor(status, problem = {}) {
    super(problem.detail ?? `The request failed with status ${status}.`);
    this.status = status;
    this.type = problem.type?.split('/').pop();
    this.reason = problem.reason;
  }

  /** Whether the link cannot be used in this tab any more. */
  get endsSession() {
    return this.type === 'door-link-invalid' || this.type === 'door-mismatch';
  }

  /** Whether the server is reachable, but the phones that share the link have sent too many requests. */
  get rateLimited() {
    return this.status === 429;
  }

  /** Whether the server or its edge has responded, and the same request may succeed in a moment. */
  get transient() {
    return this.rateLimited || this.status >= 500;
  }
}

/**
 * Returns a caught RequestError, and rethrows any other error.
 * @param {unknown} error
 */
export function asRequestError(error) {
  if (error instanceof RequestError) return error;
  throw error;
}

const maxClockRoundTripMs = 2000;

/** @type {number | null} */
let clockOffset = load('clock');

/** Returns the time on the server's clock, because the phone's may be wrong. */
export const now = () => Date.now() + (clockOffset ?? 0);

/**
 * @param {string} serverTime
 * @param {number} sentAt
 * @param {number} receivedAt
 */
function adjustClock(serverTime, sentAt, receivedAt) {
  if (clockOffset !== null && receivedAt - sentAt > maxClockRoundTripMs) return;
  clockOffset = Math.round(Date.parse(serverTime) - (sentAt + receivedAt) / 2);
  save('clock', clockOffset);
}

/**
 * Sends a request and returns its JSON response. It throws a RequestError if that fails.
 * @param {string} method
 * @param {string} path relative to /v1/door/
 * @param {{body?: object, timeoutMs?: number, downloadMs?: number}} options downloadMs is a separate limit for the body
 * @returns {Promise<any>}
 */
export async function request(method, path, {body, timeoutMs = 8000, downloadMs} = {}) {
  const abort = new AbortController();
  let timer = setTimeout(() => abort.abort(), timeoutMs);
  const content = body instanceof Blob ? {body}
    : body && {body: JSON.stringify(body), headers: {'Content-Type': 'application/json'}};
  const sentAt = Date.now();
  try {
    const response = await fetch(path, {method, cache: 'no-store', signal: abort.signal, ...content});
    const receivedAt = Date.now();
    if (downloadMs) {
      clearTimeout(timer);
      timer = setTimeout(() => abort.abort(), downloadMs);
    }
    if (!response.ok) throw new RequestError(response.status, await response.json().catch(() => ({})));
    const result = response.status === 204 ? {} : await response.json();
    if (result.now) adjustClock(result.now, sentAt, receivedAt);
    return result;
  } catch (error) {
    throw error instanceof RequestError ? error : new RequestError(0);
  } finally {
    clearTimeout(timer);
  }
}

/** Returns a random UUID. crypto.randomUUID is missing on plain HTTP. */
export const newID = () => 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'
  .replace(/x/g, () => (crypto.getRandomValues(new Uint8Array(1))[0] & 15).toString(16));
