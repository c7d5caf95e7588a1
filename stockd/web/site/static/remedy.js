// What the visitor can do about a refused hold.
import {grouped} from './groups.js';
import {dotted, spaces} from './place.js';
import {t} from './text.js';

/** The wishes that may succeed in place of a refused one, as [label, wish]. */
export function remedies(house, {kind, body = {}}, wish) {
  const best = wish.best_available;
  const loosened = (change) => ({...wish, best_available: {...best, ...change}});
  if (kind === 'seat-taken' && wish.items) {
    const others = (body.alternatives ?? []).filter((label) => house.seats.has(label));
    return [others.length ? instead(house, wish, others) : [t('buy.nearest'), {...wish, on_conflict: 'nearest'}]];
  }
  if (kind === 'would-orphan') {
    return (body.suggestions ?? []).slice(0, 3).map((s) => instead(house, wish, [s].flat().map((x) => x.seat ?? x)));
  }
  if (kind === 'not-together' && best) return [[t('buy.apart'), loosened({together: 'any'})]];
  if (['sold-out', 'all-held'].includes(kind) && best?.categories) {
    return [[t('buy.any_price'), loosened({categories: undefined})]];
  }
  return [];
}

/** The wish with other seats in one segment. They keep the ticket types where their category sells them. */
function instead(house, {items = []}, labels) {
  const seats = labels.map((label) => house.seats.get(label));
  const replaced = items.filter((item) => house.seats.get(item.seat)?.segment === seats[0].segment);
  const spare = replaced.filter((item) => !labels.includes(item.seat));
  let total = 0;
  const others = seats.map((seat) => {
    const before = replaced.find((item) => item.seat === seat.id) ?? spare.shift();
    const types = house.typesOf(seat.category);
    const type = types.find(({name}) => name === before?.type) ?? types[0] ?? house.types[0];
    total += house.price(seat.category, type) ?? 0;
    return {seat: seat.id, type: type.name};
  });
  const places = grouped(seats, (seat) => seat.space).map((g) => dotted(g.place, spaces[g.first.space])).join('; ');
  return [dotted(t('buy.instead', {places}), house.money(total)),
    {items: [...items.filter((item) => !replaced.includes(item)), ...others], on_conflict: 'fail'}];
}
