// General admission: a list of each area's ticket types, with their prices, days and quantities.
/** @import {House, Part, TicketType} from './embed/types.js' */
import {daysText} from './days.js';
import {make} from './dom.js';
import {swatch} from './draw.js';
import {leftText, scarcityText} from './house.js';
import {dotted} from './place.js';
import {priceNodes} from './price.js';
import {makeStepper} from './stepper.js';
import {t} from './text.js';
import {typeName} from './words.js';

/**
 * @typedef {object} Host
 * @property {House} house
 * @property {() => object | undefined} event returns the event's document, if it has loaded
 * @property {() => boolean} mayAdd reports whether another ticket may be selected, and otherwise shows the limit
 * @property {() => void} changed is called after each change of a quantity
 */

/** One ticket type of an area. If the area has no free units, a waitlist button replaces the stepper. */
class Row {
  quantity = 0;
  #host;
  #used = false; // a stepper that the visitor has used stays, because it may have the focus
  #days = make('small');
  #price = make('span', 'price');
  #stepper;
  #wait;

  /**
   * @param {Host} host
   * @param {Part} area
   * @param {TicketType} type
   * @param {(Node | string)[]} title
   */
  constructor(host, area, type, title) {
    this.#host = host;
    this.area = area;
    this.type = type;
    const name = dotted(area.title, host.house.types.length > 1 && typeName(type.name));
    this.#stepper = makeStepper(name, (by) => this.#step(by));
    const ariaLabel = dotted(t('sale.wait'), name);
    this.#wait = make('button', {type: 'button', className: 'button quiet', ariaLabel, onclick: () => this.select()},
      t('sale.wait'));
    /** @type {HTMLElement} */
    this.node = make('div', 'row', make('div', 'what', ...title, this.#days, this.#price),
      this.#stepper.node, this.#wait);
  }

  /** @param {number} by */
  #step(by) {
    if (by > 0 && !this.#host.mayAdd()) return;
    this.#used = true;
    this.quantity = Math.max(this.quantity + by, 0);
    this.#host.changed();
  }

  /** Selects one ticket unless there are some, and moves the focus to the stepper. */
  select() {
    if (!this.quantity) this.#step(1);
    this.#stepper.more.focus();
  }

  get cost() { return this.quantity * this.#host.house.price(this.area.category, this.type); }

  update() {
    const {house} = this.#host;
    const {category, zones: [{free}]} = this.area;
    this.#days.textContent = daysText(this.#host.event(), this.type.name);
    this.#days.hidden = !this.#days.textContent;
    this.#price.replaceChildren(
      ...priceNodes(house.money(house.price(category, this.type)), house.listPriceText(category, this.type)));
    this.#stepper.show(this.quantity);
    this.#stepper.node.hidden = !free && !this.#used;
    this.#wait.hidden = !this.#stepper.node.hidden;
  }
}

export class AreaList {
  /** @type {Row[]} */
  #rows = [];
  /** @type {Map<Part, HTMLElement>} The availability label of each area that is on sale. */
  #badges = new Map();

  /**
   * @param {HTMLElement} list
   * @param {Host} host
   */
  constructor(list, host) {
    const {house} = host;
    for (const area of house.areas.filter(({category}) => house.sold.has(category))) {
      const types = house.typesOf(area.category);
      const badge = make('span', 'badge');
      const heading = make('div', 'name', swatch(house.categories[area.category]), make('h3', '', area.title), badge);
      const single = types.length === 1;
      const rows = types.map((type) => new Row(host, area, type, [single && heading,
        (!single || type !== house.types[0]) && make('span', 'type', typeName(type.name))]));
      list.append(make('li', '', !single && heading, ...rows.map((row) => row.node)));
      this.#rows.push(...rows);
      this.#badges.set(area, badge);
    }
  }

  /** The areas that are on sale. */
  get areas() { return [...this.#badges.keys()]; }

  /** The rows with a quantity. */
  get selected() { return this.#rows.filter((row) => row.quantity); }

  /**
   * Counts the selected tickets of one area, or of all.
   * @param {Part} [area]
   */
  count(area) { return this.#rows.reduce((n, row) => n + (!area || row.area === area ? row.quantity : 0), 0); }

  /** Whether the selection exceeds the free units of an area. */
  get exceedsSupply() { return this.areas.some((area) => this.count(area) > area.zones[0].free); }

  /**
   * Moves the focus to an area's quantity, and selects its first ticket if it has none.
   * @param {Part} area
   */
  select(area) { [...this.selected, ...this.#rows].find((row) => row.area === area)?.select(); }

  update() {
    for (const row of this.#rows) row.update();
    for (const [area, badge] of this.#badges) {
      const [{free}] = area.zones;
      badge.textContent = this.count(area) >= free ? leftText(area.zones) : scarcityText(area.zones);
      badge.classList.toggle('none', !free);
    }
  }
}
