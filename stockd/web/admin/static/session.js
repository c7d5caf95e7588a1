// Keeps staff signed in across reloads and tabs. A session needs an HttpOnly cookie and a token, and only this origin
// can read the token. The API key itself is never stored.
import {ask, me, signIn, signOut, useSession} from './api.js';

const storageKey = 'staff_session';

/** @type {string | null} the token that this tab uses */
let token = null;

/** @returns {string | null} the token that the tabs of this origin share */
function storedToken() {
  try {
    return localStorage.getItem(storageKey);
  } catch {
    return null; // the browser blocks storage
  }
}

/** @returns {boolean} whether the shop has this origin, so that its scripts could use a stored token */
function sharesShopOrigin() {
  const shop = /** @type {{shop_url?: string} | null} */ (me)?.shop_url;
  return Boolean(shop && new URL(shop).origin === location.origin);
}

/**
 * Signs in with an API key, and exchanges it for a session. Without a session, this tab keeps the key in memory.
 * @param {string} key
 * @returns {Promise<boolean>} whether the sign-in survives a reload
 */
export async function startSession(key) {
  await signIn(key);
  if (sharesShopOrigin()) return false;
  try {
    const session = await ask('POST', '/v1/session', {cookies: true});
    const probe = await fetch('/v1/me', {headers: {Authorization: `Bearer ${session.token}`}, cache: 'no-store'});
    if (!probe.ok) return false; // the browser blocks cookies
    localStorage.setItem(storageKey, session.token);
    useSession(token = session.token);
    return true;
  } catch {
    return false;
  }
}

/** Signs in with the stored session, if there is one. */
export async function resumeSession() {
  token = storedToken();
  if (token) await signIn(token);
}

/** Forgets this tab's session, also in the other tabs that use it. */
export function forgetSession() {
  if (token && storedToken() === token) localStorage.removeItem(storageKey);
  token = null;
  signOut();
}

/** Ends the session on the server. If that fails, the cookie is still useless without the forgotten token. */
export function endSession() {
  if (token) {
    fetch('/v1/session', {method: 'DELETE', headers: {Authorization: `Bearer ${token}`}, keepalive: true})
      .catch(console.warn);
  }
  forgetSession();
}

/**
 * Calls a listener when another tab has signed in or out.
 * @param {() => void} listener
 */
export function onSessionChange(listener) {
  const check = () => { if (storedToken() !== token) listener(); };
  addEventListener('storage', check);
  addEventListener('pageshow', (event) => { if (event.persisted) check(); });
}
