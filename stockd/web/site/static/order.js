// An order after the payment: follows it until its tickets are there, and as long as it may change.
import {get, post, Problem, sleep} from './api.js';
import {voidIfCancelled, watchCancellation} from './cancellation.js';
import {orderOf} from './checkout.js';
import {showDeadline} from './deadline.js';
import {$, make} from './dom.js';
import {releaseSlot} from './hold.js';
import {copied, linkField} from './link.js';
import {focusOn, showTickets} from './list.js';
import {SeatOffer} from './offer.js';
import {buttons, eventOf, nap, note, readAgain, say, toEvent, wake} from './page.js';
import {buyPath} from './paths.js';
import {itemText, placeText} from './place.js';
import {sentences, t} from './text.js';
import {download} from './ticket.js';
import {showPaying, showPending} from './unpaid.js';
import {loadVisit, saveVisit} from './visit.js';
import {money} from './words.js';

/** The keys of each state's heading, and of the text below it. */
export const states = {
  pending_payment: ['order.unpaid'],
  paying: ['order.waiting', 'order.safe'],
  stuck: ['order.confirming', 'order.stuck_lead'],
  paid: ['order.paid', 'order.safe'],
  issued: ['order.title'],
  expired: ['order.expired', 'order.expired_lead'],
  cancelled: ['order.cancelled', 'order.cancelled_lead'],
  refunding: ['order.refunding', 'order.refund_lead'],
  refunded: ['order.refunded', 'order.refund_lead'],
  disputed: ['order.disputed', 'order.disputed_lead'],
};

const mailStates = {queued: 'mail.queued', sent: 'mail.sent', failed: 'mail.failed'};
const hasTickets = ['issued', 'refunding', 'refunded', 'disputed'];
const settling = ['paying', 'paid', 'stuck'];

export const offerPatience = 5000; // milliseconds between checks for an accepted offer
const latePatience = 15000; // milliseconds between checks for a late payment
const mailPatience = 60000; // most milliseconds between checks for a queued mail

const wordsOf = (state) => (states[state] ?? states.paying).map((key) => t(key));

/** The text below the heading of an order whose event was cancelled. */
function cancelledLead({state, payments = []}) {
  if (['refunding', 'refunded'].includes(state)) return t('order.refund_lead');
  const unpaid = ['pending_payment', 'expired', 'cancelled'].includes(state) && !payments.length;
  return t(unpaid ? 'order.not_charged' : 'sale.refund_all');
}

/** The arguments of `say` for an order with tickets, some of whose lines may have ended. */
function headline({state, mail}, live, valid) {
  if (state === 'refunding' && live) return [t('order.refunding'), t('order.refund_part')];
  if (state !== 'issued') return wordsOf(state);
  if (!valid.length) return [t('order.all_sent'), t('order.all_sent_lead')];
  const names = valid.some((ticket) => ticket.needs_name) && t('problem.name-missing');
  const mailed = t(mail ? mailStates[mail.state] ?? 'mail.unknown' : 'mail.none', mail);
  return [t('order.issued'), sentences(names, mailed), {bad: mail?.state === 'failed'}];
}

/** The order's number, seats and total, shown in every state. */
function showReceipt({id, number = id.slice(-12), state, offer, lines = [], refunds = [], total, currency}) {
  const back = refunds.reduce((n, refund) => n + refund.amount, 0);
  const paid = offer || ['paid', ...hasTickets].includes(state);
  const row = (key, ...values) => make('div', '', make('dt', '', t(key)), ...values.map((v) => make('dd', '', v)));
  const rows = make('dl', '',
    row('order.number', make('bdi', {id: 'number', dir: 'ltr'}, number)),
    row('order.places', ...offer ? [String(lines.length)] : lines.map(itemText)),
    row(paid ? 'order.total_paid' : 'order.total', money(total, currency)),
    back && row(state === 'refunding' ? 'order.refunding' : 'order.refunded', money(back, currency)));
  if (rows.textContent !== $('receipt').textContent) $('receipt').replaceChildren(rows); // keeps a selection
}

