// The shop's page: connects the map, the forms and the hold.
import {Again} from './again.js';
import {always, get} from './api.js';
import {Availability} from './availability.js';
import {showTurn} from './bar.js';
import {watchCancellation} from './cancellation.js';
import {Chips} from './chips.js';
import {Choice} from './choice.js';
import {codeLimit, refreshCode} from './code.js';
import {$, make} from './dom.js';
import {Held} from './held.js';
import {onOtherTab, take, resume} from './hold.js';
import {House, supply} from './house.js';
import {showIntro} from './intro.js';
import {meant, needsSpace} from './kept.js';
import {SeatMap} from './map.js';
import {showName} from './name.js';
import {notice} from './notice.js';
import {backToLine, keepPass} from './pass.js';
import {allEvents, orderPath} from './paths.js';
import {placeText} from './place.js';
import {remedies} from './remedy.js';
import {t} from './text.js';
import {connectTools, fillKey, showTitle} from './tools.js';
import {explain, priceOf, saleOf, whenAndWhere} from './words.js';

const {event, room} = document.body.dataset;
const shop = {event, limit: 6, map: null, availability: null, house: null};
const reload = [[t('buy.retry'), () => location.reload()]];
let saleNotice = '';
let checkCancelled; // set once the sale is over
let reloadTimer = 0;
const eventRetry = 5000; // milliseconds

function setMode(mode) {
  $('live').dataset.mode = mode;
  $('live-text').textContent = t(mode === 'stale' ? 'buy.reconnecting' : 'buy.live');
}

/** The most tickets in one hold. */
shop.most = () => Math.min(shop.limit, codeLimit());

/** Whether a choice of this size may grow. Otherwise shows the limit. */
shop.mayAdd = (size) => {
  const n = shop.most();
  if (size < n) return true;
  if (n === shop.limit) notice(t('buy.limit', {n}));
  else notice(n ? t('code.limit', {n}) : t('code.used'));
  return false;
};

/** Removes a notice about the previous choice. One about the sale stays, so that the list does not move. */
shop.clearNotice = () => { if ($('notice').textContent !== saleNotice) notice(''); };

/** Shows any refusal: first the text, then the fitting remedy. With `wait`, a shortage starts the retries instead. */
shop.refuse = async (problem, wish, wait = false) => {
  if (problem.kind === 'not-on-sale') problem.body = {...shop.sale, ...problem.body};
  if (problem.body?.cancelled_at) return sale({cancelled_at: problem.body.cancelled_at});
  if (problem.kind === 'admission-required' || problem.kind === 'queued') {
    notice(explain(problem));
    if (room || !allEvents) setTimeout(backToLine, 1200); // otherwise the reload would only clear the notice
    return;
  }
  const {kind, body} = problem;
  const shortage = ['sold-out', 'all-held'].includes(kind);
  if (shortage && wait) return shop.again.start(wish, body);
  if (shortage && wish.items) await reloadAvailability();
  if (kind === 'seat-taken') {
    const labels = await shop.gone(body.conflicts ?? []);
    body.gone = labels.flatMap((label) => shop.house.seats.get(label) ?? []).map(placeText);
  }
  const ways = remedies(shop.house, problem, wish).map(([label, other]) => [label, () => shop.hold(other)]);
  if (body?.next_ask_s) {
    const keepTrying = [t('buy.keep_trying'), () => { notice(''); shop.again.start(wish, body); }];
    ways.splice(kind === 'all-held' ? 0 : ways.length, 0, keepTrying);
  }
  notice(explain(problem), {bad: true, ways});
};

// A refused hold frees its seats in other sections before the refusal arrives, but the map may learn that almost a
// second later.
const comesBack = 800;

async function reloadAvailability() {
  shop.taking = true; // else the map would announce the refusal first, and show our own attempt as somebody else's
  if (shop.choice.spansSegments) await new Promise((done) => { setTimeout(done, comesBack); });
  await shop.availability.refresh().catch(() => {});
  shop.taking = false;
}

