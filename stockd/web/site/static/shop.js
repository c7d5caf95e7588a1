// The shop's page: connects the map, the forms and the hold.
import {Again} from './again.js';
import {get} from './api.js';
import {Availability} from './availability.js';
import {Choice} from './choice.js';
import './code.js';
import {Held} from './held.js';
import {onOtherTab, take, resume} from './hold.js';
import {House} from './house.js';
import {meant, needsSpace} from './kept.js';
import {SeatMap, wheelchairMark} from './map.js';
import {showName} from './name.js';
import {notice} from './notice.js';
import {backToLine, keepPass} from './pass.js';
import {itemText, placeText} from './place.js';
import {explain, money, saleOf, whenAndWhere} from './words.js';

const {event, room} = document.body.dataset;
const $ = (id) => document.getElementById(id);
const modes = {stream: 'Live', poll: 'Live', stale: 'Reconnecting', off: 'Connecting'};
const shop = {event, limit: 6, map: null, availability: null, house: null};

function setMode(mode) {
  $('live').dataset.mode = mode;
  $('live-text').textContent = modes[mode];
}

/** The name of a seat on the map. */
const nameOf = (label) => placeText(shop.house.seats.get(label) ?? {seat: label});

/** Shows any refusal: first the text, then the fitting remedy. */
shop.refuse = async (problem, wish) => {
  if (problem.kind === 'not-on-sale') problem.body = {...shop.sale, ...problem.body};
  if (problem.kind === 'admission-required' || problem.kind === 'queued') {
    notice(explain(problem));
    setTimeout(backToLine, 1200);
    return;
  }
  const ways = [];
  const b = problem.body ?? {};
  const again = (changed) => () => shop.hold(changed);
  if (problem.kind === 'seat-taken') {
    b.gone = (await shop.gone(b.conflicts ?? [])).map(nameOf);
    const others = (b.alternatives ?? []).filter((label) => shop.house.seats.has(label));
    if (others.length) ways.push([`Take ${others.map((label) => itemText(shop.house.seats.get(label))).join('; ')} instead`, again({items: instead(wish, b.conflicts, others), on_conflict: 'fail'})]);
    else if (wish?.items) ways.push(['Find the nearest free ones', again({...wish, on_conflict: 'nearest'})]);
  }
  if (problem.kind === 'not-together' && wish?.best_available) ways.push(['Take them apart', again({...wish, best_available: {...wish.best_available, together: 'any'}})]);
  if (['sold-out', 'all-held'].includes(problem.kind) && wish?.best_available?.categories?.length) ways.push(['Look in all categories', again({...wish, best_available: {...wish.best_available, categories: undefined}})]);
  if (problem.kind === 'would-orphan') {
    for (const s of (b.suggestions ?? []).slice(0, 3)) {
      const labels = [s].flat().map((x) => x.seat ?? x);
      ways.push([labels.map(nameOf).join('; '), again({items: labels.map((seat) => ({seat, type: shop.house.types[0].name})), on_conflict: 'fail'})]);
    }
  }
  if (problem.kind === 'all-held' && wish && b.next_ask_s) {
    ways.unshift(['Keep trying for me', () => { notice(''); shop.again.start(wish, b); }]);
  }
  notice(explain(problem), {bad: true, ways});
};

// A refused hold frees its seats in other sections before the refusal arrives, but the map may learn that almost a
// second later.
const comesBack = 800;

/**
 * Removes seats that others have from the choice: those that the API names, all of one section, and in other sections
 * those that the map shows as taken.
 */
shop.gone = async (conflicts) => {
  shop.taking = true; // else the map would announce the refusal first, and show our own attempt as somebody else's
  if (shop.choice.spread('segment') > 1) await new Promise((done) => { setTimeout(done, comesBack); });
  await shop.availability.refresh().catch(() => {});
  shop.taking = false;
  return [...new Set([...conflicts, ...shop.choice.drop(conflicts)])];
};

/** The wish with other seats in the section where some were taken. The API knows alternatives only for those. */
function instead(wish, conflicts, others) {
  const segment = (label) => shop.house.seats.get(label)?.segment;
  const there = segment(others[0]);
  const [lost, rest] = [(wish?.items ?? []).filter((i) => segment(i.seat) === there), (wish?.items ?? []).filter((i) => segment(i.seat) !== there)];
  const types = lost.filter((i) => conflicts.includes(i.seat)).map((i) => i.type);
  const typeOf = (label) => lost.find((i) => i.seat === label)?.type ?? types.shift() ?? shop.house.types[0].name;
  return [...rest, ...others.map((seat) => ({seat, type: typeOf(seat)}))];
}

/** Shows a new hold. Releases it if the visitor did not want its wheelchair space. */
shop.took = async (hold, wish) => {
  notice('');
  shop.held.show(hold, wish);
  shop.choice.clear();
  if (!await meant(hold.items)) await shop.held.release();
};

