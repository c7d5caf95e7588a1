// The hold on the screen: its seats, its clock, more time, payment, release.
import {showBar} from './bar.js';
import {connectBuyerForm} from './buyer.js';
import {cancel, openOrder, pay} from './checkout.js';
import {daysText} from './days.js';
import {$, make} from './dom.js';
import {grouped, summary} from './groups.js';
import * as holds from './hold.js';
import {notice} from './notice.js';
import {orderPath} from './paths.js';
import {dotted, spaces} from './place.js';
import {priceNodes} from './price.js';
import {boxOf, centreOf} from './shape.js';
import {sentences, t} from './text.js';
import {saveVisit} from './visit.js';
import {clock, explain, priceOf, typeName} from './words.js';

// An extension counts from now, so it gains little before the last minutes.
const extendsFrom = 180; // seconds left

const canExtend = (hold) => hold.expires_in_s < hold.max_expires_in_s;

function buyerOf(form) {
  const [name, email, company, address, country, vat] =
    ['name', 'email', 'company', 'address', 'country', 'vat_id'].map((field) => form.get(field).trim());
  if (!(company + address + vat)) return {name, email}; // a country alone may be autofilled
  return {name, email, billing: {name: company || name, address, country, vat_id: vat}};
}

/** An open order keeps the details that it was opened with, so the form must not accept corrections. */
function lockBuyer(locked) {
  for (const field of $('buyer').querySelectorAll('.field > :is(input, textarea)')) field.readOnly = locked;
}

export class Held {
  #hold = null;
  #order = null;
  #life = 1;
  #timer = 0;
  #said = 0;
  #asking = false;

