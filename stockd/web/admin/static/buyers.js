// The buyers of an event: totals, a paged list of their orders, and its export.
import {get, pathOf} from './api.js';
import {element, div, card, figures, hint, link, sheetButtons, table, twoLines} from './dom.js';
import {money, number, when, wordFor, zoneOf} from './format.js';
import {spoken, stateOf} from './order.js';

/**
 * @typedef {{slug: string, goods?: boolean}} Sale
 *
 * @typedef {object} ListedOrder
 * @property {string} id
 * @property {string} number
 * @property {string} created_at
 * @property {{name?: string, email?: string, unreadable?: boolean}} buyer
 * @property {string} state
 * @property {number} tickets
 * @property {number} checked_in
 * @property {number} total
 * @property {number} refunded
 * @property {string} currency
 */

/** @type {Map<string, string>} the cursor of the previous page, by cursor; the API only pages forward */
const previousCursor = new Map();

/**
 * @param {Sale} event
 * @param {ListedOrder} order
 */
function row(event, order) {
  const {name, email, unreadable} = order.buyer;
  const buyer = name || email ? twoLines(element('bdi', {}, name ?? email), name && email)
    : element('span', {className: 'hint'}, unreadable ? 'Cannot be decrypted' : 'No name or address');
  return [
    twoLines(link(spoken(order.number), `/admin/orders?order=${order.id}`), when(order.created_at, zoneOf(event))),
    buyer, stateOf(order, event.goods), order.tickets, ...event.goods ? [] : [order.checked_in],
    twoLines(money(order.total, order.currency),
      order.refunded > 0 && `${money(order.refunded, order.currency)} refunded`),
  ];
}

/**
 * Returns the links to the neighbouring pages.
 * @param {string} address the first page's
 * @param {string} cursor this page's, or empty
 * @param {string} [next] the next page's cursor
 */
function pager(address, cursor, next) {
  /** @type {(text: string, to: string) => HTMLElement} */
  const pageLink = (text, to) =>
    element('a', {className: 'button quiet', href: to ? `${address}&after=${to}` : address}, text);
  const previous = previousCursor.get(cursor);
  if (next) previousCursor.set(next, cursor);
  return (cursor || next) && element('nav', {className: 'buttons', ariaLabel: 'Pages of buyers'},
    cursor && pageLink(previous === undefined ? 'Newest orders' : 'Newer orders', previous ?? ''),
    next && pageLink('Older orders', next));
}

/** @param {{event: Sale, address: string, query: URLSearchParams}} page */
export async function buyersTab({event, address, query}) {
  const cursor = query.get('after') ?? '';
  const [page, totals] = await Promise.all([
    get(pathOf(event, '/buyers'), {starting_after: cursor}), get(pathOf(event, '/buyers/totals'))]);
  const orders = /** @type {ListedOrder[]} */ (page.orders);
  const tickets = wordFor(event, 'Tickets');
  return [
    figures([['Orders', number(totals.orders)], [tickets, number(totals.tickets)],
      ['Paid, less refunds', money(totals.amount, totals.currency)]]),
    card(['Buyers', ...orders.length ? sheetButtons(`buyers-${event.slug}`, pathOf(event, '/buyers/export')) : []],
      orders.length > 0 && hint('Newest first. To find one buyer, use ', link('the search', '/admin/orders'), '.'),
      div('buyers', table('Buyers',
        ['Order', 'Buyer', 'State', `#${tickets}`, ...event.goods ? [] : ['#Checked in'], '#Total'],
        orders.map((order) => row(event, order)), {empty: 'Nobody has bought yet.'})),
      pager(address, cursor, page.next_cursor)),
  ];
}
