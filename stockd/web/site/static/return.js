// Returning a ticket for a refund, as long as the event allows it.
import {newKey, post} from './api.js';
import {make} from './dom.js';
import {button, statusLine} from './page.js';
import {t} from './text.js';
import {day, money, priceOf} from './words.js';

/**
 * Asks for confirmation, then returns the ticket. Nothing for tickets that cannot be returned, or not from this
 * browser.
 */
export function returnForm(ticket, {event, order, changed}) {
  const line = order?.lines.find((l) => (l.seat ?? `${l.area} ${l.unit}`) === ticket.seat);
  const inTime = Date.parse(order?.refunds_until) > Date.now();
  if (ticket.state !== 'valid' || !line || line.state || !inTime) return null;
  const amount = money(priceOf(line.price), order.currency);
  const [key, says] = [newKey(), statusLine()];
  const refund = async () => {
    const item = line.seat ? {seat: line.seat} : {area: line.area, unit: line.unit};
    await post(`/v1/orders/${order.id}/refunds`, {items: [item]}, {key});
    changed();
  };
  return make('details', 'return', make('summary', '', t('return.title')),
    make('p', 'hint', t('return.how', {date: day(order.refunds_until, event), amount})),
    button(t('return.confirm', {amount}), refund, 'quiet', says), says);
}
