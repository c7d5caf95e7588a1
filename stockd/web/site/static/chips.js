// The price chips: the map's legend, and the filter for the map and for "Best seats".
import {$, make} from './dom.js';
import {swatch} from './draw.js';
import {dotted} from './place.js';
import {scarcityText, supply} from './house.js';
import {priceNodes} from './price.js';

export class Chips {
  #pressed = new Set();
  #chips;
  #house;

  /** Calls `changed` when the filter changes. */
  constructor(house, changed) {
    this.#house = house;
    this.#chips = house.categories.flatMap((category) => {
      const {index, name} = category;
      const zones = house.zones.filter((zone) => zone.category === index);
      if (!zones.length || !house.sold.has(index)) return [];
      const [price, note] = [make('strong'), make('small')];
      const button = make('button', {type: 'button', className: 'chip', value: name, ariaPressed: false},
        swatch(category), price, ' ', note);
      button.addEventListener('click', () => {
        if (!this.#pressed.delete(index)) this.#pressed.add(index);
        button.ariaPressed = this.#pressed.has(index);
        changed();
      });
      return {index, button, price, note, zones};
    });
    $('cats').replaceChildren(...this.#chips.map((chip) => chip.button));
    this.refresh();
  }

  /** Whether the filter lets a category through. With no chip pressed, it lets all through. */
  wanted = (category) => !this.#pressed.size || this.#pressed.has(category);

  refresh() {
    const house = this.#house;
    const all = supply(house.zones);
    if (!all.free && !all.held) this.#pressed.clear(); // a sold-out event hides the chips with the map
    for (const {index, button, price, note, zones} of this.#chips) {
      button.ariaPressed = this.#pressed.has(index);
      price.replaceChildren(...priceNodes(house.priceText(index), house.listPriceText(index, house.typesOf(index)[0])));
      const {free} = supply(zones);
      const state = scarcityText(zones);
      note.textContent = dotted(button.value, state);
      button.dataset.left = free ? state ? 'few' : 'many' : 'none';
    }
  }
}
