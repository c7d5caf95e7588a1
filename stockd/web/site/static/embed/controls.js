// The controls around the map: the toolbar, the legend, the quantities of areas, and the list of selected seats.
/** @import {SeatMap} from '../map.js' */
/** @import {Picker} from './picker.js' */
/** @import {House, Part, Seat, TicketType} from './types.js' */
import {make} from '../dom.js';
import {figure, swatch} from '../draw.js';
import {leftText} from '../house.js';
import {dotted, placeText, spaces} from '../place.js';
import {spaceMark} from '../seats.js';
import {t} from '../text.js';
import {number, typeName} from '../words.js';

/**
 * A control and the function that makes it show the current state.
 * @typedef {{node: HTMLElement, update(): void}} Control
 */

/**
 * @param {string} label the accessible name
 * @param {string | Node} sign the visible text or icon
 * @param {() => void} onclick
 * @returns {HTMLButtonElement}
 */
const makeButton = (label, sign, onclick) => make('button',
  {type: 'button', className: 'tool', ariaLabel: label, onclick}, sign);

/**
 * @param {Picker} picker
 * @param {() => SeatMap} getMap the toolbar must be laid out before the map is created
 * @returns {Control}
 */
export function makeToolbar(picker, getMap) {
  const {house} = picker;
  const sections = house.parts.filter((part) => !part.area);
  /** @type {HTMLSelectElement} */
  const jump = make('select', {ariaLabel: t('buy.jump')}, new Option(t('buy.all_sections')),
    ...sections.map((section) => new Option(section.title)));
  jump.onchange = () => getMap().show(sections[jump.selectedIndex - 1] ?? null, undefined);
  const offer = make('p', '');
  const arrow = figure('svg', {viewBox: '0 0 24 24', 'aria-hidden': true}, figure('path', {d: 'M20 12H4m7-7-7 7 7 7'}));
  const back = makeButton(t('buy.back'), arrow, () => {
    getMap().show(null, undefined);
    jump.focus({preventScroll: true}); // the button disappears
  });
  const node = make('div', 'maptools', make('div', 'jump', jump, offer), back,
    makeButton(t('buy.zoom_out'), '−', () => getMap().view.zoom(1 / 1.8)),
    makeButton(t('buy.zoom_in'), '+', () => getMap().view.zoom(1.8)));
  const update = () => {
    const {open, view, showsAllSeats} = getMap();
    const index = sections.findIndex((section) => section === open) + 1;
    if (jump.selectedIndex !== index) jump.selectedIndex = index;
    offer.textContent = open ? house.offerText(open) : t(showsAllSeats ? 'buy.pick_seats' : 'buy.map_help');
    back.hidden = !open && !view.zoomed;
  };
  return {node, update};
}

/**
 * @param {House} house
 * @returns {HTMLElement}
 */
export function makeLegend(house) {
  const mark = figure('svg', {viewBox: '-11 -11 22 22', 'aria-hidden': true}, ...spaceMark());
  return make('ul', 'legend',
    ...house.categories.filter(({index}) => house.sold.has(index))
      .map((category) => make('li', '', swatch(category), dotted(category.name, house.priceText(category.index)))),
    make('li', '', make('span', 'gone'), t('buy.taken')),
    house.hasSpaces && make('li', '', mark, spaces.wheelchair));
}

/**
 * Makes a row with a stepper for one ticket type of an area.
 * @param {Picker} picker
 * @param {Part} area
 * @param {TicketType} type
 * @returns {Control}
 */
export function makeAreaRow(picker, area, type) {
  const {house} = picker;
  const name = dotted(area.title, house.typesOf(area.category).length > 1 && typeName(type.name));
  const [offer, quantity] = [make('small', ''), make('output', '')];
  const less = makeButton(t('buy.less', {name}), '−', () => picker.removeUnit(area, type));
  const more = makeButton(t('buy.more', {name}), '+', () => picker.addUnit(area, type));
  const node = make('li', '', swatch(house.categories[area.category]), make('span', 'what', name, offer),
    make('span', {className: 'stepper', role: 'group', ariaLabel: name}, less, quantity, more));
  const update = () => {
    const n = picker.selection.findUnits(area.id, type.name)?.quantity ?? 0;
    offer.textContent = dotted(house.money(house.price(area.category, type)), leftText(area.zones));
    if (quantity.textContent !== number(n)) quantity.textContent = number(n); // screen readers announce each write
    // A button with `disabled` would lose the focus.
    less.ariaDisabled = String(picker.disabled || !n);
    more.ariaDisabled = String(picker.disabled || picker.selection.countUnits(area.id) >= area.zones[0].free);
  };
  return {node, update};
}

/**
 * Makes the row of a selected seat.
 * @param {Picker} picker
 * @param {Seat} seat
 * @returns {Control}
 */
export function makeSeatRow(picker, seat) {
  const {house} = picker;
  const place = placeText(seat);
  const types = house.typesOf(seat.category);
  const offer = make('small', '');
  /** @type {HTMLSelectElement} */
  const select = make('select', {ariaLabel: dotted(t('buy.type'), place), hidden: types.length < 2},
    ...types.map((type) => new Option(typeName(type.name), type.name)));
  select.onchange = () => picker.setType(seat, select.value);
  const remove = makeButton(t('buy.remove', {place}), '×', () => picker.toggleSeat(seat));
  const node = make('li', '', swatch(house.categories[seat.category]), make('span', 'what', place, offer), select,
    remove);
  const update = () => {
    const type = types.find(({name}) => name === picker.selection.findSeat(seat.id)?.type) ?? types[0];
    if (select.value !== type.name) select.value = type.name;
    offer.textContent = dotted(house.money(house.price(seat.category, type)), seat.space && spaces[seat.space],
      seat.restricted && t('buy.restricted'));
    select.disabled = picker.disabled;
    remove.ariaDisabled = String(picker.disabled);
  };
  return {node, update};
}