  constructor(shop) {
    this.shop = shop;
    $('extend').addEventListener('click', () => this.#extend());
    document.addEventListener('visibilitychange', () => { if (!document.hidden && this.#hold) this.#ask(); });
    $('release').addEventListener('click', () => this.release());
    connectBuyerForm($('buyer'), () => this.#pay(new FormData($('buyer'))));
  }

  get active() { return Boolean(this.#hold); }

  has = (label) => this.labels().includes(label);

  labels = () => (this.#hold?.items ?? []).flatMap((i) => i.seat ?? []);

  /** `shown` has the hold's items at the prices that the visitor saw when choosing them. */
  show(hold, wish, shown = hold.items) {
    this.#hold = hold;
    this.#order = null;
    lockBuyer(false);
    this.#life = hold.expires_in_s || 600;
    $('choose').hidden = true;
    $('held').hidden = false;
    $('bar').hidden = false;
    this.#said = 0;
    const {money} = this.shop.house;
    const groups = grouped(hold.items, (i) => [i.type, i.space, priceOf(i.price), this.#restricted(i)]);
    $('held-items').replaceChildren(...groups.map((group) => this.#line(group)));
    const sum = (part, items = hold.items) => items.reduce((n, i) => n + part(i.price ?? {}) * (i.quantity ?? 1), 0);
    const [total, fee] = [sum(priceOf), sum((p) => (p.fee || 0) + (p.fee_tax || 0))];
    $('held-total').textContent = money(total);
    $('held-fee').textContent = fee ? t('buy.total_fees', {fee: money(fee)}) : t('buy.total');
    $('pay').disabled = false; // after the browser's Back from the bank the page is as it was
    $('pay').textContent = total ? t('buy.pay', {total: money(total)}) : t('buy.get_free');
    showBar('held', summary(hold.items), money(total));
    const before = sum(priceOf, shown);
    this.#note(hold, wish, before === total ? '' : t('buy.price_changed', {from: money(before), to: money(total)}));
    this.#showOnMap(hold);
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#tick(), 500);
    this.#tick();
    $('panel').focus({preventScroll: true});
    $('panel').scrollIntoView({block: 'start'});
  }

  /** Opens the section of the seats, or the whole map if they are in several. */
  #showOnMap(hold) {
    const seats = (hold.items ?? []).map((i) => this.shop.house.seats.get(i.seat)).filter(Boolean);
    const sections = new Set(seats.map((seat) => this.shop.house.bySegment.get(seat.segment)));
    this.shop.redraw(); // first, because it may reveal the map
    this.shop.map?.show(sections.size === 1 ? [...sections][0] : null, centreOf(boxOf(seats)));
  }

  /** Another tab has released or bought the seats. */
  gone() {
    if (this.#hold) this.#over(null);
  }

  #note(hold, wish, priceChange) {
    const apart = wish?.best_available?.quantity > 1 && hold.together === false;
    const seats = hold.substituted ? t('buy.substituted') : apart ? t('buy.not_together') : '';
    const text = sentences(priceChange, seats);
    $('held-note').className = priceChange ? 'notice' : 'hint';
    $('held-note').hidden = !text;
    $('held-note').textContent = text;
  }

  #restricted = (item) => this.shop.house.seats.get(item.seat)?.restricted;

  #line({first, n, place, where}) {
    const {house, sale} = this.shop;
    const price = house.money(priceOf(first.price));
    const restricted = this.#restricted(first) && t('buy.restricted');
    return make('li', {},
      make('span', 'what', make('span', 'place', place),
        first.space ? make('strong', 'space', spaces[first.space]) : '',
        make('small', {}, dotted(where, typeName(first.type), daysText(sale, first.type), restricted))),
      make('span', 'cost', ...priceNodes(n > 1 ? `${n} × ${price}` : price, house.listPriceOfItem(first))));
  }

  #tick() {
    const left = (this.#hold.ends - performance.now()) / 1000;
    $('time').textContent = clock(left);
    $('hand').style.strokeDashoffset = String(100 - 100 * Math.max(0, Math.min(1, left / this.#life)));
    $('clock').classList.toggle('soon', left < 60);
    $('clock-label').textContent = t(left < 60 ? 'buy.last_minute' : 'buy.time_left');
    $('extend').hidden = left > extendsFrom || !canExtend(this.#hold);
    // Screen readers announce it at two minutes and at one, not every second.
    const mark = left < 60 ? 1 : left < 120 ? 2 : 0;
    if (mark && mark !== this.#said) {
      this.#said = mark;
      $('clock-status').textContent = t(mark === 2 ? 'buy.two_minutes' : 'buy.last_minute');
    }
    document.title = dotted(clock(left), this.shop.house.name);
    if (left <= 0 && !this.#asking) this.#ask();
  }

  /** Asks the server: another tab may have extended the hold, or this device may have slept. */
  async #ask() {
    this.#asking = true;
    try {
      const hold = await holds.resume(this.shop.event, this.#hold.id);
      if (!this.#hold) return;
      if (!hold) return this.#over('hold-expired');
      if (hold.state !== 'held') return this.#ordered(hold.order);
      Object.assign(this.#hold, hold);
      this.#life = Math.max(this.#life, hold.expires_in_s || 0);
    } catch {
      // On an error a later tick asks again; the clock stays at zero until then.
      await new Promise((done) => { setTimeout(done, 2000); });
    } finally {
      this.#asking = false;
    }
  }

  /** Another tab is paying for these seats. */
  #ordered(order) {
    this.#close();
    this.shop.unfinished(order);
  }

  #over(kind) {
    holds.forget(this.shop.event);
    this.#close();
    if (kind) notice(explain({kind, body: {}}), {bad: true});
  }

  #close() {
    clearInterval(this.#timer);
    this.#hold = null;
    $('shop').classList.remove('holding');
    $('held').hidden = true;
    $('choose').hidden = false;
    document.title = dotted(t('buy.title'), this.shop.house.name);
    $('panel').focus({preventScroll: true});
    this.shop.released();
  }

  async #extend() {
    try {
      const hold = await holds.extend(this.#hold);
      this.#hold = hold;
      this.#life = hold.expires_in_s || this.#life;
      this.#said = 0;
      notice(canExtend(hold) ? '' : t('buy.no_more_time'));
      $('held').focus({preventScroll: true}); // the button goes away
      this.#tick();
    } catch (e) {
      this.#fail(e);
    }
  }

  /** Releases the seats. If they have an order, only its cancellation can do that. */
  async release() {
    try {
      if (!this.#order) await holds.release(this.#hold);
      else if (!['cancelled', 'expired'].includes((await cancel(this.#order.id)).state)) {
        return this.#ordered(this.#order.id); // it was paid meanwhile
      }
      this.#over(null);
      notice('');
    } catch (e) {
      this.#fail(e);
    }
  }

  async #pay(form) {
    $('pay').disabled = true;
    lockBuyer(true);
    try {
      // An open order has fixed prices. A second click only starts the payment that did not start.
      this.#order ??= await openOrder(this.#hold, buyerOf(form));
      saveVisit({order: this.#order.id, ends: Date.now() + this.#hold.ends - performance.now()});
      const payment = await pay(this.#order.id);
      location.assign(payment.pay_url || orderPath(this.#order.id));
    } catch (e) {
      this.#fail(e);
      $('pay').disabled = false;
      lockBuyer(Boolean(this.#order));
    }
  }

  #fail(e) {
    if (e.kind === 'hold-expired' || e.status === 404) return this.#over('hold-expired');
    notice(explain(e), {bad: true});
  }
}
