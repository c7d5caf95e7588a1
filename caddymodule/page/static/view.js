// What the page shows. It reads nothing from the server; page.js tells it everything.
import * as line from './line.js';
import * as alerts from './alerts.js';
import {ordinal} from './proof.js';

export const $ = (id) => document.getElementById(id);
export const room = JSON.parse($('wr-room').textContent);
const lang = document.documentElement.lang;
export const {default: t} = await import(`./text.${lang}.js`);
const format = new Intl.NumberFormat(lang, {numberingSystem: 'latn'});
export const number = (n) => format.format(n);
const clockStyle = {timeStyle: 'short', numberingSystem: 'latn'};
const startKey = `wr_${room.room}_start`;

const lobbyClose = 5; // seconds before the opening, as the room has it
let opening = 0;  // the countdown's timer
let start = 0;    // how many were ahead at first
let proven = null;
let spoken = 0;
let waiting = 0;
let told = '';    // the last note, without its number

try { start = Number(localStorage.getItem(startKey)) || 0; } catch { /* then it starts here */ }

/** Has a screen reader say something, once a minute at most: the last of what came meanwhile. */
export function speak(text) {
  clearTimeout(waiting);
  const say = () => {
    spoken = Date.now();
    if ($('status').textContent !== text) $('status').textContent = text;
  };
  const rest = spoken + 60_000 - Date.now();
  if (rest > 0) waiting = setTimeout(say, rest);
  else say();
}

/** Says what is wrong with the connection; with nothing, that all is well. */
export function trouble(text) {
  $('trouble').hidden = !text;
  if (text) $('trouble').textContent = text;
  $('live').hidden = false;
  $('live').classList.toggle('off', Boolean(text));
  $('live-text').textContent = text ? t.live_off : t.live_on;
}

const write = (id, text) => { if ($(id).textContent !== text) $(id).textContent = text; };

const counts = ['queued', 'next', 'paused', 'soldout'];  // somebody with a number in the line
const before = ['announced', 'lobby', 'drawing'];
const gone = ['left', 'ended', 'cancelled', 'admitted', 'elsewhere', 'moved', 'signin']; // nobody needs to be called any more
const explained = ['lobby', 'drawing', 'queued', 'next', 'signin']; // a note replaces the lead

/** Shows a state: place, doc, clock, drawn, ahead, wait, asks, note, signIn, as page.js has them. */
export function show(state, now) {
  const {place, doc} = now;
  if (line.estimate && place && doc?.waits && (state === 'queued' || state === 'next')) {
    now.wait = line.estimate(doc, place);
    if (now.ahead && now.wait >= 5) state = 'queued'; // called, but behind a backlog
  }
  const changed = document.body.dataset.state !== state;
  document.body.dataset.state = state;
  const counted = counts.includes(state) && !now.passed;
  const opens = before.includes(state) || (state === 'signin' && doc.state === 'lobby');
  const note = (explained.includes(state) && now.note) || '';
  const news = note.replace(/\d+/, '') !== told;
  if (news) { // a screen reader reads it at once, and once
    told = note.replace(/\d+/, '');
    spoken = 0;
  }
  write('heading', t[`h_${state}`]);
  $('lead').style.minHeight = counted ? `${$('lead').offsetHeight}px` : ''; // the number stays where it is
  write('lead', note || leadOf(state, now));
  $('keep').hidden = place?.settled === false;
  showSignIn(now.signIn);
  $('cells').hidden = !counted && !opens;
  $('lobby-line').hidden = true;
  $('track').hidden = !counted;
  $('enter').hidden = state !== 'eligible';
  $('rejoin').hidden = state !== 'left' && state !== 'elsewhere';
  write('rejoin', state === 'elsewhere' ? t.join_anew : t.join);
  $('ask').hidden = gone.includes(state);
  write('ask', state === 'eligible' ? t.more_time : t.ask);
  $('ask').setAttribute('aria-pressed', now.asks);
  $('sound').hidden = gone.includes(state);
  $('notify').hidden = gone.includes(state) || !alerts.canNotify();
  $('leave').hidden = gone.includes(state) || !place;
  $('hand').hidden = ['ended', 'cancelled', 'admitted', 'signin'].includes(state);
  $('other').hidden = gone.includes(state) || !place;
  $('reference').hidden = !place?.tid;
  if (place) write('code', place.reference || (place.tid || '').slice(0, 8).toUpperCase().replace(/(.{4})/, '$1-'));
  arrange(state, changed);
  showClock(state === 'queued' && now.wait);
  showStock(counted, now);
  showDraw(counted || state === 'eligible' || state === 'ended', now);
  $('ticket').hidden = $('cells').hidden && $('draw').hidden;
  if (counted) showLine(now);
  else if (opens) showOpening(state, now);
  if (state !== 'eligible') {
    alerts.calm();
    const ahead = state === 'queued' && now.ahead && t.tab_ahead.replace('{n}', number(line.roughly(now.ahead)));
    document.title = `${ahead || t[`h_${state}`]} · ${room.title}`;
  }
  if (counted) speak(`${state === 'queued' ? '' : headline(state)}${news && note ? `${note} ` : ''}${lineText(now)}`);
  else if ((changed || news) && state !== 'eligible') {
    speak(`${headline(state)}${note || (doc && place?.in_draw ? t.in_draw_long : t[`p_${state}`])}`);
  }
}

