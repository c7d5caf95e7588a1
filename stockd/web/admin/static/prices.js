// Prices by category and ticket type: the editor, and the tab that changes those of an event.
import {DayPicker, datesBetween} from './days.js';
import {element, fill, div, button, card, hint, table} from './dom.js';
import {form, field, check, choice, dialog, grid, wrong} from './form.js';
import {accessWords, clockOf, cost, howToWrite, major, minorOf, money, zoneOf} from './format.js';
import {review} from './sale.js';
import {computeTax, enteredAmounts, parseRate, rateHelp} from './tax.js';

const parts = {face: 'Price', fee: 'Fee', tax: 'Tax'};
const rateParts = {tax_rate: 'Tax rate', fee_tax_rate: 'Tax rate of the fee'};
const same = (a) => (b) => a.category === b.category && a.type === b.type;
const daysOf = ({days = {}}, type) => (Object.hasOwn(days, type) ? days[type] : []);

/** A price of a response as the editor would send it. */
function requestOf(price) {
  const {category, type, face, fee, tax, tax_rate: rate, fee_tax_rate: feeRate} = price;
  return rate === undefined ? {category, type, face, fee, tax} : {category, type, ...enteredAmounts(price),
    tax_rate: rate, fee_tax_rate: feeRate === rate ? '' : feeRate, tax_included: price.tax_included};
}