/** Holds seats and shows them. Seats that become taken meanwhile may be our own. */
shop.hold = async (wish) => {
  notice('');
  shop.again.stop();
  if (wish.best_available?.accessible) needsSpace();
  if (!await meant((wish.items ?? []).map((item) => shop.house.seats.get(item.seat)))) return;
  shop.taking = true;
  document.querySelectorAll('#choose .primary').forEach((b) => { b.disabled = true; });
  try {
    await shop.took(await take(event, wish), wish);
  } catch (e) {
    shop.taking = false;
    await shop.refuse(e, wish);
  } finally {
    shop.taking = false;
    document.querySelectorAll('#choose .primary').forEach((b) => { b.disabled = false; });
  }
};

function fillLegend(house) {
  const item = (cls, text, color) => {
    const li = document.createElement('li');
    const dot = Object.assign(document.createElement('span'), {className: cls});
    if (color) dot.style.setProperty('--c', color);
    li.append(dot, text);
    return li;
  };
  const [first, ...others] = house.types.filter((type) => house.lowest(type) < Infinity);
  const prices = document.createElement('li');
  prices.textContent = [`Prices for ${first?.name} tickets`, ...others.map((type) => `${type.name} from ${money(house.lowest(type), house.currency)}`)].join(' · ');
  const space = document.createElement('li');
  space.append(wheelchairMark(), 'Wheelchair space');
  $('legend').replaceChildren(...house.categories.map((c) => item('swatch', `${c.name} ${house.priceText(c.index)}`, c.color)), ...(others.length ? [prices] : []),
    ...(house.hasSpaces ? [space] : []), item('gone', 'Taken'));
}

function fillJump(house) {
  const jump = $('jump');
  for (const s of [...house.areas, ...house.sections]) jump.append(new Option(s.area ? s.label : s.name ? `${s.id} · ${s.name}` : `Section ${s.id}`, s.id));
  jump.addEventListener('change', () => {
    const area = house.areas.find((a) => a.id === jump.value);
    if (area) return shop.choice.openArea(area);
    shop.map.show(house.sections.find((s) => s.id === jump.value) ?? null);
  });
}

/** Shows that sales are paused or over, until they resume. `change` has the changed members of the event. */
function sale(change) {
  const before = shop.sale && saleOf(shop.sale);
  shop.sale = {...shop.sale, ...change};
  const now = saleOf(shop.sale);
  $('choose').classList.toggle('over', now.over);
  if (!now.open) notice(explain({kind: 'not-on-sale', body: shop.sale}));
  else if (before && !before.open) notice('Sales are open again.');
  else if (now.ends) notice(`Tickets are on sale until ${now.ends}.`);
}

async function showEvent() {
  const {body} = await get(`/v1/events/${event}`);
  showName(body.name);
  $('meta').textContent = whenAndWhere(body);
  if (body.currency) shop.house.currency = body.currency;
  shop.limit = body.limits?.tid || shop.limit;
  sale(body);
}

async function start() {
  keepPass(room);
  const {body} = await get(`/v1/events/${event}/map`);
  const house = new House(body);
  shop.house = house;
  await showEvent().catch(() => {});
  shop.availability = new Availability(event, (segments) => { shop.map?.changed(segments); shop.choice?.availabilityChanged(segments); }, setMode, (state) => sale({state}));
  shop.held = new Held(shop);
  shop.choice = new Choice(shop);
  shop.again = new Again(shop);
  $('choose').hidden = false; // only now, because without this script the form would reload the page
  fillLegend(house);
  await shop.availability.start();
  shop.map = new SeatMap($('map'), house, shop.availability, {
    toggle: (seat) => shop.choice.toggle(seat),
    area: (area) => shop.choice.openArea(area),
    opened: (section) => { $('jump').value = section?.id ?? ''; },
    chosen: (label) => shop.choice.has(label) || shop.held.has(label),
    mine: () => [...shop.choice.labels(), ...shop.held.labels()],
    describe: (seat) => shop.choice.describe(seat),
  });
  fillJump(house);
  $('zoom-in').addEventListener('click', () => shop.map.view.zoom(0.6));
  $('zoom-out').addEventListener('click', () => shop.map.back());
  await showOld().catch((e) => notice(`${explain(e)} We don’t know yet which seats you hold.`, {bad: true, ways: [['Look again', () => location.reload()]]}));
  onOtherTab(event, (some) => (some ? showOld().catch(() => {}) : shop.held.gone()));
}

/** Links to an order that waits for its payment. */
shop.unfinished = (order) => notice('You have an unfinished order.', {ways: [['Continue', () => location.assign(`/tickets?order=${order}`)]]});

/** Shows a hold that this browser already has, also from another tab. */
async function showOld() {
  const old = await resume(event);
  if (old?.order) shop.unfinished(old.order);
  else if (old) shop.held.show(old);
}

start().catch((e) => {
  if (e.kind === undefined) console.error(e);
  $('map').replaceChildren(Object.assign(document.createElement('p'), {className: 'loading', textContent: 'The map could not be loaded.'}));
  if (e.kind === 'admission-required' || e.kind === 'queued') return backToLine();
  notice(e.kind ? explain(e) : 'The page could not start.', {bad: true, ways: [['Try again', () => location.reload()]]});
});
