// Support finds orders. What they type stays out of the address, and so out of the browser's history.
import {allEvents, me, post} from './api.js';
import {element, fill, div, hint, link, table, twoLines} from './dom.js';
import {form, field, choice} from './form.js';
import {count, money, when, zoneOf} from './format.js';
import {orderPage, spoken, stateOf} from './order.js';

const placesMax = 4;
const lastSearch = new WeakMap(); // by sign-in: the next person does not see it

function row(o, events) {
  const others = o.places.length - placesMax;
  const event = events.find((e) => e.id === o.event) ?? {};
  return [
    [twoLines(link(spoken(o.number), `/admin/orders?order=${o.id}`), when(o.created_at)),
      o.reference && element('small', {}, element('bdi', {}, o.reference))],
    twoLines(element('bdi', {}, o.buyer.name ?? '–'), o.buyer.email),
    twoLines(o.event_name, !event.goods && when(o.starts_at, zoneOf(event))),
    twoLines(o.places.slice(0, placesMax).join(', '), others > 0 && `and ${others} more`),
    stateOf(o, event.goods), money(o.total, o.currency),
  ];
}

function summary({orders, more}) {
  if (more) return `More than ${orders.length} orders match. Add a first name, or choose an event.`;
  if (!orders.length) {
    return 'No order found. Try the surname alone or the order number. For a seat of a past event, choose the event.';
  }
  return `${count(orders.length, 'order')} found by ${[...new Set(orders.map((o) => o.found_by))].join(' or ')}.`;
}

export async function ordersPage(page) {
  if (page.query.has('order')) return orderPage(page);
  const events = await allEvents();
  const last = lastSearch.get(me);
  const status = Object.assign(hint(), {id: 'found', role: 'status'});
  const list = div('');
  const action = async (wanted) => {
    const person = me;
    [status, list].forEach((e) => fill(e));
    const found = await post('/v1/order-searches', wanted);
    lastSearch.set(person, wanted);
    fill(status, summary(found));
    fill(list, found.orders.length > 0 && table('Orders', ['Order', 'Buyer', 'Event', 'Places', 'State', '#Total'],
      found.orders.map((o) => row(o, events))));
  };
  const search = form({id: 'search', submit: 'Find', action},
    field('Find an order', 'text', {type: 'search', required: true, maxLength: 300, spellcheck: false,
      value: last?.text,
      help: 'E-mail address, name, order number, reference, payment, or a seat such as 105 row 4 seat 1'}),
    choice('Event', 'event', [['', 'All events'],
      ...events.map((e) => [e.slug, e.goods ? e.name : `${e.name} · ${when(e.starts_at, zoneOf(e))}`])],
    {value: last?.event}));
  page.put(div('heading', element('h1', {}, 'Orders')),
    div('stack', element('search', {className: 'card'}, search), status, list));
  search.elements.text.focus();
  search.elements.text.select();
  return last && search.requestSubmit();
}
