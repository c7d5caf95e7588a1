// Equal tickets as one line: "Row 15, seats 2–7".
import {dotted, isCode, placeOf} from './place.js';
import {t} from './text.js';

/** Seat numbers in order, with consecutive ones as ranges: "2–4, 7". */
function numbersOf(seats) {
  const runs = [];
  for (const number of seats.map((seat) => String(seat.number)).sort((a, b) => a - b)) {
    if (number - runs.at(-1)?.at(-1) === 1) runs.at(-1)[1] = number;
    else runs.push([number]);
  }
  return runs.map((run) => run.join('–')).join(', ');
}

/** Groups the places of one row or area for which `kindOf` is equal, as {first, n, place, where}. */
export function grouped(places, kindOf = () => '') {
  const groups = new Map();
  for (const place of places) {
    const key = JSON.stringify([place.section, place.area, place.row, kindOf(place)]);
    groups.set(key, [...groups.get(key) ?? [], place]);
  }
  return [...groups.values()].map((group) => {
    const [first] = group;
    const names = placeOf(first.row ? first : {...first, seat: '', number: ''});
    if (first.row && group.length > 1) names.place = t('buy.row_seats', {row: first.row, numbers: numbersOf(group)});
    return {first, n: group.reduce((n, place) => n + (place.quantity ?? 1), 0), ...names};
  });
}

/** Places in a few words: their names if they are in one row, else their number. */
export function summary(places) {
  const groups = grouped(places);
  const tickets = t('buy.tickets', {n: groups.reduce((sum, group) => sum + group.n, 0)});
  if (groups.length !== 1) return tickets;
  const [{first, place, where}] = groups;
  if (!first.row) return dotted(tickets, place);
  return dotted(isCode(first.section) ? t('place.section', {section: first.section}) : where, place);
}
