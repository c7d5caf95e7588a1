// What an event has sold, as chart, table and spreadsheet.
import {get, pathOf} from './api.js';
import {element, div, button, card, figures, link, sheetButtons, table} from './dom.js';
import {money, number, sum, when, wordFor, zoneOf} from './format.js';

const ticketKinds = {
  category: 'Category', type: 'Ticket type', allocation: 'Allocation', section: 'Section', hour: 'Hour',
};
const goodsKinds = {category: 'Item', allocation: 'Allocation', hour: 'Hour'};
const hour = 3_600_000;

function bar(share) {
  const e = element('i');
  e.style.setProperty('--share', share);
  return e;
}

function bars(title, rows, field, text) {
  const most = Math.max(1, ...rows.map((r) => r[field]));
  return element('figure', {className: field}, element('figcaption', {}, title), div('bars', rows.map((r) =>
    [element('span', {}, r.label), div('track', bar(r[field] / most)), element('b', {}, text(r[field]))])));
}

/** Columns over time, also for hours without sales. In a long sale a column stands for several hours. */
function columns(title, rows, field, text, zone) {
  const first = Date.parse(rows[0].key);
  const hours = Math.max(12, Math.ceil((Date.parse(rows.at(-1).key) - first) / hour) + 1);
  const each = Math.ceil(hours / 72);
  const values = Array(Math.ceil(hours / each)).fill(0);
  for (const r of rows) values[Math.floor((Date.parse(r.key) - first) / hour / each)] += r[field];
  const most = Math.max(...values);
  const at = (i) => when(first + i * each * hour, zone);
  const peak = `At most ${text(most)} in ${each > 1 ? `${each} hours` : 'an hour'}`;
  return element('figure', {className: field}, element('figcaption', {}, title), div('legend', peak),
    element('div', {className: 'columns', role: 'img', ariaLabel: `${peak}, from ${at(values.indexOf(most))}`},
      values.map((n, i) => Object.assign(bar(n / (most || 1)), {title: `${at(i)}: ${text(n)}`}))),
    div('axis when', element('span', {}, at(0)), element('span', {}, at(values.length))));
}

export async function reportsTab({event, query, address, again}) {
  const kinds = event.goods ? goodsKinds : ticketKinds;
  const by = Object.hasOwn(kinds, query.get('by')) ? query.get('by') : 'category';
  const path = pathOf(event, '/report');
  const [report, {rows: all}] = await Promise.all([get(path, {by}), get(path)]);
  const zone = zoneOf(event);
  const amount = (n) => money(n, event.currency);
  const rows = report.rows.map((r) => ({...r, label: by === 'hour' ? when(r.key, zone) : r.key}));
  const chart = by === 'hour' ? columns : bars;
  const counts = Object.entries({
    ...(['allocation', 'section'].includes(by) && {seats: event.goods ? '#Units' : '#Places'}),
    ...(by !== 'hour' && {held: '#In baskets', paying: '#Being paid'}), sold: '#Sold',
    ...(sum(rows, 'complimentary') > 0 && {complimentary: '#Complimentary'}),
  });
  const amounts = Object.entries({...(sum(rows, 'discount') > 0 && {discount: '#Discounts'}), amount: '#Takings'});
  const line = (label, list) =>
    [label, ...counts.map(([field]) => sum(list, field)), ...amounts.map(([field]) => amount(sum(list, field)))];
  const [sold, takings, places] = ['sold', 'amount', 'seats'].map((field) => sum(all, field));
  const prices = all.find((r) => r.key === 'sold') ?? {};
  return [
    figures([['Sold', number(sold), `of ${number(places)}`], ['Takings', amount(takings), 'with fees and tax'],
      [wordFor(event, 'Average ticket'), prices.paid ? amount(prices.average) : '–',
        `of ${number(prices.paid ?? 0)} paid`],
      ['Full', `${number((100 * sold) / (places || 1), 1)} %`],
      prices.complimentary && ['Complimentary', number(prices.complimentary),
        prices.complimentary_value ? `worth ${amount(prices.complimentary_value)}` : ''],
      prices.discount && ['Discounts', amount(prices.discount), `on ${number(prices.discounted)} sold`],
    ].filter(Boolean)),
    element('nav', {className: 'chips', ariaLabel: 'Report by'},
      Object.entries(kinds).map(([kind, text]) => link(text, `${address}&by=${kind}`, kind === by))),
    sum(rows, 'sold') > 0 && div('charts', chart(wordFor(event, 'Tickets sold'), rows, 'sold', number, zone),
      chart('Takings', rows, 'amount', amount, zone)),
    card([`By ${kinds[by].toLowerCase()}`, button('Refresh', again, {className: 'quiet small'}),
      sheetButtons(`${event.slug}-by-${by}`, path, {by})],
    table('Report', [kinds[by], ...[...counts, ...amounts].map(([, title]) => title)],
      rows.map((r) => line(r.label, [r])), {empty: 'Nothing is sold yet.', total: line('Total', rows)})),
  ];
}
