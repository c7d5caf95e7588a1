// Refunds some or all tickets of an order, on its page and at the counter.
import {get, post, may} from './api.js';
import {element, fill, div, hint, say, twoLines, warnings} from './dom.js';
import {check, group, dialog, reasonField, wrong} from './form.js';
import {cost, count, money, placeOf, wordFor} from './format.js';

/**
 * @typedef {object} Line
 * @property {string} [seat]
 * @property {string} [area]
 * @property {number} [unit]
 * @property {string} [sku]
 * @property {string} type
 * @property {{face: number, fee: number, tax: number}} price
 * @property {string} [state] set if it was refunded or charged back
 * @property {boolean} checked_in
 * @property {boolean} transferred
 *
 * @typedef {object} Order
 * @property {string} id
 * @property {string} number
 * @property {string} state
 * @property {string} currency
 * @property {Line[]} lines
 * @property {{provider?: string, reference?: string}[]} payments
 */

/**
 * Reads an order, and adds to each line whether its ticket is checked in or transferred.
 * @param {string} id
 * @returns {Promise<Order>}
 */
export async function readOrder(id) {
  const [order, states] = await Promise.all([get(`/v1/orders/${id}`), get(`/v1/orders/${id}/ticket-states`)]);
  return {...order, lines: /** @type {Line[]} */ (order.lines).map((line, i) => ({...line, ...states.lines[i]}))};
}

/** @param {Order} order */
const paidAtCounter = (order) => order.payments.some((p) => p.provider === 'desk');

/** @param {Order} order */
const paidExternally = (order) => order.payments.some((p) => p.reference);

/** The number that is printed on a general admission ticket. */
const unitOf = (/** @type {Line} */ line) => (line.unit && !line.sku ? `, no. ${line.unit}` : '');

/** @param {Line[]} lines */
const totalOf = (lines) => lines.reduce((total, line) => total + cost(line.price), 0);

/**
 * Explains why this person cannot refund an order that was paid.
 * @param {Order} order
 * @returns {string} empty if there is no obstacle, or nothing to refund
 */
export function refundObstacle(order) {
  if (order.state === 'disputed') {
    return 'The buyer has disputed the payment with their bank. A refund is not possible until the dispute is decided.';
  }
  return hasRefundableLines(order) && paidAtCounter(order) && !may('box_office')
    ? 'This order was paid at the counter, so only the box office can refund it.' : '';
}

/** @param {Order} order */
export const hasRefundableLines = (order) =>
  ['paid', 'issued', 'refunding'].includes(order.state) && order.lines.some((line) => !line.state);

/**
 * Says how the money gets back to the buyer.
 * @param {Order} order
 * @param {number} minor the amount
 * @param {string} method how an order was paid at the counter, if that is known
 */
function repayment(order, minor, method) {
  const amount = money(minor, order.currency);
  if (!minor) return 'There is nothing to pay back.';
  if (paidAtCounter(order)) return `Pay back ${amount} ${method ? `(${method})` : 'at the counter'}.`;
  return paidExternally(order) ? `The shop that took the payment has to pay back ${amount}.`
    : `${amount} goes back to the buyer's payment method.`;
}

/**
 * Returns the fields of the refund dialog, and a function that returns the selected lines.
 * @param {Order} order
 * @param {{goods: boolean}} kind
 * @param {string} method
 */
function selection(order, kind, method) {
  const lines = order.lines.filter((line) => !line.state);
  /** @type {(text: unknown, name: string, checked: boolean) => [HTMLElement, HTMLInputElement]} */
  const checkbox = (text, name, checked) => {
    const label = check(text, name, {checked});
    return [label, label.querySelector('input')];
  };
  const rows = lines.map((line) => checkbox(twoLines(`${placeOf(line)}${unitOf(line)}, ${line.type}: ${
    money(cost(line.price), order.currency)}`,
  [line.checked_in && 'Checked in', line.transferred && 'Transferred'].filter(Boolean).join(' · ')),
  'line', lines.length === 1));
  const [allLabel, all] = checkbox(wordFor(kind, 'All tickets'), 'all', false);
  const [restockLabel, restock] = checkbox(wordFor(kind, 'Put the tickets back on sale'), 'restock', true);
  const summary = element('div', {id: 'refund-summary', role: 'status'});
  const selected = () => lines.filter((_, i) => rows[i][1].checked);
  let restockChosen = false;
  const update = () => {
    const chosen = selected();
    const entered = chosen.some((line) => line.checked_in);
    all.checked = chosen.length === lines.length;
    all.indeterminate = chosen.length > 0 && !all.checked;
    if (!restockChosen) restock.checked = !entered; // the seat may still be occupied
    fill(summary, warnings([
      entered && 'A selected ticket is checked in, so its seat may be occupied.',
      chosen.some((line) => line.transferred)
        && 'A selected ticket was transferred. Its new holder loses it, and the money goes to the buyer.',
    ].filter(Boolean)), div('big', money(totalOf(chosen), order.currency)), hint(chosen.length
      ? `For ${count(chosen.length, wordFor(kind, 'ticket'))}. ${repayment(order, totalOf(chosen), method)} `
        + 'This cannot be undone.' : 'Nothing is selected yet.'));
  };
  for (const [, box] of rows) box.onchange = update;
  all.onchange = () => {
    for (const [, box] of rows) box.checked = all.checked;
    update();
  };
  restock.onchange = () => { restockChosen = true; };
  update();
  return {selected, fields: [
    group(wordFor(kind, 'Tickets to refund'), lines.length > 1 && allLabel,
      div('refund-lines', rows.map(([label]) => label))),
    reasonField({help: 'Optional. The buyer gets no mail, but can read it through the API.'}), restockLabel, summary]};
}

/**
 * Lets staff select tickets of an order and refund them.
 * @param {string} id
 * @param {string} [method] how the order was paid at the counter
 * @returns {Promise<boolean>} whether a refund was made
 */
export async function refundOrder(id, method = '') {
  const order = await readOrder(id);
  const kind = {goods: Boolean(order.lines[0]?.sku)};
  if (!hasRefundableLines(order)) throw new Error(refundObstacle(order) || 'This order has nothing left to refund.');
  const {selected, fields} = selection(order, kind, method);
  /** @param {{reason: string, restock?: string}} values */
  const action = async ({reason, restock}) => {
    const lines = selected();
    if (!lines.length) throw wrong('', wordFor(kind, 'Select the tickets to refund.'));
    // The request always names its lines, so a second one is rejected instead of refunding others.
    await post(`/v1/orders/${id}/refunds`,
      {reason, restock: restock ? undefined : false, items: lines.map(({seat, area, unit}) => ({seat, area, unit}))});
    say(`Refunded ${count(lines.length, wordFor(kind, 'ticket'))}. ${repayment(order, totalOf(lines), method)}`);
  };
  return dialog({title: `Refund order ${order.number}?`, submit: 'Refund', action}, fields);
}
