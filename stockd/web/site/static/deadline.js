// The bar with the time that is left for an unpaid order.
import {$} from './dom.js';
import {write} from './page.js';
import {t} from './text.js';
import {loadVisit, saveVisit} from './visit.js';
import {clock, money} from './words.js';

let ends = 0; // by this device's clock, which goes on while a phone sleeps
let timer;
let warnsAt = 0; // the start of an open payment's last minute, if the bar is hidden until then

function tick() {
  clearTimeout(timer);
  const left = (ends - Date.now()) / 1000;
  $('deadline').hidden = left <= 0 || Date.now() < warnsAt;
  if (left <= 0) return;
  write($('time'), t('order.reserved', {time: clock(left)}));
  write($('hurry'), left <= 60 ? t('order.hurry') : '');
  timer = setTimeout(tick, 250);
}

/**
 * Shows the deadline of an order, or hides the bar if it has none. It is that of the hold, as at the checkout. An open
 * payment has its own deadline, which would make the clock jump. If that comes first, or the hold's is unknown or has
 * passed, the bar appears only in the payment's last minute.
 */
export function showDeadline(order) {
  const unpaid = {pending_payment: order.hold_until_in_s, paying: order.paying_until_in_s};
  let next = Date.now() + 1000 * (order.offer?.until_in_s ?? unpaid[order.state] ?? 0);
  const visit = loadVisit();
  const holdEnds = visit.order === order.id ? visit.ends : 0;
  warnsAt = 0;
  if (order.state === 'paying' && !order.offer) {
    if (holdEnds > Date.now() && holdEnds <= next + 2000) next = holdEnds;
    else warnsAt = next - 60_000;
  } else if (order.state === 'pending_payment' && holdEnds) saveVisit({ends: next});
  if (Math.abs(next - ends) > 2000) ends = next; // the API counts whole seconds, and the clock must not jitter
  write($('due'), order.offer ? '' : money(order.total, order.currency));
  tick();
}
