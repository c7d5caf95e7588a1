// The compiled map as data for the shop: sections with their seats and rows, standing areas, prices, and what is left.
// Sections and areas are the parts of the house; a zone is the places of one category in a part. It draws nothing.
import {FREE, SOLD} from './availability.js';
import {sectionText} from './place.js';
import {boxOf, centreOf, pathOf, shapeOf} from './shape.js';
import {t} from './text.js';
import {money, priceOf, typeName, withHeld} from './words.js';

const ACCESSIBLE = 1;
const COMPANION = 2;
const RESTRICTED = 4;
const few = 0.1; // share of the capacity

/** Adds up zones. */
export function supply(zones) {
  const sum = (key) => zones.reduce((n, zone) => n + zone[key], 0);
  return {free: sum('free'), held: sum('held'), capacity: sum('capacity')};
}

/** How many places of some zones are left. Held places may come back, so they are not sold out. */
export function leftText(zones, brief = false) {
  const {free, held} = supply(zones);
  return free ? withHeld(t('buy.left', {n: free}), !brief && held) : t(held ? 'buy.all_held' : 'buy.sold_out');
}

/** A warning if few or no tickets of some zones are left; otherwise ''. */
export function scarcityText(zones) {
  const {free, held, capacity} = supply(zones);
  if (!free) return leftText(zones);
  return free <= capacity * few ? withHeld(t('buy.few_left'), held) : '';
}

const listPriceOf = (p) => (p ? (p.list_face || 0) + (p.list_fee || 0) + (p.list_tax || 0) : 0);

export class House {
  bySegment = new Map();
  hasSpaces = false;
  #seats;

  constructor(map, availability) {
    const {name, types, prices, categories, currency, focal: [x, y]} = map;
    Object.assign(this, {name, types, prices, categories, currency, availability, focal: {x, y}});
    this.sold = new Set(prices.map((p) => p.category)); // categories with a price
    const seatsOf = new Map(map.segments.map((s) => [s.segment, s.seats]));
    this.sections = map.sections.filter((s) => !s.area).map((s) => this.#section(s, seatsOf, map.width / 100));
    this.areas = map.sections.filter((s) => s.area).map((s) => areaOf(s, map.areas.find((a) => a.id === s.id)));
    this.parts = [...this.areas, ...this.sections];
    this.zones = this.parts.flatMap((part) => part.zones);
    for (const part of this.parts) for (const n of part.segments) this.bySegment.set(n, part);
    this.count(this.bySegment.keys());
  }

  /** The seats by their labels. The first view does not need them. */
  get seats() {
    this.#seats ??= new Map(this.sections.flatMap((s) => s.seats.map((seat) => [seat.id, seat])));
    return this.#seats;
  }

  /** The full price of a ticket in minor units; undefined if the category does not sell that type. */
  price(category, type) {
    const price = this.prices.find((p) => p.category === category && p.type === type.index);
    return price && priceOf(price);
  }

  /** The price before a sale code's discount; '' without one. */
  listPriceText(category, type) {
    const amount = listPriceOf(this.prices.find((p) => p.category === category && p.type === type?.index));
    return amount ? this.money(amount) : '';
  }

  /** The same for an item of a hold. It is also '' if the item's price is not the one that the page knows. */
  listPriceOfItem(item) {
    const price = this.#priceNamed(item);
    return listPriceOf(price) && priceOf(price) === priceOf(item.price) ? this.money(listPriceOf(price)) : '';
  }

  /** The price in the map that belongs to a category and a type, given by their names. */
  #priceNamed({category, type}) {
    const indexIn = (list, name) => list.find((entry) => entry.name === name)?.index;
    const [c, k] = [indexIn(this.categories, category), indexIn(this.types, type)];
    return this.prices.find((p) => p.category === c && p.type === k);
  }

