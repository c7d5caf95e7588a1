// The party: one stepper for each ticket type.
import {make} from './dom.js';
import {makeStepper} from './stepper.js';
import {t} from './text.js';
import {typeName} from './words.js';

const adults = 2; // initial number of the first type

export class Party {
  /**
   * In `host`, for some ticket types. `price` returns the text of a type's price, `most` is the maximum number of
   * tickets; `mayAdd(size)` checks the limit; `changed` is called after each step.
   */
  constructor(host, types, {price, most, mayAdd, changed}) {
    this.counts = new Map(types.map((type, i) => [type, i ? 0 : Math.min(adults, most)]));
    const prices = new Map(types.map((type) => [type, make('small')]));
    this.showPrices = () => prices.forEach((label, type) => label.replaceChildren(price(type)));
    this.showPrices();
    host.replaceChildren(...types.map((type) => {
      const name = types.length > 1 ? typeName(type.name) : t('buy.quantity');
      const stepper = makeStepper(name, (by) => {
        if (by > 0 && !mayAdd(this.size)) return;
        this.counts.set(type, Math.max(this.counts.get(type) + by, 0));
        stepper.show(this.counts.get(type));
        changed();
      });
      stepper.show(this.counts.get(type));
      return make('div', 'row', make('span', 'what', name, prices.get(type)), stepper.node);
    }));
  }

  get size() { return [...this.counts.values()].reduce((sum, n) => sum + n, 0); }

  /** The chosen types with their numbers. */
  get wanted() { return [...this.counts].filter(([, n]) => n); }

  /** What the party pays in a category; NaN if that lacks one of its types. */
  cost = (house, category) => this.wanted.reduce((sum, [type, n]) => sum + n * house.price(category, type), 0);
}