/**
 * Removes seats that others have from the choice: those that the API names, all of one section, and in other sections
 * those that the map shows as taken.
 */
shop.gone = async (conflicts) => {
  await reloadAvailability();
  return [...new Set([...conflicts, ...shop.choice.drop(conflicts)])];
};

/** Shows the current prices. Those of the hold come last, because a cache may have supplied the event. */
async function refreshPrices(hold) {
  const about = await get(`/v1/events/${event}`).catch(() => null);
  showPrices([...about?.body.prices ?? [], ...hold.items.map((item) => ({...item, ...item.price}))]);
}

function showPrices(prices) {
  shop.house.reprice(prices);
  shop.chips.refresh();
  shop.choice.pricesChanged();
  shop.redraw();
}

/** Shows a new hold. Releases it if the visitor did not want its wheelchair space. */
shop.took = async (hold, wish) => {
  notice('');
  const shown = shop.house.asShown(hold.items);
  shop.held.show(hold, wish, shown);
  shop.choice.clear();
  if (shown.some((item, i) => priceOf(item.price) !== priceOf(hold.items[i].price))) refreshPrices(hold);
  if (!await meant(hold.items)) await shop.held.release();
};

/** Shows the choice again after a hold has ended. */
shop.released = () => {
  shop.choice.draw();
  shop.redraw();
  shop.availability.refresh().catch(() => {});
  refreshCode();
};

/** Holds seats and shows them. Seats that become taken meanwhile may be our own. `wait` is for shop.refuse. */
shop.hold = async (wish, wait) => {
  if (shop.taking) return;
  notice('');
  shop.again.stop();
  if (wish.best_available?.accessible) needsSpace();
  if (!await meant((wish.items ?? []).map((item) => shop.house.seats.get(item.seat)))) return;
  shop.taking = true;
  $('actions').ariaBusy = true;
  try {
    await shop.took(await take(event, wish), wish);
  } catch (e) {
    shop.taking = false;
    await shop.refuse(e, wish, wait);
  } finally {
    $('actions').ariaBusy = null;
    shop.taking = false;
    shop.choice.draw();
    shop.redraw([]);
  }
};

/** Draws the heading and some parts of the map again, or all. */
shop.redraw = (parts) => {
  if (!shop.choice) return;
  const {house} = shop;
  if (!shop.taking || shop.held.active) {
    showIntro({event: shop.sale ?? {}, house, supply: supply(house.zones), holding: shop.held.active});
  }
  if (!shop.map) return;
  shop.map.refresh(parts);
  showTitle(shop);
};

function availabilityChanged(segments) {
  if (!shop.choice) return;
  shop.redraw(shop.house.count(segments));
  shop.chips.refresh();
  shop.choice.availabilityChanged();
}

/** Shows that sales are paused or over, until they resume. `change` has the changed members of the event. */
function sale(change) {
  const before = shop.sale && saleOf(shop.sale);
  shop.sale = {...shop.sale, ...change};
  const now = saleOf(shop.sale);
  $('panel').classList.toggle('over', now.over);
  if (now.over) shop.again?.stop();
  if (shop.sale.cancelled_at) {
    shop.held?.gone();
    notice('');
    notice('', {box: 'turn'});
  } else if (!now.open) showSaleNotice(explain({kind: 'not-on-sale', body: shop.sale}));
  else if (before && !before.open) showSaleNotice(t('buy.resumed'));
  else if (now.ends) showSaleNotice(t('buy.until', {time: now.ends}));
  shop.redraw([]);
  // Availability updates report a cancellation only as the state "closed".
  if (!now.over || shop.sale.cancelled_at) return;
  checkCancelled ??= watchCancellation(event, (at) => sale({cancelled_at: at}));
  checkCancelled();
}

function stateChanged(state) {
  sale({state});
  if (state === 'on_sale' && saleOf(shop.sale).over) reloadEventIn(eventRetry * Math.random()); // it was extended
}

