// The stock of an event on its hall: the allocation and the state of each seat.
import {get, pathOf} from './api.js';
import {element} from './dom.js';
import {hallOfMap, swatch} from './hall.js';

const namesMax = 63_000; // bytes
const states = ['free', 'held', 'held', 'sold'];
export const stateWords = {free: 'free', held: 'in a basket', sold: 'sold', unpriced: 'without a price'};

export class Stock {
  #reads = 0;
  #shown = 0;

  static async of(event) {
    const stock = Object.assign(new Stock(), {event, hall: hallOfMap(await get(pathOf(event, '/map')))});
    await stock.read();
    return stock;
  }

  /** Milliseconds between two readings. Each one reads all seats from the ledger. */
  get every() { return 3000 + this.hall.seats.length / 5; }

  async read() {
    const n = this.#reads += 1;
    const {allocations, seats = {}} = await get(pathOf(this.event, '/allocations'), {seats: 1});
    if (n < this.#shown) return; // a later answer came first
    this.#shown = n;
    const owners = new Map(allocations.flatMap((a, no) => (a.seats ?? []).map((id) => [id, no])));
    const bits = new Map(Object.entries(seats).map(([segment, text]) => [Number(segment), atob(text)]));
    const priced = new Set(this.event.prices.map((p) => p.category));
    this.allocations = allocations.map((a, no) => ({...a, no, seats: undefined}));
    for (const seat of this.hall.seats) {
      const state = (bits.get(seat.segment)?.charCodeAt(seat.index >> 2) >> (2 * (seat.index % 4))) & 3;
      seat.state = priced.has(seat.category) ? states[state] : 'unpriced';
      seat.allocation = this.allocations[owners.get(seat.id) ?? 0];
    }
  }

  /**
   * Seats as a move names them. Whole sections and rows of one allocation go by their own names, so that a large
   * selection fits into a request. In a large selection a row is whole without its seats that are taken.
   */
  namesOf(seats) {
    const chosen = new Set(seats);
    const from = seats[0].allocation.name;
    const mixed = seats.some((s) => s.allocation.name !== from);
    const stays = (s) => seats.length > 1000 && (s.state !== 'free' || s.allocation.name !== from);
    const whole = (list) => !mixed && list.some((s) => chosen.has(s)) && list.every((s) => chosen.has(s) || stays(s));
    const names = {from: mixed ? undefined : from};
    const add = (kind, name) => (names[kind] ??= []).push(name);
    for (const {id, rows} of this.hall.sections) {
      if (whole([...rows.values()].flat())) {
        add('sections', id);
        continue;
      }
      for (const [row, list] of rows) {
        if (whole(list)) add('rows', `${id}-${row}`);
        else for (const seat of list) if (chosen.has(seat)) add('seats', seat.id);
      }
    }
    if (new Blob([JSON.stringify(names)]).size > namesMax) {
      throw new Error('These are too many single seats for one move. Select fewer, or whole rows of one allocation.');
    }
    return names;
  }

  /** The counts of an area in each allocation that has places there. */
  shares(area) {
    return this.allocations.flatMap(({name, areas}) =>
      areas.filter((a) => a.area === area.id).map((a) => ({...a, name})));
  }
}

/** The key to a map: [text, colour, mark] for free seats, then the states of the others. */
export const legend = (free, gone) => element('ul', {className: 'legend'},
  free.map(([text, ...look]) => element('li', {}, swatch(...look), text)),
  [['held', 'In a basket'], ['sold', gone]].map(([state, text]) =>
    element('li', {}, element('span', {className: `swatch ${state}`}), text)));
