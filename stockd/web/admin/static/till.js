// The till report of a day, and its sales with their tickets, receipts and refunds.
import {get, download} from './api.js';
import {element, fill, button, card, rowButton, say, sheetButtons, table, twoLines} from './dom.js';
import {field} from './form.js';
import {money} from './format.js';
import {refundOrder} from './refund.js';

export const methods = {cash: 'Cash', card: 'Card', invoice: 'Invoice', free: 'Free'};
const holdings = {cash: 'Cash on hand', card: 'Card payments', invoice: 'Open invoices'};
const most = 20; // sales that are listed

export const papers = (id, number, goods) => (goods ? ['Receipt'] : ['Tickets', 'Receipt']).map((text) =>
  rowButton(text, number,
    () => download(`${text.toLowerCase()}-${number}.pdf`, `/v1/orders/${id}/${text.toLowerCase()}.pdf`)));

/** The cards of the till, and refresh to read them again. */
export async function till(events) {
  const goods = new Set(events.filter((e) => e.goods).map((e) => e.slug));
  const [report, sales] = ['till', 'sales'].map((id) => element('div', {id, className: 'stack'}));
  const sheets = element('span', {className: 'buttons'});
  let [day, wanted, rows] = ['', '', []];
  const drawSales = () => fill(sales, table('Sales', ['Order', 'Time', 'Paid by', '#Tickets', '#Amount', ''],
    rows.filter((r) => `${r.number} ${r.reference ?? ''}`.toLowerCase().includes(wanted)).slice(0, most).map((r) => [
      twoLines(r.number, r.event), twoLines(new Date(r.at).toLocaleTimeString([], {timeStyle: 'short'}), r.person),
      twoLines(methods[r.method], r.reference), r.tickets - r.returned, money(r.net, r.currency),
      r.tickets > 0 && [papers(r.order, r.number, goods.has(r.event)),
        rowButton('Refund', r.number, async () => await refundOrder(r.order, r.method) && refresh())],
    ]), {empty: 'No sales.'}));
  const refresh = async () => {
    const asked = day;
    const [sums, orders] = await Promise.all(['person', 'order'].map((by) => get('/v1/till', {day, by})));
    if (asked !== day) return;
    if (!day) dayField.querySelector('input').value = sums.day;
    rows = orders.rows.toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at));
    fill(sheets, sheetButtons(`till-${sums.day}`, '/v1/till', {day: sums.day}));
    fill(report, table('Till', ['Person', 'Paid by', '#Tickets', '#Returned', '#Taken', '#Paid back', '#Balance'],
      sums.rows.map((r) => [r.person || 'Cancelled events', methods[r.method], r.tickets, r.returned,
        ...[r.taken, r.refunded, r.net].map((n) => money(n, r.currency))]), {empty: 'No sales on this day.'}),
    sums.rows.length > 0 && element('p', {className: sums.reconciled ? 'good' : 'error'}, sums.reconciled
      ? `The till of ${sums.day} agrees with the ledger.`
      : 'The ledger has not posted all of this yet. Refresh in a moment; tell your operator if this stays.'),
    sums.bank?.balances.length > 0 && table('Not yet at the bank',
      ['Takings', '#Start of day', '#Sales less refunds', '#Banked', '#End of day'], sums.bank.balances.map((b) =>
        [holdings[b.method], ...[b.opening, b.net, b.banked, b.closing].map((n) => money(n, b.currency))])));
    drawSales();
  };
  const dayField = field('Day', 'day', {type: 'date', onchange: (e) => {
    day = e.target.value;
    if (day) refresh().then(() => say(''), (problem) => say(problem.message, true));
  }});
  await refresh();
  const find = field('Order number', 'number',
    {type: 'search', oninput: (e) => { wanted = e.target.value.trim().toLowerCase(); drawSales(); }});
  return {refresh, cards: [
    card(['Till', dayField, button('Refresh', refresh, {className: 'quiet small'}), sheets], report),
    card(['Latest sales of that day', find], sales)]};
}
