// Prices by category and ticket type: the editor, and the tab that changes those of an event.
import {element, fill, div, button, card, hint, table} from './dom.js';
import {form, field, choice, dialog, wrong} from './form.js';
import {accessWords, cost, howToWrite, major, minorOf, money} from './format.js';
import {review} from './sale.js';

const parts = {face: 'Price', fee: 'Fee', tax: 'Tax'};
const same = (a) => (b) => a.category === b.category && a.type === b.type;

/** A table of prices for each ticket type. It is part of a form; currency returns the currency of the moment. */
export class PriceEditor {
  #types = [];
  #list = div('types');
  root = div('stack', this.#list, div('buttons', button('Add a ticket type', () => this.#ask())));

  constructor({categories, types, prices = [], access = [], goods}, currency) {
    if (goods) this.root.lastChild.remove(); // a sale of goods has one type
    Object.assign(this, {categories, currency, goods});
    for (const type of types) this.#add(type, prices, access.find((a) => a.type === type)?.access);
    this.root.oninput = () => this.total();
  }

  #ask() {
    const action = ({type}) => {
      if (!type || this.#types.some((t) => t.type === type)) throw wrong('type', 'Choose a name that is not in use.');
      this.#add(type, []);
    };
    return dialog({title: 'Add a ticket type', submit: 'Add', action},
      field('Name', 'type', {required: true, maxLength: 200, help: 'For example child, member or press'}));
  }

  #add(type, prices, value) {
    const n = this.#types.length;
    const rows = this.categories.map((category, i) => {
      const price = prices.find(same({category, type}));
      const inputs = Object.entries(parts).map(([part, word]) => element('input', {
        name: `${part}-${n}-${i}`, inputMode: 'decimal', autocomplete: 'off',
        ariaLabel: `${word}, ${category}, ${type}`,
        value: price && (price[part] || part === 'face') ? major(price[part], this.currency()) : '',
      }));
      return {category, type, inputs, total: element('b')};
    });
    const who = choice('Who may buy it', `access-${n}`, Object.entries(accessWords), {value});
    this.#types.push({type, rows, who: who.querySelector('select')});
    this.#list.append(element('div', {className: 'type', role: 'group', ariaLabel: type},
      !this.goods && div('heading', element('h3', {}, type), who),
      table(`Prices of ${type}`, [this.goods ? 'SKU' : 'Category', '#Price', '#Fee', '#Tax', '#Buyers pay'],
        rows.map((r) => [r.category, ...r.inputs, r.total]))));
    this.total();
  }

  #price({category, type, inputs}) {
    const [face, fee, tax] = inputs.map((input) => minorOf(input.value.trim() || '0', this.currency()));
    return inputs[0].value.trim() ? {category, type, face, fee, tax} : null;
  }

  /** Shows what buyers pay. */
  total() {
    for (const row of this.#types.flatMap((t) => t.rows)) {
      const price = this.#price(row);
      fill(row.total, !price ? 'not sold' : Number.isNaN(cost(price)) ? '?' : money(cost(price), this.currency()));
    }
  }

  /** The prices in minor units, and the types that have one, with their access. Throws for what is no amount. */
  read() {
    const rows = this.#types.flatMap((t) => t.rows);
    for (const {name, value} of rows.flatMap((r) => r.inputs)) {
      if (value.trim() && Number.isNaN(minorOf(value, this.currency()))) throw wrong(name, howToWrite(this.currency()));
    }
    const prices = rows.map((r) => this.#price(r)).filter(Boolean);
    if (!prices.length) throw wrong('face-0-0', 'Give at least one price; 0 makes a ticket free.');
    const used = this.#types.filter((t) => prices.some((p) => p.type === t.type));
    return {prices, types: used.map((t) => t.type), access: used.map((t) => ({type: t.type, access: t.who.value}))};
  }
}

export function pricesTab(page) {
  const {event} = page;
  const editor = new PriceEditor(event, () => event.currency);
  const action = () => {
    const {prices, types, access} = editor.read();
    const change = {
      types: types.filter((type) => !event.types.includes(type)),
      access: access.filter((a) => a.access !== (event.access?.find((b) => b.type === a.type)?.access ?? 'everybody')),
      prices: prices.filter((p) => Object.keys(parts).some((part) => event.prices.find(same(p))?.[part] !== p[part])),
      remove_prices: event.prices.filter((p) => !prices.some(same(p))).map(({category, type}) => ({category, type})),
    };
    return review(page, Object.fromEntries(Object.entries(change).filter(([, list]) => list.length)));
  };
  return card(`Prices in ${event.currency}`,
    hint('Fee and tax are added to the price.', !event.goods && ' An empty price means not sold.'),
    form({id: 'prices', submit: 'Review changes', action, guard: true}, editor.root));
}