/** A table of prices for each ticket type. It is part of a form; currency returns the currency of the moment. */
export class PriceEditor {
  #types = [];
  #dates = [];
  #list = div('types');
  #taxFields = grid(
    field('Tax rate of all prices', 'all_tax_rate', {inputMode: 'decimal', help: 'In percent, such as 19 or 7,5'}),
    field('Tax rate of all fees', 'all_fee_tax_rate', {inputMode: 'decimal', help: 'Empty: the same as the price'}),
    check('All prices and fees include tax', 'all_tax_included'));
  #forAll = [...this.#taxFields.querySelectorAll('input')];
  root = div('stack', this.#taxFields, this.#list, div('buttons', button('Add a ticket type', () => this.#ask())));

  constructor(event, currency) {
    const {categories, types, prices = [], access = [], goods} = event;
    this.showDays(...[event.starts_at, event.ends_at].map((at) => clockOf(at, zoneOf(event))));
    if (goods) this.root.lastChild.remove(); // a sale of goods has one type
    Object.assign(this, {categories, currency, goods});
    for (const [k, part] of [...Object.keys(rateParts), 'tax_included'].entries()) {
      const [value, ...others] = new Set(prices.map((p) => requestOf(p)[part]));
      if (value !== undefined && !others.length) this.#forAll[k][part in rateParts ? 'value' : 'checked'] = value;
    }
    for (const type of types) this.#add(type, prices, access.find((a) => a.type === type)?.access, daysOf(event, type));
    for (const [k, control] of this.#forAll.entries()) control.oninput = () => this.#setAll(k);
    this.root.oninput = () => this.total();
  }

  /** Offers the days between two local times to each ticket type. */
  showDays(start, end) {
    this.#dates = datesBetween(start, end);
    for (const {days} of this.#types) days.show(this.#dates);
  }

  #ask() {
    const action = ({type}) => {
      if (!type || this.#types.some((t) => t.type === type)) throw wrong('type', 'Choose a name that is not in use.');
      this.#add(type, []);
    };
    return dialog({title: 'Add a ticket type', submit: 'Add', action},
      field('Name', 'type', {required: true, maxLength: 200, help: 'For example child, member or press'}));
  }

  #add(type, prices, value, dates = []) {
    const n = this.#types.length;
    const rows = this.categories.map((category, i) => {
      const price = prices.find(same({category, type}));
      const sent = price && requestOf(price);
      const input = (part, word, properties) => element('input', {name: `${part}-${n}-${i}`, autocomplete: 'off',
        ariaLabel: `${word}, ${category}, ${type}`, ...properties});
      const inputs = Object.entries(parts).map(([part, word]) => input(part, word, {inputMode: 'decimal',
        value: sent && (sent[part] || part === 'face') ? major(sent[part], this.currency()) : ''}));
      const rates = Object.entries(rateParts).map(([part, word], k) => input(part, word, {inputMode: 'decimal',
        value: sent ? sent[part] ?? '' : this.#forAll[k].value}));
      const included = input('tax_included', 'Tax included',
        {type: 'checkbox', checked: sent ? Boolean(sent.tax_included) : this.#forAll[2].checked});
      return {category, type, inputs, rates, included, tax: element('span'), total: element('b')};
    });
    const who = choice('Who may buy it', `access-${n}`, Object.entries(accessWords), {value});
    const days = new DayPicker(dates.map((date) => this.#dates.indexOf(date)));
    days.show(this.#dates);
    this.#types.push({type, rows, days, who: who.querySelector('select')});
    this.#list.append(element('div', {className: 'type', role: 'group', ariaLabel: type},
      !this.goods && div('heading', element('h3', {}, type), who), days.root,
      table(`Prices of ${type}`, [this.goods ? 'SKU' : 'Category', '#Price', '#Fee', '#Tax %', '#Fee tax %', 'Included',
        '#Tax', '#Buyers pay'], rows.map((r) => [r.category, r.inputs[0], r.inputs[1], ...r.rates,
        element('label', {className: 'check'}, r.included), [r.inputs[2], r.tax], r.total]))));
    this.total();
  }

  /** Copies a control of the tax for all prices, by its index, to each row. */
  #setAll(k) {
    for (const row of this.#types.flatMap((t) => t.rows)) {
      if (k < row.rates.length) row.rates[k].value = this.#forAll[k].value;
      else row.included.checked = this.#forAll[k].checked;
    }
  }

  /** A row as a price of a request, or null if it is not sold. */
  #price({category, type, inputs, rates, included}) {
    if (!inputs[0].value.trim()) return null;
    const [face, fee, tax] = inputs.map((input) => minorOf(input.value.trim() || '0', this.currency()));
    if (!rates[0].value.trim()) return {category, type, face, fee, tax};
    const [rate, feeRate] = rates.map((input) => parseRate(input.value.trim() || rates[0].value) / 1000);
    return {category, type, face, fee, tax_rate: rate, fee_tax_rate: feeRate === rate ? '' : feeRate,
      tax_included: included.checked};
  }

  /** Shows what buyers pay. With a rate, the computed tax replaces the field for its amount. */
  total() {
    const show = (amount) => (Number.isNaN(amount) ? '?' : money(amount, this.currency()));
    for (const row of this.#types.flatMap((t) => t.rows)) {
      const price = this.#price(row);
      const rated = Boolean(row.rates[0].value.trim());
      const [rate, feeRate] = row.rates.map((input) => parseRate(input.value.trim() || row.rates[0].value));
      const tax = price && rated
        ? computeTax(price.face, rate, price.tax_included) + computeTax(price.fee, feeRate, price.tax_included)
        : price?.tax;
      row.inputs[2].hidden = rated;
      row.rates[1].disabled = !rated;
      row.rates[1].placeholder = row.rates[0].value;
      row.included.disabled = !rated;
      fill(row.tax, price && rated && show(tax));
      fill(row.total, price ? show(cost({...price, tax: price.tax_included ? 0 : tax})) : 'not sold');
    }
  }

  /** The prices in minor units, and the types that have one, with access and days. Throws for a bad amount. */
  read() {
    const rows = this.#types.flatMap((t) => t.rows);
    for (const {name, value, disabled} of rows.flatMap((r) => r.rates)) {
      if (!disabled && value.trim() && Number.isNaN(parseRate(value))) throw wrong(name, rateHelp);
    }
    for (const {name, value} of rows.flatMap((r) => r.inputs).filter((input) => !input.hidden)) {
      if (value.trim() && Number.isNaN(minorOf(value, this.currency()))) throw wrong(name, howToWrite(this.currency()));
    }
    const prices = rows.map((r) => this.#price(r)).filter(Boolean);
    if (!prices.length) throw wrong('face-0-0', 'Give at least one price; 0 makes a ticket free.');
    const used = this.#types.filter((t) => prices.some((p) => p.type === t.type));
    const days = used.map((t) => [t.type, t.days.read()]).filter(([, dates]) => dates.length);
    return {prices, types: used.map((t) => t.type), access: used.map((t) => ({type: t.type, access: t.who.value})),
      days: days.length ? Object.fromEntries(days) : undefined};
  }
}

export function pricesTab(page) {
  const {event} = page;
  const editor = new PriceEditor(event, () => event.currency);
  const action = () => {
    const terms = editor.read();
    const {prices, types, access} = terms;
    const changed = prices.flatMap((p) => {
      const was = event.prices.find(same(p));
      if (was && JSON.stringify(requestOf(was)) === JSON.stringify(p)) return [];
      return was?.tax_rate === undefined ? p : {tax_rate: '', ...p}; // an omitted rate would stay
    });
    const change = {
      types: types.filter((type) => !event.types.includes(type)),
      access: access.filter((a) => a.access !== (event.access?.find((b) => b.type === a.type)?.access ?? 'everybody')),
      prices: changed,
      remove_prices: event.prices.filter((p) => !prices.some(same(p))).map(({category, type}) => ({category, type})),
      days: Object.fromEntries(types.map((type) => [type, daysOf(terms, type)])
        .filter(([type, dates]) => String(dates) !== String(daysOf(event, type)))),
    };
    return review(page, Object.fromEntries(Object.entries(change).filter(([, list]) => Object.keys(list).length)));
  };
  return card(`Prices in ${event.currency}`,
    hint('The fee is added to the price, and so is the tax unless it is included.',
      !event.goods && ' An empty price means not sold.'),
    form({id: 'prices', submit: 'Review changes', action, guard: true}, editor.root));
}