/** Returns a state's heading as a sentence, with a full stop unless it has its own punctuation. */
const headline = (state) => t[`h_${state}`].replace(/\P{P}$/u, '$&.') + ' ';

function leadOf(state, {asks, doc}) {
  if (state === 'eligible' && asks) return t.p_ask;
  if (state !== 'next' || line.isFull(doc)) return t[`p_${state}`];
  // Few tickets or a very low rate hold people back although slots are free.
  return doc.stock?.left <= doc.inside || doc.rate < 0.1 ? t.p_queued : t.p_soon;
}

/** Makes the best way to be called the main button, unless there is another. A brand's page may have no options. */
function arrange(state, changed) {
  const options = $('options');
  if (!options) return;
  options.hidden = gone.includes(state);
  if (changed && state === 'eligible') options.open = true; // for "I need more time"
  if (!alerts.canNotify() && options.contains($('sound'))) $('notify').after($('sound'));
  const another = $('actions').querySelector('.primary:not(.toggle):not([hidden])');
  $(options.contains($('sound')) ? 'notify' : 'sound').classList.toggle('primary', !another);
}

/** Shows the turn as a time of day, rounded up, for waits from a minute to twelve hours. */
function showClock(wait) {
  if (!$('around')) return;
  $('around').hidden = !(wait >= 60 && wait < 12 * 3600);
  const step = wait < 600 ? 60_000 : 300_000;
  const at = new Date(Math.ceil((Date.now() + 1000 * wait) / step) * step);
  const region = navigator.language.match(`^${lang}-[A-Z]{2}\\b`)?.[0] ?? lang;
  write('around', t.around.replace('{time}', at.toLocaleTimeString(region, clockStyle)));
}

/** Shows the link to sign in, where that helps. */
function showSignIn(address) {
  const link = $('sign-in') || document.createElement('a');
  link.hidden = !address;
  if (!address) return;
  Object.assign(link, {id: 'sign-in', className: 'primary', href: address, textContent: t.sign_in});
  if (!link.isConnected) $('rejoin').before(link);
}

const lineText = ({ahead, wait}) => t.announce.replace('{ahead}', number(line.roughly(ahead))).replace('{wait}', line.waitText(t, number, wait));

function showLine(now) {
  $('ahead').classList.remove('words');
  $('wait').classList.remove('yes');
  write('ahead-label', t.ahead);
  write('ahead', number(line.roughly(now.ahead)));
  $('wait-cell').hidden = false;
  write('wait-label', t.wait);
  write('wait', line.waitText(t, number, now.wait));
  start = Math.max(start, now.ahead);
  try { localStorage.setItem(startKey, start); } catch { /* then it starts anew after a reload */ }
  const done = start ? Math.round(100 * (1 - now.ahead / start)) : 100;
  $('track').setAttribute('aria-valuenow', done);
  $('track').setAttribute('aria-valuetext', lineText(now));
  $('fill').style.inlineSize = `${done}%`;
}

