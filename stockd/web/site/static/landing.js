// The landing page: the event, the tickets left, the length of the line. The button works without this script.
import {get} from './api.js';
import './code.js';
import {$} from './dom.js';
import {showLinked} from './links.js';
import {showName} from './name.js';
import {locale, t} from './text.js';
import {day, doorsOf, money, number, priceOf, saleOf, typeName, whenAndWhere, withHeld} from './words.js';

const {event: slug, room} = document.body.dataset;
const states = {draft: 'landing.soon', on_sale: 'landing.now', paused: 'landing.paused'};

/** Shows a text, or hides its element. An unchanged text keeps the visitor's selection. */
function show(id, text) {
  $(id).hidden = !text;
  if (text && $(id).textContent !== text) $(id).textContent = text;
}

function showEvent(event) {
  const sale = saleOf(event);
  const refunds = Date.parse(event.refunds_until) > Date.now() && day(event.refunds_until, event);
  showName(event.name);
  show('venue', event.venue);
  show('when', whenAndWhere({...event, venue: ''}));
  show('doors', event.doors_at && t('landing.doors', {date: doorsOf(event)}));
  show('from', sale.over ? t(event.cancelled_at ? 'sale.cancelled' : 'landing.ended') : fromText(event));
  show('state', stateText(event, sale));
  showLinked($('description'), event.description);
  show('delivery', t(event.mail ? 'landing.mailed' : 'landing.not_mailed'));
  show('refunds', refunds ? t('landing.refunds', {date: refunds}) : t('landing.no_refunds'));
  for (const id of ['buy', 'facts', 'sale-code', 'how']) $(id).hidden = sale.over;
  $('mine').hidden = !sale.over;
  $('lost').hidden = !event.mail;
  $('picture').hidden = !event.picture;
  if (event.picture && $('picture').getAttribute('src') !== event.picture) $('picture').src = event.picture;
}

function stateText(event, sale) {
  if (Date.parse(event.opens_at) > Date.now()) return t('landing.opens', {date: day(event.opens_at, event)});
  if (sale.open && sale.ends) return t('landing.until', {date: sale.ends});
  return states[event.state] && t(states[event.state]);
}

/** The lowest price of each ticket type. */
function fromText({types, prices, currency}) {
  const sold = types.filter((type) => prices.some((p) => p.type === type));
  const lowest = sold.map((type) => {
    const price = money(Math.min(...prices.filter((p) => p.type === type).map(priceOf)), currency);
    return t(sold.length > 1 ? 'landing.type_from' : 'landing.from', {type: typeName(type), price});
  });
  return new Intl.ListFormat(locale, {style: 'narrow'}).format(lowest) || t('problem.code-refused.missing');
}

async function showLeft() {
  const {body: {totals: {free, held}}} = await get(`/v1/events/${slug}/availability`);
  show('left', free ? withHeld(number(free), held) : t(held ? 'landing.all_held' : 'landing.sold_out'));
}

async function showLine() {
  const answer = await fetch(`/.wr/v1/${room}/frontier`);
  if (!answer.ok) return;
  const {waiting, lobby, state} = await answer.json();
  const empty = {open: 'landing.no_wait', paused: 'landing.paused', lobby: 'landing.waiting'}[state];
  const n = state === 'lobby' ? lobby : waiting;
  show('line', t(n ? 'landing.waiting' : empty ?? 'landing.line_closed', {n}));
}

const refresh = () => Promise.allSettled([
  get(`/v1/events/${slug}`).then(({body}) => showEvent(body)), showLeft(), room && showLine(),
]);

if ($('event')) showEvent(JSON.parse($('event').textContent));
refresh();
setInterval(() => { if (!document.hidden) refresh(); }, 15_000);
