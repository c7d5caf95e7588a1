// The landing page: the event, the tickets left, the length of the line. The button works without this script.
import {showAbout} from './about.js';
import {get} from './api.js';
import './code.js';
import {showName} from './name.js';
import {day, money, priceOf, saleOf, whenAndWhere} from './words.js';

const {event, room} = document.body.dataset;
const $ = (id) => document.getElementById(id);
const number = (n) => new Intl.NumberFormat().format(n);
const states = {draft: 'Soon', on_sale: 'Now', paused: 'Paused for a moment'};

async function showEvent() {
  const {body} = await get(`/v1/events/${event}`);
  showName(body.name);
  showAbout(body);
  if (body.venue) $('venue').textContent = body.venue;
  $('when').textContent = whenAndWhere({...body, venue: ''});
  const sale = saleOf(body);
  const opens = body.opens_at && Date.parse(body.opens_at) > Date.now();
  $('state').textContent = opens ? `From ${day(body.opens_at, body)}` : sale.ends ? `Until ${sale.ends}` : states[body.state] ?? '–';
  $('buy').hidden = sale.over;
  $('facts').hidden = sale.over;
  $('from').textContent = !sale.over ? fromText(body) : body.cancelled_at ? 'This event was cancelled. Everyone who paid gets their money back.' : 'This sale has ended. Have a ticket? You’ll find it under “Find my tickets”.';
}

/** The lowest price of each ticket type. */
function fromText({types, prices, currency}) {
  const lowest = types.map((type) => [type, Math.min(...prices.filter((p) => p.type === type).map(priceOf))]).filter(([, price]) => price < Infinity);
  return lowest.map(([type, price]) => `${lowest.length > 1 ? `${type} ` : ''}from ${money(price, currency)}`).join(', ') || 'Tickets need a code.';
}

async function showLeft() {
  const {body} = await get(`/v1/events/${event}/availability`);
  const free = body.totals?.free ?? (body.segments ?? []).reduce((n, s) => n + s.free, 0);
  $('left').textContent = free ? number(free) : 'Sold out';
}

async function showLine() {
  if (!room) return;
  const answer = await fetch(`/.wr/v1/${room}/frontier`);
  if (!answer.ok) return;
  const doc = await answer.json();
  $('line-fact').hidden = false;
  $('line').textContent = number(doc.waiting ?? 0);
}

const refresh = () => Promise.allSettled([showEvent(), showLeft(), showLine()]);
refresh();
setInterval(() => { if (!document.hidden) refresh(); }, 15_000);