/** Forgets where the visitor began: there is another place now, or none. */
show.forget = () => {
  start = 0;
  proven = null;
  try { localStorage.removeItem(startKey); } catch { /* nothing was kept */ }
};

const stockText = (left, held) => number(line.roughly(left)) +
  (held && t.stock_held ? ` ${t.stock_held.replace('{n}', number(line.roughly(held)))}` : '');

function showStock(counted, {doc, ahead}) {
  const stock = doc?.stock?.left;
  const known = counted && Number.isFinite(stock);
  $('stock-line').hidden = !known;
  $('honest').hidden = !known || ahead * (doc.tickets_per_place || 1) <= stock;
  if (known) write('stock', stockText(stock, doc.stock.held));
}

/** Lists what is left, by price category where there are several, and section by section. */
show.sections = ({sections = [], categories = [], ...more}) => {
  const items = (list, held) => list.map(({name, left}) => {
    const item = document.createElement('li');
    const count = document.createElement('strong');
    count.textContent = stockText(left, held?.[name]);
    item.append(name, ' ', count);
    return item;
  });
  $('by-category').hidden = categories.length < 2;
  $('categories').replaceChildren(...items(categories, more.held_by_category));
  $('sections').replaceChildren(...items(sections, more.held_by_section));
};

/** Shows the number in the draw, exact by the receipt; nothing for a place that was not drawn. */
function showDraw(wanted, {place, doc, drawn}) {
  const count = doc?.draw?.sealed?.count;
  const lot = wanted && place?.class === 1 && Boolean(count);
  $('draw').hidden = !lot;
  $('proof').hidden = !lot || !proven;
  if (!lot) return;
  write('drawn', drawn ? ordinal(t, number, lang, drawn.ordinal, drawn.n) : t.drawn_rank.replace('{rank}', '…').replace('{n}', number(count)));
  $('verify').hidden = Boolean(proven);
  if (proven) {
    write('proof-text', proven.text);
    $('proof').classList.toggle('bad', !proven.ok);
  }
}

/** Keeps the outcome of a check, and has it said. */
show.proof = (outcome) => {
  proven = outcome;
  spoken = 0; // it was asked for
  speak(outcome.text);
};

function showOpening(state, now) {
  const {doc, place, clock} = now;
  const at = Date.parse(state === 'announced' ? doc.lobby_at : doc.opens_at);
  $('wait').classList.toggle('yes', Boolean(place?.in_draw));
  write('ahead-label', state === 'announced' ? t.lobby_in : t.opens_in);
  const outside = state === 'announced' || state === 'signin';
  $('wait-cell').hidden = outside;
  write('wait-label', t.draw);
  write('wait', place?.in_draw ? t.in_draw : place?.rank || now.note === t.settle_late ? t.after_draw : t.in_draw_wait);
  $('lobby-line').hidden = outside || !doc.lobby;
  write('lobby-count', number(line.roughly(doc.lobby)));
  clearInterval(opening);
  $('cells').hidden = !at;
  const tick = () => {
    if (document.body.dataset.state !== state) return clearInterval(opening);
    const s = Math.max(0, Math.round((at - clock - Date.now()) / 1000));
    const [d, h, m] = [Math.floor(s / 86400), Math.floor(s / 3600) % 24, Math.floor(s / 60) % 60];
    if (state === 'lobby' && s <= lobbyClose) return show('drawing', now); // nobody needs to ask for that
    const two = (n) => String(n).padStart(2, '0');
    const days = d.toLocaleString(lang, {style: 'unit', unit: 'day', unitDisplay: 'long', numberingSystem: 'latn'});
    $('ahead').classList.toggle('words', s >= 3600);
    write('ahead', (d ? `${days} ` : '') + (d || h ? `${two(h)}:` : '') + `${two(m)}:${two(s % 60)}`);
  };
  if (!at) return;
  tick();
  opening = setInterval(tick, 1000);
}

arrange(document.body.dataset.state);
