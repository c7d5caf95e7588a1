// The landing page: the event, the tickets left, the length of the line. The button works without this script.
import {get} from './api.js';
import './code.js';
import {$} from './dom.js';
import {showLinked} from './links.js';
import {showName} from './name.js';
import {t} from './text.js';
import {day, doorsOf, list, money, number, priceOf, saleOf, typeName, whenAndWhere, withHeld} from './words.js';

const {event: slug, room, preview} = document.body.dataset;
let soldOut = 'soldOut' in document.querySelector('main').dataset;
let shown = null; // the latest event
const states = {draft: 'landing.soon', on_sale: 'landing.now', paused: 'landing.paused'};

/** Shows a text, or hides its element. An unchanged text keeps the visitor's selection. */
function show(id, text) {
  $(id).hidden = !text;
  if (text && $(id).textContent !== text) $(id).textContent = text;
}

function showEvent(event) {
  shown = event;
  const sale = saleOf(event);
  const gone = soldOut && !sale.over;
  const picture = event.picture && event.picture + (preview ? `&preview=${preview}` : '');
  const refunds = Date.parse(event.refunds_until) > Date.now() && day(event.refunds_until, event);
  showName(event.name);
  show('venue', event.venue);
  show('when', whenAndWhere({...event, venue: ''}));
  show('doors', event.doors_at && t('landing.doors', {date: doorsOf(event)}));
  show('headline', event.cancelled_at ? t('landing.cancelled') : gone && t('landing.sold_out'));
  show('buy', t(gone ? 'landing.returns' : 'landing.buy'));
  $('buy').className = `button big ${gone ? 'quiet' : 'primary'}`;
  if (sale.over) show('from', t(event.cancelled_at ? 'sale.cancelled' : 'landing.ended'));
  else show('from', gone ? t('landing.returns_lead') : fromText(event));
  show('state', stateText(event, sale));
  showLinked($('description'), event.description);
  show('delivery', t(event.mail ? 'landing.mailed' : 'landing.not_mailed'));
  show('refunds', refunds ? t('landing.refunds', {date: refunds}) : t('landing.no_refunds'));
  $('buy').hidden = sale.over;
  $('how').hidden = sale.over || gone;
  for (const id of ['facts', 'sale-code']) $(id).hidden = sale.over || gone || Boolean(preview);
  $('mine').hidden = !sale.over;
  $('lost').hidden = !event.mail;
  $('picture').hidden = !event.picture;
  if (picture && $('picture').getAttribute('src') !== picture) $('picture').src = picture;
}

function stateText(event, sale) {
  if (Date.parse(event.opens_at) > Date.now()) return t('landing.opens', {date: day(event.opens_at, event)});
  if (sale.open && sale.ends) return t('landing.until', {date: sale.ends});
  return states[event.state] && t(states[event.state]);
}

/** The name of a ticket type, with the days on which it is valid. */
function typeLabel(type, days) {
  const name = type === 'child' ? t('landing.children') : typeName(type);
  const dates = days?.map((date) => day(date, null, {day: 'numeric', month: 'short'}));
  return dates?.length ? `${name} (${list(dates)})` : name;
}

/** The lowest price of each ticket type. */
function fromText({types, prices, currency, days}) {
  const sold = types.filter((type) => prices.some((p) => p.type === type));
  const lowest = sold.map((type) => {
    const price = money(Math.min(...prices.filter((p) => p.type === type).map(priceOf)), currency);
    return t(sold.length > 1 ? 'landing.type_from' : 'landing.from', {type: typeLabel(type, days?.[type]), price});
  });
  return lowest.join(' · ') || t('problem.code-refused.missing');
}

async function showLeft() {
  const {body: {totals: {free, held}, with_code: withCode, stale, state}} = await get(`/v1/events/${slug}/availability`);
  const none = held ? 'landing.all_held' : withCode ? 'landing.with_code' : 'landing.sold_out';
  show('left', free ? withHeld(number(free), held) : t(none));
  soldOut = !(free || held || withCode || stale) && state === 'on_sale' && !(Date.parse(shown?.opens_at) > Date.now());
  if (shown) showEvent(shown);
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
if (!preview) {
  refresh();
  setInterval(() => { if (!document.hidden) refresh(); }, 15_000);
}
