// Names of places, for the map, holds, orders and tickets.
import {make} from './dom.js';
import {t} from './text.js';
import {typeName} from './words.js';

/** Whether a section's ID or name is a short code such as 104 or N, which needs the word "Section". */
export const isCode = (text) => /^[0-9A-Z-]{1,5}$/.test(text);

/** A section as on the PDF: "Section 104", "Section 104, Lower bowl" or "Balcony". */
export function sectionText(id, name, separator = ', ') {
  if (isCode(name)) return t('place.section', {section: name});
  return isCode(id) && !name.split(/\s+/).includes(id) ? t('place.section', {section: id + separator + name}) : name;
}

/** The name of a seat or standing place, and where it is. */
export function placeOf({seat, area, section = '', section_name: name = section, row, number}) {
  if (!row && number) return {place: name, where: t('place.number', {number})};
  if (!row) return {place: seat || name || area, where: ''};
  return {place: t('place.seat', {row, number}), where: sectionText(section, name)};
}

/** A place in one line. */
export function placeText(item) {
  const {place, where} = placeOf(item);
  return item.row ? t('place.whole', {where, row: item.row, number: item.number}) : place;
}

/** Wheelchair spaces and the seats for companions. */
export const spaces = {wheelchair: t('place.wheelchair'), companion: t('place.companion')};

/** A place of a hold or an order in one line, with its type. */
export const itemText = (item) => dotted(placeText(item), spaces[item.space], typeName(item.type));

/** Joins facts to a line and leaves out the empty ones. */
export const dotted = (...facts) => facts.filter(Boolean).join(' · ');

/** A place in a list; `more` is shown beside its section. */
export function placeLines(item, more) {
  const {place, where} = placeOf(item);
  const space = item.space ? [make('strong', 'space', spaces[item.space])] : [];
  return [make('span', 'place', place), ...space, make('small', '', dotted(where, more))];
}

/** The wheelchair symbol of the map, 24 wide. */
export const wheelchair = 'M10 3.6h.01M10 7v6.5h5.5l2.5 5M10 10h4.5M7.6 11.4a5.2 5.2 0 1 0 7 6.4';
