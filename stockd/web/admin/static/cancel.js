// Cancelling an event, and the progress of its refunds.
import {get, post, keepFresh, pathOf} from './api.js';
import {element, card, hint, redraw, warnings} from './dom.js';
import {check, dialog, reasonField} from './form.js';
import {count, money, number} from './format.js';

/** @typedef {{name: string, goods?: boolean}} Sale */

/**
 * Shows what a cancellation would refund, and cancels the event if the organiser confirms.
 * @param {Sale} event
 * @returns {Promise<boolean>} whether it was cancelled
 */
export async function confirmCancellation(event) {
  const {orders, amount, currency} = await get(pathOf(event, '/buyers/totals'));
  /** @param {{reason: string}} values */
  const action = ({reason}) => post(pathOf(event, '/cancellation'), {reason});
  return dialog({title: `Cancel ${event.name}?`, submit: 'Cancel and refund', cancel: 'Keep the event', action},
    element('p', {}, element('b', {}, orders ? `This refunds ${count(orders, 'order')}, ${money(amount, currency)}. `
      : 'There are no paid orders to refund. '),
    orders > 0 && (event.goods ? 'That includes orders that you have shipped.' : 'All tickets become void.')),
    reasonField({required: true, help: 'Buyers read it in the cancellation mail.'}),
    check('I know that this is final', 'sure', {required: true}));
}

/**
 * Describes the progress of a cancellation.
 * @param {Record<string, any>} progress the response of GET …/cancellation
 * @param {Record<string, number>} totals the response of GET …/buyers/totals
 */
function describeProgress(progress, totals) {
  const {finished_at: finished, failed = 0, box_office: atCounter = 0, amount_box_office: counterAmount = 0} = progress;
  /** @param {number} minor */
  const amount = (minor) => money(minor, progress.currency);
  const orders = totals.orders + totals.cancelled_orders;
  const sent = progress.sent - atCounter;
  return [
    element('p', {}, element('b', {}, !orders ? 'There are no paid orders to refund.'
      : `${finished ? 'Refunded' : 'Refunding'} ${count(orders, 'order')}, ${
        amount(totals.amount + totals.cancelled_amount)}`)),
    hint(!finished && sent > 0 && `Sent so far: ${number(sent)}, ${amount(progress.amount_sent - counterAmount)}. `,
      progress.external > 0 && `The shop must pay back ${amount(progress.amount_external)}. `,
      counterAmount > 0 && `The box office must pay back ${amount(counterAmount)}.`),
    failed > 0 && warnings([`The payment provider could not send ${count(failed, 'refund')}. Tell your operator.`]),
  ];
}

/**
 * Returns the card of a cancelled event. It refreshes itself until all refunds are sent.
 * @param {{event: Sale, signal: AbortSignal}} page
 */
export async function cancellationCard({event, signal}) {
  const status = element('div', {id: 'refunding', role: 'status'});
  const finished = new AbortController();
  const refresh = async () => {
    const progress = await get(pathOf(event, '/cancellation'));
    const totals = await get(pathOf(event, '/buyers/totals'));
    redraw(status, [progress, totals], () => describeProgress(progress, totals));
    if (progress.finished_at) finished.abort();
    return progress;
  };
  const {reason} = await refresh();
  keepFresh(AbortSignal.any([signal, finished.signal]), refresh);
  return card('This event is cancelled', element('p', {}, reason), status);
}
