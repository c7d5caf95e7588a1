// The row above the map: the way back, the title that also lists the sections, and zoom. And the key below the map.
import {$, make} from './dom.js';
import {figure} from './draw.js';
import {dotted, spaces} from './place.js';
import {spaceMark} from './seats.js';
import {t} from './text.js';
import {typeName} from './words.js';

export function connectTools(shop) {
  const {house, map} = shop;
  $('jump').append(...house.sections.map((part) => new Option(part.title, part.id)));
  $('jump').addEventListener('change', () => {
    const part = house.sections[$('jump').selectedIndex - 1] ?? null;
    map.show(part);
  });
  $('back').addEventListener('click', (e) => {
    map.show(null);
    if (!e.detail) $('jump').focus(); // the button goes away
  });
  $('zoom-in').addEventListener('click', () => map.view.zoom(1.8));
  $('zoom-out').addEventListener('click', () => map.view.zoom(1 / 1.8));
  showTitle(shop);
}

/** Names the open section, with its prices. */
export function showTitle({house, map}) {
  const part = map.open;
  const index = house.sections.indexOf(part) + 1;
  if ($('jump').selectedIndex !== index) $('jump').selectedIndex = index;
  $('offer').textContent = part ? house.offerText(part) : t(map.showsAllSeats ? 'buy.pick_seats' : 'buy.map_help');
  $('back').hidden = !map.open && !map.view.zoomed;
}

export function fillKey(house) {
  const [first, ...others] = house.types.filter((type) => house.lowest(type) < Infinity);
  const from = (type) => t('buy.type_from', {type: typeName(type.name), price: house.money(house.lowest(type))});
  if (house.hasSpaces) {
    const mark = figure('svg', {viewBox: '-11 -11 22 22', 'aria-hidden': true}, ...spaceMark());
    $('legend').append(make('li', {}, mark, spaces.wheelchair));
  }
  if (others.length) {
    $('legend').append(make('li', {}, dotted(t('buy.prices_for', {type: typeName(first.name)}), ...others.map(from))));
  }
}
