// Connects the map and the controls of one event to a selection.
/** @import {Control} from './controls.js' */
/** @import {Selection} from './selection.js' */
/** @import {House, Item, Part, Seat, TicketType} from './types.js' */
import {make} from '../dom.js';
import {SeatMap} from '../map.js';
import {placeText} from '../place.js';
import {t} from '../text.js';
import {list} from '../words.js';
import {makeAreaRow, makeLegend, makeSeatRow, makeToolbar} from './controls.js';

/**
 * @typedef {object} Host
 * @property {Selection} selection
 * @property {() => number} max the maximum number of tickets
 * @property {() => boolean} disabled whether the selection is frozen
 * @property {() => void} report is called whenever the selection may have changed
 * @property {AbortSignal} signal stops the map
 */

export class Picker {
  #host;
  /** @type {SeatMap | undefined} An event whose areas have no shapes has no map. */
  #map;
  /** @type {Control[]} */
  #controls = [];
  /** @type {Map<string, Control>} */
  #seatRows = new Map();
  /** @type {Map<Part, HTMLElement>} The first row of each area. */
  #areaRows = new Map();
  /** @type {HTMLElement} */
  #seatList = make('ul', {className: 'rows', tabIndex: -1, ariaLabel: t('buy.picked')});
  #notice = make('p', {className: 'notice', role: 'status'});

  /**
   * @param {HTMLElement} body must be in the document, because the map measures it
   * @param {House} house
   * @param {Host} host
   */
  constructor(body, house, host) {
    this.house = house;
    this.selection = host.selection;
    this.#host = host;
    const areaList = make('ul', 'rows');
    for (const area of house.areas) {
      const rows = house.typesOf(area.category).map((type) => makeAreaRow(this, area, type));
      areaList.append(...rows.map((row) => row.node));
      this.#controls.push(...rows);
      this.#areaRows.set(area, rows[0]?.node);
    }
    body.replaceChildren(this.#notice, areaList, this.#seatList);
    if (house.parts.some((part) => part.box)) this.#addMap(body);
  }

  /** @param {HTMLElement} body */
  #addMap(body) {
    const frame = make('div', {className: 'map', dir: 'ltr'});
    const toolbar = makeToolbar(this, () => map);
    this.#controls.push(toolbar);
    body.prepend(toolbar.node, frame, makeLegend(this.house));
    const map = new SeatMap(frame, this.house, {
      toggle: (/** @type {Seat} */ seat) => this.toggleSeat(seat),
      area: (/** @type {Part} */ area) => this.#showArea(area),
      moved: toolbar.update,
      chosen: (/** @type {string} */ label) => Boolean(this.selection.findSeat(label)),
      mine: () => this.selection.seats.map((item) => item.seat),
      standing: (/** @type {Part} */ area) => this.selection.countUnits(area.id) > 0,
      wanted: () => true,
      signal: this.#host.signal,
    });
    this.#map = map;
  }

  get disabled() { return this.#host.disabled(); }

  /** @param {Seat} seat */
  toggleSeat(seat) {
    if (this.disabled) return;
    const item = this.selection.findSeat(seat.id);
    if (!item && !this.#checkLimit()) return;
    if (item) this.selection.removeOne(item);
    else this.selection.items.push({seat: seat.id, type: this.house.typesOf(seat.category)[0].name});
    this.#finishEdit();
  }

  /**
   * @param {Seat} seat
   * @param {string} type
   */
  setType(seat, type) {
    const item = this.selection.findSeat(seat.id);
    if (item) item.type = type;
    this.#finishEdit();
  }

  /**
   * @param {Part} area
   * @param {TicketType} type
   */
  addUnit(area, type) {
    if (this.disabled || this.selection.countUnits(area.id) >= area.zones[0].free || !this.#checkLimit()) return;
    const item = this.selection.findUnits(area.id, type.name);
    if (item) item.quantity += 1;
    else this.selection.items.push({area: area.id, quantity: 1, type: type.name});
    this.#finishEdit();
  }

  /**
   * @param {Part} area
   * @param {TicketType} type
   */
  removeUnit(area, type) {
    const item = this.selection.findUnits(area.id, type.name);
    if (this.disabled || !item) return;
    this.selection.removeOne(item);
    this.#finishEdit();
  }

  /**
   * Selects the first unit of an area that was chosen on the map, and moves the focus to its stepper.
   * @param {Part} area
   */
  #showArea(area) {
    const [type] = this.house.typesOf(area.category);
    if (type && !this.selection.countUnits(area.id)) this.addUnit(area, type);
    this.#areaRows.get(area)?.querySelectorAll('button')[1].focus();
  }

  /** Reports whether another ticket may be selected, and otherwise shows the limit. */
  #checkLimit() {
    const n = this.#host.max();
    if (this.selection.size >= n) this.#notice.textContent = t('buy.limit', {n});
    return this.selection.size < n;
  }

  #finishEdit() {
    this.#notice.textContent = '';
    this.update();
  }

  /**
   * Removes unavailable and surplus tickets from the selection, shows the current state, and reports the selection.
   * @param {Iterable<Part>} [parts] the parts of the map to draw again; all by default
   */
  update(parts = this.house.parts) {
    const before = this.selection.size;
    if (!this.disabled) {
      const lost = this.selection.removeUnavailable(this.house).map((item) => this.#nameOf(item));
      if (lost.length) this.#notice.textContent = `${t('buy.taken')}: ${list([...new Set(lost)])}`;
      this.selection.trim(this.#host.max());
    }
    this.#map?.refresh(this.selection.size === before ? [...parts] : this.house.parts);
    this.#updateSeatRows();
    for (const control of [...this.#controls, ...this.#seatRows.values()]) control.update();
    this.#host.report();
  }

  /** @param {Item} item */
  #nameOf(item) {
    if ('area' in item) return this.house.areas.find((area) => area.id === item.area)?.title ?? item.area;
    return placeText(this.house.seats.get(item.seat) ?? item);
  }

  /** Adds and removes rows. The other rows keep their elements, which may have the focus. */
  #updateSeatRows() {
    for (const [label, row] of this.#seatRows) {
      if (this.selection.findSeat(label)) continue;
      if (row.node.matches(':focus-within')) this.#seatList.focus({preventScroll: true});
      row.node.remove();
      this.#seatRows.delete(label);
    }
    for (const item of this.selection.seats) {
      const seat = this.house.seats.get(item.seat);
      if (!seat || this.#seatRows.has(seat.id)) continue;
      const row = makeSeatRow(this, seat);
      this.#seatRows.set(seat.id, row);
      this.#seatList.append(row.node);
    }
  }
}
