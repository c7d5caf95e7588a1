// A hold: seats reserved for this visitor until a deadline. It survives reloads and closed tabs, and all tabs share
// it. The server decides when it ends.
import {accountHeader} from './account.js';
import {del, get, needCookies, newKey, patch, post} from './api.js';
import {allEvents} from './paths.js';

const storeKey = (event) => `hold_of_${event}`;

function remember(event, id) {
  try {
    if (id) localStorage.setItem(storeKey(event), id);
    else localStorage.removeItem(storeKey(event));
  } catch { /* then a reload forgets the hold, and its deadline frees it */ }
}

function remembered(event) {
  try { return localStorage.getItem(storeKey(event)); } catch { return null; }
}

/** Calls back when another tab makes or releases a hold, with whether there is one. */
export function onOtherTab(event, changed) {
  addEventListener('storage', (e) => { if (e.key === storeKey(event) || e.key === null) changed(Boolean(e.newValue)); });
}

/** The API sends deadlines as seconds left, so the device's clock does not matter. */
function withDeadline(hold) {
  return {...hold, ends: performance.now() + 1000 * (hold.expires_in_s ?? 0)};
}

/** Holds seats. `wish` is the body for the API: items or best_available. */
export async function take(event, wish) {
  needCookies();
  const {body} = await post(`/v1/events/${event}/holds`, wish, {key: newKey(), headers: await accountHeader()});
  remember(event, body.id);
  return withDeadline(body);
}

/**
 * The hold of this browser as the server has it, or null. Throws if the server does not answer, and keeps the hold
 * then. `shown` is the id of the hold on the page, for browsers that store nothing.
 */
export async function resume(event, shown) {
  const id = remembered(event) ?? shown;
  if (!id) return null;
  try {
    const {body} = await get(`/v1/holds/${id}`);
    if (body.state !== 'sold' && (body.state !== 'held' || body.expires_in_s > 0)) return withDeadline({...body, id});
  } catch (e) {
    if (![401, 403, 404, 410].includes(e.status)) throw e;
  }
  remember(event, null);
  return null;
}

/** Extends the hold and returns it with its new deadline. */
export async function extend(hold) {
  const {body} = await patch(`/v1/holds/${hold.id}`, {extend: true});
  return withDeadline({...hold, ...body});
}

/** Releases the hold. If the server does not answer, the browser keeps it. */
export async function release(hold) {
  await del(`/v1/holds/${hold.id}`).catch((e) => { if (![404, 410].includes(e.status)) throw e; });
}

/**
 * Frees the visitor's slot in the waiting room, once, if the paid order is for the stored hold. The shop's page forgets
 * a sold hold when it loads, so an order of an earlier visit does not end the current one.
 */
export function releaseSlot(order) {
  const {event, room} = document.body.dataset;
  if (!room || order.hold !== remembered(event)) return;
  remember(event, null);
  post(allEvents ? `/release?room=${room}` : '/release').catch(() => {}); // the pass then expires by itself
}

/** Forgets a hold that has ended. */
export const forget = (event) => remember(event, null);
