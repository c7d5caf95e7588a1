// Returning a ticket for a refund, as long as the event allows it.
import {call, newKey} from './api.js';
import {day, explain, money, priceOf} from './words.js';

const make = (tag, className, textContent = '') => Object.assign(document.createElement(tag), {className, textContent});

/**
 * Asks for confirmation, then returns the ticket. Nothing for tickets that cannot be returned, or not from this
 * browser.
 */
export function returnForm(ticket, {event, order, changed}) {
  const line = order?.lines.find((l) => (l.seat ?? `${l.area} ${l.unit}`) === ticket.seat);
  if (ticket.state !== 'valid' || !line || line.state || !order.refunds_until || Date.parse(order.refunds_until) <= Date.now()) return null;
  const amount = money(priceOf(line.price), order.currency);
  const key = newKey();
  const says = make('p', 'hint');
  says.setAttribute('role', 'status');
  const yes = Object.assign(make('button', 'button quiet', `Return this ticket for ${amount}`), {type: 'button'});
  yes.addEventListener('click', async () => {
    yes.disabled = true;
    try {
      await call('POST', `/v1/orders/${order.id}/refunds`, {body: {items: [line.seat ? {seat: line.seat} : {area: line.area, unit: line.unit}]}, key});
      changed();
    } catch (problem) {
      says.textContent = explain(problem);
      yes.disabled = false;
    }
  });
  const box = make('details', 'return');
  box.append(make('summary', '', 'Return for a refund'),
    make('p', 'hint', `You can do this until ${day(order.refunds_until, event)}. The ticket stops working at once, and ${amount} goes back to the way you paid.`), yes, says);
  return box;
}