export class OrderPage {
  #id;
  #path;
  #event = {};
  #offered = new Set(); // tickets that were offered at the last update
  #offer = new SeatOffer();
  #acted = null; // the ticket of the last pressed button, and its seat
  #seat = '';
  #mailChecks = 0;
  #hasCodes = false;
  #checkCancelled;
  #email = ''; // as typed at this tab's checkout

  constructor(id) {
    this.#id = id;
    this.#path = `/v1/orders/${id}`;
  }

  /** Shows the order and keeps it up to date. */
  async follow() {
    const first = await orderOf(this.#id);
    this.#event = await Promise.race([eventOf(first.event), sleep(3000).then(() => ({}))]); // tickets do not wait long
    this.#checkCancelled = watchCancellation(first.event, (at) => {
      this.#event = {...this.#event, cancelled_at: at};
      wake();
    });
    let wait = await this.#show(first, 0);
    for (let round = 1, order = first; ; round += 1) {
      let changed = await this.#awaitChange(order, wait);
      wait = await readAgain(async () => {
        order = changed ?? await orderOf(this.#id);
        changed = null;
        return this.#show(order, round);
      });
    }
  }

  /**
   * Waits for the next update. While the order is being paid, it sends a long poll and returns the changed order. If
   * the poll fails or brings no change, the pause follows it.
   */
  async #awaitChange(order, pause) {
    if (!settling.includes(order.state) || order.offer) return nap(pause);
    const stop = new AbortController();
    let changed = null;
    get(`${this.#path}?wait_s=10`, {signal: stop.signal}).catch(() => ({body: {}})).then(async ({body}) => {
      if (body.version > order.version || body.offer) changed = body;
      else await sleep(pause);
      if (!stop.signal.aborted) wake();
    });
    await nap(Infinity);
    stop.abort();
    return changed;
  }

  /** Shows the current order; returns the milliseconds until the next update. */
  async #show(order, round) {
    if (['paid', 'issued'].includes(order.state)) releaseSlot(order);
    const ended = ['expired', 'cancelled', 'refunding', 'refunded'].includes(order.state);
    if (ended && order.refunds && !this.#event.cancelled_at) await this.#checkCancelled();
    this.#unmaskEmail(order);
    const tickets = hasTickets.includes(order.state) && await this.#tickets(order);
    showReceipt(order);
    if (this.#event.cancelled_at) return this.#showCancelled(order, ended);
    showDeadline(order);
    if (order.state === 'pending_payment') {
      showPending(order);
      return Math.max(order.hold_until_in_s ?? 0, 1) * 1000 + 1500;
    }
    const moving = Math.min(600 + round * 200, 5000) * (0.75 + Math.random() * 0.5);
    if (this.#offer.show(order)) return moving;
    if (tickets) {
      await this.#ways(order, tickets.filter((ticket) => ticket.state === 'valid'));
      if (order.state === 'refunding') return moving;
      return this.#offered.size ? offerPatience : this.#mailWait(order);
    }
    const over = ['expired', 'cancelled'].includes(order.state);
    if (order.state === 'paying') showPaying(order);
    else {
      say(...wordsOf(order.state), {busy: !over});
      buttons([over && await this.#wayToShop(order)]);
    }
    return !over ? moving : order.payments?.length ? latePatience : Infinity;
  }

  /** Shows an order of a cancelled event, with nothing to pay or buy. Returns the pause until the next update. */
  #showCancelled(order, ended) {
    showDeadline({...order, state: 'cancelled', offer: null});
    $('offer').hidden = true;
    say(t('sale.cancelled_title'), cancelledLead(order));
    buttons([], hasTickets.includes(order.state) ? [[t('order.receipt'), download(`${this.#path}/receipt.pdf`)]] : []);
    return ended && order.state !== 'refunding' ? Infinity : latePatience;
  }

  /** The link for an order without tickets: to other seats, to the waitlist, or back to the event after the sale. */
  async #wayToShop(order) {
    const {body} = await get(`/v1/events/${order.event}/availability`).catch(() => ({body: {}}));
    if (body.state === 'closed') return toEvent;
    const {free = 1, held} = body.totals ?? {};
    if (free || held || body.with_code) return [t('order.other_seats'), buyPath()];
    note(t('order.sold_out'));
    return [t('sale.wait'), buyPath()];
  }

  /** Replaces the API's abbreviated address with the one that the buyer has just typed, so that a typo is visible. */
  #unmaskEmail(order) {
    const {order: id, fields} = loadVisit();
    if (id === order.id && hasTickets.includes(order.state)) {
      this.#email = fields?.email.trim() ?? '';
      saveVisit(null);
    }
    // Support may have corrected the address since.
    const domain = (address) => address?.split('@').pop().toLowerCase();
    if (this.#email && domain(this.#email) === domain(order.mail?.to)) order.mail.to = this.#email;
  }

  /** The pause doubles while the mail is queued, so that a slow mail server does not make all buyers load the API. */
  #mailWait({mail}) {
    this.#mailChecks = mail?.state === 'queued' ? this.#mailChecks + 1 : 0;
    return this.#mailChecks ? Math.min(1000 * 2 ** this.#mailChecks, mailPatience) : Infinity;
  }

  /** The heading and the actions for an order that has these valid tickets here. */
  async #ways(order, valid) {
    const live = order.lines.some((line) => !line.state);
    say(...headline(order, live, valid));
    const receipt = [t('order.receipt'), download(`${this.#path}/receipt.pdf`)];
    if (!valid.length) return buttons([live ? toEvent : await this.#wayToShop(order), receipt]);
    return buttons([
      [t('ticket.save'), download(`${this.#path}/tickets.pdf`)],
      [t('ticket.calendar'), download(`${this.#path}/calendar.ics`)],
      order.mail && [t('mail.again'), () => this.#mailAgain()],
    ], [[t('ticket.print'), () => print()], receipt, [t('link.elsewhere'), () => this.#linkElsewhere()]]);
  }

  /** Loads the tickets until they are there, shows them, and returns them. */
  async #tickets(order) {
    const path = `${this.#path}/tickets${this.#hasCodes ? '' : '?include=svg'}`;
    let {body} = await get(path);
    for (let tries = 0; order.state === 'issued' && !body.tickets?.length; tries += 1) {
      if (tries > 60) throw new Problem(500);
      await sleep(1000);
      ({body} = await get(path));
    }
    this.#hasCodes = true;
    const list = (body.tickets ?? []).map((ticket) => voidIfCancelled(ticket, this.#event));
    const taken = list.filter((one) => one.void_reason === 'transferred' && this.#offered.has(one.id));
    this.#offered = new Set(list.filter((one) => one.offer).map((one) => one.id));
    await showTickets(list, {event: this.#event, rules: body.rules, order, changed: this.#changed.bind(this)});
    if (taken.length) note(t('give.accepted', {place: taken.map(placeText).join('; ')}));
    const isResult = (one) => one.id === this.#acted || (one.seat === this.#seat && one.state === 'valid');
    if (this.#acted) focusOn(list.find(isResult)?.id);
    this.#acted = null;
    return list;
  }

  /** Reloads everything after a change of a ticket. */
  #changed(ticket, instead) {
    this.#acted = instead?.id ?? ticket.id;
    this.#seat = ticket.seat;
    wake();
  }

  async #mailAgain() {
    const {body} = await post(`${this.#path}/mails`, {}).catch((problem) => {
      throw problem.status === 429 ? new Problem(429, {type: 'mail-limit'}) : problem;
    });
    note(sentences(t('mail.queued', body), t('mail.spam')));
    wake();
  }

  /** Makes a link that opens this order on another device, and copies it. */
  async #linkElsewhere() {
    const {body} = await post(`${this.#path}/links`, {});
    const url = new URL(body.url, location.href).href;
    note(...linkField('order-link', sentences(await copied(url) && t('link.copied'), t('link.how')), url));
    $('order-link').focus();
  }
}
