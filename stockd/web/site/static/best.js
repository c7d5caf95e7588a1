// The form for the best available seats, within the prices that the chips let through.
import {$} from './dom.js';
import {notice} from './notice.js';
import {Party} from './party.js';
import {sentences, t} from './text.js';
import {list, typeName} from './words.js';

export class Best {
  constructor(shop, changed) {
    const {house} = shop;
    Object.assign(this, {shop, house, zones: house.sections.flatMap((s) => s.zones)});
    this.seated = house.categories.filter((c) => house.sold.has(c.index) && this.#zonesOf(c).length);
    const types = house.types.filter((type) => house.lowest(type, this.seated) < Infinity);
    const price = (type) => t('buy.from', {price: house.money(house.lowest(type, this.seated))});
    this.party = new Party($('party'), types, {price, most: shop.most(), mayAdd: shop.mayAdd, changed});
    $('spaces').hidden = !house.hasSpaces;
  }

  #zonesOf = (category) => this.zones.filter((zone) => zone.category === category.index);

  /** The seated categories that pass the filter. */
  get filtered() { return this.seated.filter((c) => this.shop.chips.wanted(c.index)); }

  /** Those of them that sell all the party's ticket types. */
  get #fitting() { return this.filtered.filter((c) => this.party.cost(this.house, c.index) >= 0); }

  /** The least and the most that the party may pay. */
  get total() {
    const left = this.#fitting.filter((c) => this.#zonesOf(c).some((zone) => zone.free));
    return this.house.range(left.map((c) => this.party.cost(this.house, c.index)));
  }

  /** Whether the party fits some categories, but none of them has a free seat. */
  get mustWait() { return this.#fitting.length > 0 && !this.total; }

  /** Says where the search will look. */
  draw() {
    const {filtered} = this;
    const names = (categories) => list(categories.map((c) => c.name));
    const lacks = this.party.wanted.flatMap(([type]) => {
      const without = filtered.filter((c) => this.house.price(c.index, type) === undefined);
      return without.length ? t('buy.lacks', {type: typeName(type.name), names: names(without)}) : [];
    });
    const some = filtered.length && filtered.length < this.seated.length;
    const where = some ? t('buy.best_in', {names: names(filtered)}) : !this.mustWait && t('buy.best_hint');
    $('best-title').textContent = t(this.mustWait ? 'buy.seats' : 'buy.best');
    $('cats-for').textContent = sentences(where, ...lacks);
  }

  find() {
    const {party} = this;
    const categories = this.#fitting.map((c) => c.name);
    if (!party.size) return notice(t('buy.need_ticket'));
    if (!categories.length) return notice(t('buy.no_category'));
    return this.shop.hold({best_available: {
      quantity: party.size, types: party.wanted.flatMap(([type, n]) => Array(n).fill(type.name)),
      together: $('together').value, accessible: $('accessible').checked ? 1 : 0,
      ...(categories.length < this.seated.length && {categories}),
    }}, this.mustWait);
  }
}
