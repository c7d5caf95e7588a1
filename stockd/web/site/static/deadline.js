// The bar with the time that is left for an unpaid order.
import {$} from './dom.js';
import {write} from './page.js';
import {t} from './text.js';
import {clock, money} from './words.js';

let ends = 0; // by this device's clock, which goes on while a phone sleeps
let timer;

function tick() {
  clearTimeout(timer);
  const left = (ends - Date.now()) / 1000;
  $('deadline').hidden = left <= 0;
  if (left <= 0) return;
  write($('time'), t('order.reserved', {time: clock(left)}));
  write($('hurry'), left <= 60 ? t('order.hurry') : '');
  timer = setTimeout(tick, 250);
}

/** Shows the deadline of an order, or hides the bar if it has none. */
export function showDeadline(order) {
  const unpaid = {pending_payment: order.hold_until_in_s, paying: order.paying_until_in_s};
  const next = Date.now() + 1000 * (order.offer?.until_in_s ?? unpaid[order.state] ?? 0);
  if (Math.abs(next - ends) > 2000) ends = next; // the API counts whole seconds, and the clock must not jitter
  write($('due'), order.offer ? '' : money(order.total, order.currency));
  tick();
}
