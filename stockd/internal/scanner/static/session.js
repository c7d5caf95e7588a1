// The door link: its secret is exchanged for a cookie, and its session is saved for reloads without a network.
import {asRequestError, request} from './api.js';
import {hex, sha256} from './code.js';
import {load, save} from './saved.js';
import {deleteTicketList} from './tickets.js';

/** @import {Session} from './types.js' */

const savedSessionWaitMs = 2000;

/** Deletes the session and the event's data from the phone. The journal stays, because it may have unsynced scans. */
export async function forgetSession() {
  save('session', null);
  save('activity', null);
  await deleteTicketList();
}

/**
 * Returns the session of the link in the address, or else the cookie's. Without one, it throws a RequestError.
 * @returns {Promise<Session>}
 */
export async function openSession() {
  const secret = location.hash.slice(1);
  const fingerprint = secret && isSecureContext ? hex(await sha256(secret)) : undefined;
  /** @type {Session | null} */
  let saved = load('session');
  if (secret && (!fingerprint || fingerprint !== saved?.fingerprint)) saved = null;
  const timeoutMs = saved ? savedSessionWaitMs : undefined;
  /** @type {Session} */
  let session;
  try {
    session = await (secret ? request('POST', 'session', {body: {secret}, timeoutMs})
      : request('GET', 'session', {timeoutMs}));
    session.fingerprint = session.link === saved?.link ? saved.fingerprint : fingerprint;
  } catch (error) {
    if (!saved) throw error;
    if (asRequestError(error).endsSession) {
      await forgetSession();
      throw error;
    }
    session = saved;
  }
  save('session', session);
  history.replaceState(null, '', location.pathname); // keeps the secret off the screen
  return session;
}

/**
 * Makes this tab the only scanner in the browser, because all tabs share the cookie and the journal.
 * @param {() => void} replaced is called when another tab takes over
 * @returns {Promise<void>}
 */
export const claimBrowser = (replaced) => new Promise((resolve) => {
  if (!navigator.locks) resolve();
  navigator.locks?.request('ticketrush-door', {steal: true}, () => new Promise(() => resolve()))
    .catch((error) => (error.name === 'AbortError' ? replaced() : resolve()));
});
