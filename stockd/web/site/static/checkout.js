// From a hold to a payment: the order fixes the prices, the payment fixes the seats, then the provider's page takes
// over.
import {get, newKey, post, Problem} from './api.js';
import {$} from './dom.js';
import {orderPath} from './paths.js';
import {refreshSeller, showSeller} from './seller.js';
import {language} from './text.js';

const orderKeys = new Map(); // hold → idempotency key of its order, for repeated clicks

/** Opens the order of a hold. Repeated calls return the same order. */
export async function openOrder(hold, buyer) {
  if (!orderKeys.has(hold.id)) orderKeys.set(hold.id, newKey());
  const box = $('consent').querySelector('input');
  if (box.disabled) {
    if (!await refreshSeller()) throw new Problem(503);
    if (!box.disabled) throw new Problem(409, {type: '/problems/consent-required'});
  }
  const consent = box.checked ? {version: Number(box.value)} : undefined;
  try {
    const {body} = await post(`/v1/holds/${hold.id}/order`, {buyer: {...buyer, language}, consent},
      {key: orderKeys.get(hold.id)});
    return body;
  } catch (e) {
    // The same key with other buyer details needs a new one.
    if (e.kind === 'key-reused') orderKeys.delete(hold.id);
    if (e.kind === 'consent-required') {
      box.checked = false;
      // If the new terms do not load, the next attempt is rejected too, and loads them again.
      await showSeller(e.body.version).catch(() => {});
    }
    throw e;
  }
}

/**
 * Starts a payment, or another attempt. The return address says how it ended: `payment` is `made`, or `cancelled` from
 * the API.
 */
export async function pay(orderId) {
  const wish = {provider: document.body.dataset.provider, return_url: `${orderPath(orderId)}&payment=made`};
  const {body} = await post(`/v1/orders/${orderId}/payments`, wish, {key: newKey()});
  return body;
}

export const orderOf = async (id) => (await get(`/v1/orders/${id}`)).body;

/** Cancels an unpaid order and a payment under way. Returns the order; it stays if it was paid meanwhile. */
export const cancel = async (id) => (await post(`/v1/orders/${id}/cancel`, {stop_payment: true}, {key: newKey()})).body;