function showSaleNotice(text) {
  saleNotice = text;
  notice(text);
}

function showEvent(body) {
  showName(body.name);
  $('meta').textContent = whenAndWhere(body);
  $('email-for').textContent = t(body.mail ? 'buy.email_mail' : 'buy.email_no_mail');
  shop.limit = body.limits?.tid || body.limits?.account || shop.limit;
  sale({...body, sales_until: body.sales_until});
  const left = Date.parse(body.sales_until) - Date.now();
  if (left > 0) reloadEventIn(Math.min(left, 2 ** 31 - 1)); // the organiser may have extended the sale by then
}

/** Loads the event after a delay in milliseconds, and retries until that succeeds. */
function reloadEventIn(delay) {
  clearTimeout(reloadTimer);
  reloadTimer = setTimeout(async () => {
    // The query avoids the cached response from which the page was built.
    const about = await get(`/v1/events/${event}?again`).catch(() => null);
    if (!about) return reloadEventIn(eventRetry * (1 + Math.random()));
    showEvent({...about.body, state: shop.availability.state ?? about.body.state});
    return showPrices(about.body.prices);
  }, delay);
}

async function start() {
  keepPass(room, showTurn);
  shop.availability = new Availability(event, availabilityChanged, setMode, stateChanged);
  const own = always['X-Sale-Code'] ? '?with-code' : ''; // the map that the HTML preloads lacks the code's prices
  // The visitor can buy as soon as the map is there, even if the other two calls fail.
  const [map, about] = await Promise.all([
    get(`/v1/events/${event}/map${own}`), get(`/v1/events/${event}`).catch(() => null), shop.availability.start()]);
  const house = new House(map.body, shop.availability);
  shop.house = house;
  if (about) showEvent(about.body);
  else {
    if (shop.availability.state) sale({state: shop.availability.state});
    reloadEventIn(eventRetry * Math.random());
  }
  house.reprice(about?.body.prices ?? []); // caches keep the map longer than the event
  shop.chips = new Chips(house, () => shop.choice.filterChanged());
  shop.held = new Held(shop);
  shop.choice = new Choice(shop);
  shop.again = new Again(shop);
  $('choose').hidden = false; // only now, because without this script the forms would reload the page
  $('shop').classList.remove('waiting');
  shop.redraw();
  if (house.sections.length) addMap(house);
  if (shop.sale?.cancelled_at) return;
  await showOld().catch((e) => notice(`${explain(e)} ${t('buy.hold_unknown')}`, {bad: true, ways: reload}));
  onOtherTab(event, (some) => (some ? showOld().catch(() => {}) : shop.held.gone()));
}

function addMap(house) {
  fillKey(house);
  shop.map = new SeatMap($('map'), house, {
    toggle: (seat) => shop.choice.toggle(seat),
    area: (area) => shop.choice.openArea(area),
    moved: () => showTitle(shop),
    chosen: (label) => shop.choice.has(label) || shop.held.has(label),
    mine: () => [...shop.choice.labels(), ...shop.held.labels()],
    standing: (area) => shop.choice.list.count(area) > 0,
    wanted: shop.chips.wanted,
  });
  connectTools(shop);
}

/** Links to an order that waits for its payment. */
shop.unfinished = (order) => notice(t('buy.unfinished'),
  {ways: [[t('buy.continue'), () => location.assign(orderPath(order))]]});

/** Shows a hold that this browser already has, also from another tab. */
async function showOld() {
  const old = await resume(event);
  if (old?.order) shop.unfinished(old.order);
  else if (old) shop.held.show(old);
}

start().catch((e) => {
  if (e.kind === undefined) console.error(e);
  $('map').replaceChildren(make('p', 'loading', t('buy.no_map')));
  if (e.kind === 'admission-required' || e.kind === 'queued') return backToLine();
  notice(e.kind ? explain(e) : t('buy.no_map'), {bad: true, ways: reload});
});
