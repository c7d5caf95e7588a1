// The page with a visitor's tickets: an order, a ticket that was given to them, or a list of all.
import {get} from './api.js';
import {voidIfCancelled, watchCancellation} from './cancellation.js';
import {$, make} from './dom.js';
import {focusOn, showTickets} from './list.js';
import {offerMail} from './lost.js';
import {offerPatience, OrderPage, states} from './order.js';
import {buttons, eventOf, fail, nap, readAgain, say, toEvent, wake} from './page.js';
import {dotted, itemText} from './place.js';
import {isolated, sentences, t} from './text.js';
import {download} from './ticket.js';
import {explain, money} from './words.js';

const query = new URLSearchParams(location.search);

/** The heading of a ticket from a friend, and the text below it. */
function wordsOf(ticket) {
  if (ticket.state === 'valid') return [t('ticket.yours'), t('ticket.yours_lead')];
  if (ticket.void_reason === 'transferred') return [t('ticket.sent'), t('ticket.sent_lead')];
  return [t('ticket.void'), t('ticket.void_lead')];
}

/** A ticket that was given to this browser. Its owner can give it away and name it like a bought one. */
async function follow(id) {
  const read = async () => (await get(`/v1/tickets/${encodeURIComponent(id)}`)).body;
  let ticket = await read();
  const [event, rules] = await Promise.all([eventOf(ticket.event), get(`/v1/events/${ticket.event}/ticket-rules`)]);
  watchCancellation(ticket.event, (at) => {
    event.cancelled_at = at;
    wake();
  });
  let acted = false;
  const changed = (_, instead) => {
    acted = true;
    if (instead && instead.id !== id) {
      id = instead.id;
      history.replaceState(null, '', `/tickets?ticket=${id}`);
    }
    wake();
  };
  const save = (type) => () => download(`/v1/tickets/${id}.${type}`, `ticket-${id.slice(-12)}.${type}`)();
  const ways = [[t('ticket.save'), save('pdf')], [t('ticket.calendar'), save('ics')]];
  for (;;) {
    ticket = voidIfCancelled(ticket, event);
    await showTickets([ticket], {event, rules: rules.body, changed});
    say(...event.cancelled_at ? [t('sale.cancelled_title'), t('sale.refund_all')] : wordsOf(ticket));
    if (acted) focusOn(ticket.id);
    acted = false;
    if (ticket.state === 'valid') buttons(ways, [[t('ticket.print'), () => print()]]);
    else buttons([!event.cancelled_at && toEvent]);
    await nap(ticket.offer ? offerPatience : Infinity);
    ticket = await readAgain(read);
  }
}

function entry(href, {event_name: name}, what, state) {
  return make('li', 'known', make('a', {href}, dotted(name && isolated(name), what)), make('span', '', state));
}

const orderEntry = (o) => entry(`/tickets?order=${o.id}`, o,
  dotted(t('find.tickets', {n: o.quantity}), money(o.total, o.currency)),
  t(o.offered ? 'find.offered' : (states[o.state] ?? states.paying)[0]));

const ticketEntry = (one) => entry(`/tickets?ticket=${one.id}`, one, itemText(one), wordsOf(one)[0]);

/** Lists everything that this browser's cookies open. A single thing opens at once, unless the address has ?all. */
async function choose() {
  const [event, {body: {orders, tickets}}] = await Promise.all([eventOf(), get('/v1/orders')]);
  const known = [...tickets.map(ticketEntry), ...orders.map(orderEntry)];
  if (known.length === 1 && !query.has('all')) return location.replace(known[0].firstChild.href);
  const mailed = await offerMail(event);
  if (known.length) say(t('find.title'), '');
  else say(t('find.none'), sentences(t('find.elsewhere'), !mailed && t('find.ask')));
  $('known').replaceChildren(...known);
  return buttons([toEvent, [t('find.code'), '/t/']]);
}

async function refuse(problem) {
  if (!problem.kind) reportError(problem);
  if (problem.kind === 'access-ended') fail(t('link.expired'), t('find.closed'));
  else if (![401, 403, 404].includes(problem.status)) {
    fail(t('site.failed'), explain(problem));
    return buttons([[t('order.retry'), () => location.reload()]]);
  } else if (query.get('ticket')) fail(t('find.foreign_ticket'), t('find.foreign_ticket_lead'));
  else {
    await offerMail(await eventOf());
    fail(t('find.foreign'), t('find.elsewhere'));
  }
  return buttons([toEvent]);
}

function start() {
  if (query.get('order')) return new OrderPage(encodeURIComponent(query.get('order'))).follow();
  return query.get('ticket') ? follow(query.get('ticket')) : choose();
}

start().catch(refuse);
