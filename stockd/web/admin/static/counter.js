// The counter of the box office: choose places, take the money, hand out the tickets.
import {ask, get, post, allEvents, keepFresh, pathOf, pause} from './api.js';
import {billingFields, billingOf} from './billing.js';
import {element, fill, div, button, card, hint, redraw, table, twoLines} from './dom.js';
import {form, field, choice, check, grid, group, wrong, more} from './form.js';
import {cost, count, howToWrite, minorOf, money, number, placeOf, when, wordFor, zoneOf} from './format.js';
import {colourOf} from './hall.js';
import {SeatMap} from './seatmap.js';
import {Stock, legend, stateWords} from './stock.js';
import {methods, papers, till} from './till.js';

/** One sale after another, in three steps: choose, pay, done. */
class Counter {
  #panel = element('div', {id: 'sale'});
  #allocation = 'public';
  #form = null; // of the first step
  #picked = 0;
  #putBack = null; // frees the places of the second step

  constructor(stock, sold, signal) {
    const {event, hall} = stock;
    Object.assign(this, {stock, event, sold});
    this.types = event.types.filter((type) => !event.access?.some((a) => a.type === type && a.access === 'nobody'));
    this.map = new SeatMap(hall, {signal, look: (place) => this.#look(place), changed: () => this.#chosen(),
      pressed: (area) => { this.map.clear(); this.#form.elements.where.value = `area:${area.id}`; }});
    const key = hall.categories.flatMap((category, i) => {
      const price = event.prices.find((p) => p.category === category);
      return price ? [[`${category} ${money(cost(price), event.currency)}`, colourOf(i)]] : [];
    });
    this.root = div('split', div('card', legend(key, 'Sold, or of another allocation'), this.map.root), this.#panel);
    this.#choose();
    keepFresh(signal, () => this.#refresh(), stock.every);
    signal.addEventListener('abort', () => this.#putBack?.().catch(console.warn)); // else the hold expires
  }

  async #refresh() {
    await this.stock.read();
    this.map.choose([]);
  }

  #look(place) {
    const colour = colourOf(this.stock.hall.categories.indexOf(place.category));
    if (!place.allocation) {
      const share = this.stock.shares(place).find((s) => s.name === this.#allocation);
      return {colour, note: `${number(share?.free ?? 0)} free`};
    }
    return {colour, state: place.allocation.name === this.#allocation ? place.state : 'sold',
      text: `${place.category} · ${place.allocation.name} · ${stateWords[place.state]}`};
  }

  #step(title, ...content) {
    const heading = fill(this.#panel, card(title, content)).querySelector('h2');
    heading.tabIndex = -1;
    heading.focus({preventScroll: true});
  }

  /** Has the number of tickets follow the seats that are chosen on the map. */
  #chosen() {
    const {size} = this.map.chosen;
    const [first, ...others] = this.#form.querySelectorAll('[name^=count-]');
    if (size !== this.#picked) first.value = Math.max(0, size - others.reduce((n, o) => n + Number(o.value), 0));
    this.#picked = size;
    this.#form.elements.where.disabled = size > 0;
    redraw(this.#form.querySelector('.hint'), size,
      () => !this.event.goods && (size ? `${count(size, 'seat')} chosen on the map.` : 'Or choose seats on the map.'));
  }

  #wish(v) {
    const counts = this.types.map((type, i) => ({type, quantity: Number(v[`count-${i}`])})).filter((c) => c.quantity);
    const types = counts.flatMap((c) => Array(c.quantity).fill(c.type));
    const seats = [...this.map.chosen];
    if (!types.length) throw new Error(wordFor(this.event, 'Enter the number of tickets.'));
    if (seats.length && seats.length !== types.length) {
      throw new Error(`You have chosen ${count(seats.length, 'seat')} for ${count(types.length, 'ticket')}.`);
    }
    if (seats.length) return {items: seats.map((seat, i) => ({seat: seat.id, type: types[i]}))};
    const [kind, name] = v.where.split(/:(.*)/s);
    if (kind === 'area') return {items: counts.map((c) => ({...c, area: name}))};
    return {best_available: {quantity: types.length, types, categories: name ? [name] : undefined}};
  }

  #choose() {
    const {event, hall, allocations} = this.stock;
    const seated = [...new Set(hall.seats.filter((s) => s.state !== 'unpriced').map((s) => s.category))];
    const where = [...seated.length ? [['best:', 'Best seats']] : [],
      ...seated.map((c) => [`best:${c}`, `Best in ${c}`]),
      ...hall.areas.map((a) => [`area:${a.id}`, event.goods ? a.name : `${a.name} (standing)`])];
    const action = async (v) => {
      const buyer = v.documents ? {documents: v.documents.split(/\s*\n\s*/)} : undefined;
      this.#pay(await post(pathOf(event, '/holds'), {...this.#wish(v), allocation: v.allocation, buyer}));
      this.map.clear();
      await this.#refresh();
    };
    this.#form = form({id: 'choose', submit: 'Go to payment', action},
      grid(this.types.map((type, i) => field(type, `count-${i}`, {type: 'number', min: 0, max: 64, placeholder: 0}))),
      choice('Allocation', 'allocation', allocations.filter((a) => a.access !== 'nobody').map((a) => a.name),
        {value: this.#allocation, onchange: (e) => { this.#allocation = e.target.value; this.map.clear(); }}),
      choice(event.goods ? 'Item' : 'Where', 'where', where), hint(),
      event.limits.document > 0 && field('ID documents', 'documents',
        {rows: 2, help: wordFor(event, 'A line for each ticket')}));
    [this.#putBack, this.#picked] = [null, 0];
    this.#step(wordFor(event, 'Tickets'), this.#form);
    this.#chosen();
  }

  #pay(hold) {
    const {currency} = this.event;
    const total = hold.items.reduce((n, item) => n + cost(item.price), 0);
    const shown = hold.items.reduce((n, {category, type, price}) =>
      n + cost(this.event.prices.find((p) => p.category === category && p.type === type) ?? price), 0);
    let order = null;
    const read = () => get(`/v1/orders/${order.id}`);
    const unpaid = (o) => ['pending_payment', 'paying'].includes(o.state);
    const action = async ({method, given, reference, reason, name, email, ...values}) => {
      const change = method === 'cash' && given ? minorOf(given, currency) - total : 0;
      if (Number.isNaN(change)) throw wrong('given', howToWrite(currency));
      if (change < 0) throw wrong('given', `${money(-change, currency)} is missing.`);
      this.#putBack = null; // from here on it may be paid
      const billing = billingOf('buyer/billing/', values);
      order = await (order ? read() : post(`/v1/holds/${hold.id}/order`, {buyer: {name, email, billing}}));
      if (unpaid(order)) await post(`/v1/orders/${order.id}/payments`, {provider: 'desk', method, reference, reason});
      for (let n = 0; (order = await read()).state === 'paid' && n < 20; n += 1) await pause(150);
      await this.#done(order, change);
    };
    const back = async () => {
      if (order && ['paid', 'issued'].includes((order = await read()).state)) return this.#done(order, 0);
      await (order ? unpaid(order) && post(`/v1/orders/${order.id}/cancel`) : release());
      this.#choose();
      return this.#refresh();
    };
    const release = () => ask('DELETE', `/v1/holds/${hold.id}`).catch((e) => { if (e.status !== 410) throw e; });
    const extra = div('');
    const extras = {
      cash: field('Cash given', 'given', {inputMode: 'decimal', help: 'Optional: to work out the change'}),
      card: field('Number of the slip', 'reference', {maxLength: 64, help: 'Take the payment on the terminal first.'}),
      invoice: field('Number of the invoice', 'reference', {maxLength: 64}),
      free: field('Why is it free?', 'reason', {maxLength: 200, required: true}),
    };
    this.#putBack = release;
    this.#step('Payment', form({id: 'pay', submit: 'Complete the sale', action, others: button('Back', back)},
      table(wordFor(this.event, 'Tickets'), [this.event.goods ? 'Item' : 'Place', '#Price'],
        hold.items.map((item) => [twoLines(placeOf(item), item.type), money(cost(item.price), currency)])),
      div('', div('big', money(total, currency)), hint(hold.together === false && 'The seats are not side by side. ',
        shown !== total && `The price has changed from ${money(shown, currency)} since this page was loaded. `,
        `Kept until ${new Date(hold.expires_at).toLocaleTimeString([], {timeStyle: 'short'})}.`)),
      group('Paid by', div('methods', Object.entries(methods).map(([value, text]) => check(text, 'method',
        {type: 'radio', value, checked: value === 'cash', onchange: () => fill(extra, extras[value])})))),
      fill(extra, extras.cash),
      more('Buyer (optional)', field('Name', 'name', {maxLength: 200, help: 'Support finds the order by it.'}),
        field('E-mail address', 'email', {inputMode: 'email', spellcheck: false})),
      more('Invoice for a company', ...billingFields('buyer/billing/'))));
  }

  async #done(order, change) {
    if (!['paid', 'issued'].includes(order.state)) throw new Error(`Nothing was sold: the order is ${order.state}.`);
    this.#step(`Sold: order ${order.number}`,
      hint(`${count(order.lines.length, wordFor(this.event, 'ticket'))} for ${money(order.total, order.currency)}`),
      change > 0 && div('big', `Change: ${money(change, order.currency)}`),
      div('buttons', papers(order.id, order.number, this.event.goods)),
      button('Next customer', () => this.#choose(), {className: 'primary'}));
    await Promise.all([this.#refresh(), this.sold()]);
  }
}

/** A note for an event that is not on sale online: how long the counter sells, or why it does not. */
function hours(event) {
  const note = (text) => element('p', {id: 'hours', className: 'card'}, text);
  const until = event.box_office_until && when(event.box_office_until, zoneOf(event));
  if (event.cancelled_at) return note('This event is cancelled.');
  if (event.box_office_state === 'on_sale') {
    return event.state === 'closed' && note(`Online sales have ended. The counter sells until ${until}.`);
  }
  return note(Date.parse(event.box_office_until) <= Date.now()
    ? `This event ended on ${until}. If it lasts longer, an organiser changes its End under Details.`
    : 'Sales are not open. An organiser can open them.');
}

export async function counterPage({put, go, query, signal}) {
  const all = await allEvents();
  const report = await till(all);
  const events = all.filter((e) => e.box_office_state === 'on_sale' || e.slug === query.get('event'));
  const event = events.find((e) => e.slug === query.get('event')) ?? events[0];
  const options = events.map((e) => [e.slug, e.goods ? e.name : `${e.name} · ${when(e.starts_at, zoneOf(e))}`]);
  const sale = event ? new Counter(await Stock.of(event), report.refresh, signal).root
    : element('p', {className: 'card empty'}, 'No event is on sale. The counter sells while sales are open, until the '
      + 'event ends.');
  put(div('heading', element('h1', {}, 'Counter'), event && choice('Event', 'event', options,
    {value: event.slug, onchange: (e) => go(`/admin/counter?event=${e.target.value}`)})),
    div('stack', event && hours(event), sale, report.cards));
}
