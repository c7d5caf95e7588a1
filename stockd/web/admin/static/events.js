// The organiser's page: the list of events, and the frame of one event with its tabs.
import {get, may, allEvents} from './api.js';
import {buyersTab} from './buyers.js';
import {codesTab} from './codes.js';
import {detailsTab} from './details.js';
import {element, fill, div, badge, hint, link} from './dom.js';
import {doorTab} from './door.js';
import {field} from './form.js';
import {count, cost, money, when, zoneOf} from './format.js';
import {guestsTab} from './guests.js';
import {journalTab} from './journal.js';
import {newEventPage} from './new.js';
import {pricesTab} from './prices.js';
import {reportsTab} from './reports.js';
import {stateButtons} from './sale.js';
import {seatsTab} from './seats.js';
import {queueTab, shareBar} from './share.js';

const tabs = [
  ['Seats', seatsTab, 'organiser'], ['Details', detailsTab, 'organiser'], ['Prices', pricesTab, 'organiser'],
  ['Codes', codesTab, 'organiser'], ['Guests', guestsTab, 'support', 'gate'],
  ['Buyers', buyersTab, 'support'],
  ['Door', doorTab, 'organiser', 'gate'],
  ['Reports', reportsTab, 'organiser', 'finance'], ['Journal', journalTab, 'organiser'],
  ['Queue', queueTab, 'organiser'],
].map(([title, open, ...roles]) => ({id: title.toLowerCase(), title, open, roles}));

function stateOf(e) {
  if (e.cancelled_at) return badge('cancelled');
  if (e.state === 'closed') return badge(e.box_office_state === 'on_sale' ? 'counter_only' : e.box_office_state);
  return badge(e.state === 'on_sale' && e.opens_in_s > 0 ? 'announced' : e.state);
}
const about = (e) => [e.goods ? 'Sale of goods' : when(e.starts_at, zoneOf(e)), e.venue].filter(Boolean).join(' · ');

function tile(e) {
  const date = (part) => (e.goods ? '' : new Date(e.starts_at).toLocaleDateString([], {...part, timeZone: zoneOf(e)}));
  const costs = e.prices.map(cost);
  const range = costs.length ? [...new Set([Math.min(...costs), Math.max(...costs)])] : [];
  return element('li', {className: 'tile'},
    element('div', {className: 'date', ariaHidden: 'true'},
      date({month: 'short'}), element('b', {}, date({day: 'numeric'}))),
    div('about', element('h2', {}, link(e.name, `/admin/events?event=${e.slug}`)), hint(about(e)),
      hint(count(e.capacity, e.goods ? 'unit' : 'place'), ' · ',
        range.map((n) => money(n, e.currency)).join(' to '))), stateOf(e));
}

async function listPage({put}) {
  const events = await allEvents();
  const past = (e) => e.cancelled_at
    || (e.goods ? e.state === 'closed' : Date.parse(e.ends_at ?? e.starts_at) < Date.now() - 86_400_000);
  const list = element('ul', {className: 'tiles'});
  const draw = (text) => fill(list, [...events.filter((e) => !past(e)), ...events.filter(past).reverse()]
    .filter((e) => `${e.name} ${e.venue}`.toLowerCase().includes(text.toLowerCase())).map(tile));
  put(div('heading', element('h1', {}, 'Events'),
    may('organiser') && element('a', {href: '/admin/events?new', className: 'button primary'}, 'New event')),
  div('stack', events.length > 8 && field('Find an event', 'find', {oninput: (e) => draw(e.target.value)}),
    events.length ? draw('') : element('p', {className: 'card empty'}, 'No events yet.',
      may('organiser') && ' All you need for the first one is a spreadsheet of your seats.')));
}

async function eventPage(page) {
  const event = await get(`/v1/events/${encodeURIComponent(page.query.get('event'))}`);
  const allowed = tabs.filter((t) => may(...t.roles) && (t.id !== 'queue' || event.room));
  const mine = !event.goods ? allowed : allowed.filter((t) => t.id !== 'guests' && t.id !== 'door')
    .map((t) => (t.id === 'seats' ? {...t, title: 'Stock'} : t));
  if (!mine.length) throw new Error('A sale of goods has no guests, and your key opens none of its other pages.');
  const tab = mine.find((t) => t.id === page.query.get('tab')) ?? mine[0];
  const address = (t) => `/admin/events?event=${event.slug}&tab=${t.id}`;
  const content = await tab.open({...page, event, address: address(tab)});
  page.put(div('heading', div('title', element('h1', {}, event.name), hint(stateOf(event), ' ', about(event))),
    div('buttons', may('organiser') && stateButtons(event, page.again))),
  may('organiser') && !event.goods && shareBar(event),
  element('nav', {className: 'tabs', ariaLabel: 'This event'}, mine.map((t) => link(t.title, address(t), t === tab))),
  element('div', {id: `tab-${tab.id}`, className: 'stack'}, content));
}

export const eventsPage = (page) =>
  (page.query.has('event') ? eventPage : page.query.has('new') ? newEventPage : listPage)(page);