  /** The items of a hold with the prices that the page shows. */
  asShown = (items) => items.map((item) => ({...item, price: {...(this.#priceNamed(item) ?? item.price)}}));

  /** Updates the prices from a list whose entries name their category and type. */
  reprice(list) {
    for (const {category, type, face, fee, tax, list_face, list_fee, list_tax} of list) {
      const price = this.#priceNamed({category, type}) ?? {};
      if (priceOf(price) !== priceOf({face, fee, tax})) Object.assign(price, {list_face, list_fee, list_tax});
      Object.assign(price, {face, fee, tax});
    }
  }

  /** The ticket types of a category in the organiser's order, usually adult first. Empty: not for sale. */
  typesOf = (category) => this.types.filter((type) => this.price(category, type) !== undefined);

  /** The lowest price of a type, in some categories or in all. */
  lowest = (type, categories = this.categories) => Math.min(
    ...categories.map((c) => this.price(c.index, type) ?? Infinity));

  money = (minor) => money(minor, this.currency);

  /** The lowest and the highest of some amounts. */
  range(amounts) {
    const ends = amounts.length ? [Math.min(...amounts), Math.max(...amounts)] : [];
    return [...new Set(ends)].map(this.money).join(' – ');
  }

  /** The price of a category's first type. Names the type unless it is the event's first one. */
  priceText(category) {
    const [type] = this.typesOf(category);
    if (!type) return t('buy.not_on_sale');
    return `${this.money(this.price(category, type))}${type === this.types[0] ? '' : ` ${typeName(type.name)}`}`;
  }

  /** The prices of a part, and how much is left. */
  offerText({zones}) {
    const sold = zones.map((zone) => zone.category).filter((category) => this.sold.has(category));
    if (!sold.length) return t('buy.not_on_sale');
    const prices = this.range(sold.flatMap((category) => this.price(category, this.types[0]) ?? []));
    return `${prices || this.priceText(sold[0])} · ${leftText(zones)}`;
  }

  /** Whether a seat is available. Seats of a category without a price are not for sale. */
  isFree = (seat) => this.#state(seat) === FREE && this.sold.has(seat.category);

  #state(seat) { return this.availability.states.get(seat.segment)?.[seat.index] ?? FREE; }

  /** Counts the zones of these segments again, and returns their parts. */
  count(segments) {
    const parts = new Set([...segments].flatMap((n) => this.bySegment.get(n) ?? []));
    for (const part of parts) {
      for (const zone of part.zones.filter((z) => this.sold.has(z.category))) {
        Object.assign(zone, part.area ? this.#countArea(part) : this.#countSeats(part.seats, zone.category));
      }
    }
    return parts;
  }

  /** Like seats, an area counts as free until the API says otherwise. */
  #countArea({segments, capacity}) {
    const counts = segments.flatMap((n) => this.availability.counts.get(n) ?? []);
    return counts.length ? supply(counts) : {free: capacity, capacity};
  }

  #countSeats(seats, category) {
    const counts = {free: 0, held: 0, capacity: 0};
    for (const seat of seats) {
      if (seat.category !== category) continue;
      const state = this.#state(seat);
      counts.capacity += 1;
      if (state === FREE) counts.free += 1;
      else if (state !== SOLD) counts.held += 1;
    }
    return counts;
  }

  #section({id, name, segments}, seatsOf, usualPitch) {
    const seats = [];
    const byRow = new Map();
    for (const segment of segments) {
      seatsOf.get(segment).forEach(({id: label, x, y, c, f, n = label.slice(label.lastIndexOf('-') + 1)}, index) => {
        const seat = {
          id: label, x, y, category: c, segment, index, section: id, section_name: name || id, number: n,
          row: label.slice(id.length + 1, -n.length - 1), restricted: Boolean(f & RESTRICTED),
          space: f & ACCESSIBLE ? 'wheelchair' : f & COMPANION ? 'companion' : undefined,
        };
        if (f & ACCESSIBLE) this.hasSpaces = true;
        seats.push(seat);
        if (!byRow.get(seat.row)?.push(seat)) byRow.set(seat.row, [seat]);
      });
    }
    const rows = [...byRow.values()];
    const {paths, ...shape} = shapeOf(rows, usualPitch);
    const title = sectionText(id, name || id, ' · ');
    return {id, name: name || id, title, segments, seats, rows, box: boxOf(seats), zones: zonesOf(paths), ...shape};
  }
}

const zonesOf = (paths) => [...paths].map(([category, path]) => ({category, path, free: 0, held: 0, capacity: 0}));

/** A standing area. Without a polygon it has no box, and is not on the map. */
function areaOf({id, name, segments}, {c: category, capacity, polygon}) {
  const points = polygon.map(([x, y]) => ({x, y}));
  const box = boxOf(points);
  return {
    id, name: name || id, title: name || id, area: true, segments, category, capacity,
    zones: zonesOf([[category, pathOf(points)]]),
    ...(points.length && {box, room: box, centre: centreOf(box), rim: Math.min(box.w, box.h) / 20}),
  };
}
