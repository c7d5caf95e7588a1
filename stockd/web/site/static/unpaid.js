// An order that waits for its payment: says where the payment stands, and offers to pay or to release the seats.
import {cancel, pay} from './checkout.js';
import {take} from './hold.js';
import {buttons, eventOf, fail, say, wake} from './page.js';
import {allEvents, buyPath} from './paths.js';
import {sentences, t} from './text.js';

// How the buyer came back from the bank: made, cancelled, or null.
const cameBack = new URLSearchParams(location.search).get('payment');
const patience = 7000; // milliseconds until the page explains a slow bank

const paymentIn = (order, state) => order.payments?.find((p) => p.attempt === order.attempt && p.state === state);

/** There is no payment yet, or the last one failed: the seats are still held. */
export function showPending(order) {
  const held = order.hold_until_in_s > 0 && t('order.still_held');
  if (order.attempts_left === 0) {
    fail(t('order.failed'), sentences(t('order.not_charged'), t('problem.too-many-attempts'), held));
    return buttons([[t('order.book_again'), () => bookAgain(order)], ...waysOut(order)]);
  }
  const declined = paymentIn(order, 'failed');
  const lead = sentences(declined && t('order.not_charged'), held, order.attempts_left === 1 && t('order.once_more'));
  if (declined) fail(t('order.declined'), lead);
  else say(t('order.unpaid'), lead);
  const toBank = async () => location.assign((await pay(order.id)).pay_url || location.href);
  return buttons([[t(declined ? 'order.retry' : 'order.pay'), toBank], ...waysOut(order)]);
}

/**
 * The payment is open: the buyer is at the bank, came back without paying, or has paid and the bank is slow. Only
 * the last one reads that we are confirming the payment.
 */
export function showPaying(order) {
  const bank = paymentIn(order, 'created')?.pay_url;
  if (!bank || (cameBack === 'made' && performance.now() < patience)) {
    say(t('order.confirming'), t('order.safe'), {busy: true});
    return buttons([]);
  }
  const last = order.attempts_left === 0 && t('order.last_try');
  if (cameBack === 'cancelled') say(t('order.unpaid'), sentences(t('order.still_held'), last));
  else say(t('order.waiting'), sentences(t('order.waiting_lead'), last), {busy: true});
  return buttons([[t(cameBack === 'cancelled' ? 'order.pay' : 'order.to_bank'), bank], ...waysOut(order)]);
}

const waysOut = (order) => [
  [t('order.other_seats'), async () => { if (await release(order)) location.assign(buyPath()); }],
  [t('order.release'), () => release(order)],
];

/** Cancels the order; returns whether its seats are free. If it was paid meanwhile, the page shows the tickets. */
async function release(order) {
  const {state} = await cancel(order.id);
  wake();
  return ['cancelled', 'expired'].includes(state);
}

/** Holds the same seats for a new order, as far as they are free. */
async function bookAgain(order) {
  // Until the order's event has loaded, the page may still have the shop's home event.
  if (allEvents && !(await eventOf(order.event)).id) return;
  if (!await release(order)) return;
  const items = order.lines.map(({seat, area, type}) => (seat ? {seat, type} : {area, type}));
  await take(document.body.dataset.event, {items, on_conflict: 'fail'}).catch(() => {}); // the shop shows what is free
  location.assign(buyPath());
}
