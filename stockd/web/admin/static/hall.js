// A hall as the map draws it, from an event's map or from a chart that is not imported yet.
import {element} from './dom.js';

// White letters can be read on these colours, and they stand out in light and in dark.
const palette = ['#11866a', '#7a5cff', '#b86400', '#d1358f', '#2b73de', '#6f7d15', '#d13d2a', '#0a8296', '#9b6a4a'];
export const colourOf = (n) => palette[n && 1 + ((n - 1) % (palette.length - 1))];

export function swatch(colour, mark = '') {
  const e = element('span', {className: mark ? 'swatch square' : 'swatch', ariaHidden: 'true'}, mark);
  e.style.background = colour;
  return e;
}

export function boxOf(points) {
  const box = {left: Infinity, top: Infinity, right: -Infinity, bottom: -Infinity};
  for (const {x, y} of points) {
    [box.left, box.right] = [Math.min(box.left, x), Math.max(box.right, x)];
    [box.top, box.bottom] = [Math.min(box.top, y), Math.max(box.bottom, y)];
  }
  return {...box, x: (box.left + box.right) / 2, y: (box.top + box.bottom) / 2};
}

/** Adds sections with their rows, and pitch: the usual distance of neighbours. */
function complete(hall) {
  const sections = [...Map.groupBy(hall.seats, (s) => s.section)].map(([id, seats]) =>
    ({id, name: seats[0].section_name, rows: Map.groupBy(seats, (s) => s.row), box: boxOf(seats)}));
  const rows = sections.flatMap((s) => [...s.rows.values()]);
  const gaps = rows.flatMap((row) => row.slice(1).map((s, i) => Math.hypot(s.x - row[i].x, s.y - row[i].y)));
  for (const area of hall.areas) area.corners = (area.polygon ?? []).map(([x, y]) => ({x, y}));
  const box = boxOf([...hall.seats, ...hall.areas.flatMap((a) => a.corners), hall.stage]);
  const pitch = gaps.sort((a, b) => a - b)[gaps.length >> 1] || (box.right - box.left) / 30 || 10;
  return {...hall, sections, rows, box, pitch};
}

export function hallOfMap(map) {
  const categories = map.categories.map((c) => c.name);
  const names = new Map(map.sections.map((s) => [s.id, s.name || s.id]));
  const seats = map.segments.flatMap(({segment, section, seats: list}) => list.map(({id, x, y, c, n}, index) => {
    const number = n ?? id.split('-').at(-1);
    const row = id.slice(section.length + 1, -number.length - 1);
    return {id, x, y, segment, index, section, section_name: names.get(section), row, number, category: categories[c]};
  }));
  const areas = map.areas.map((a) => ({...a, category: categories[a.c]}));
  return complete({categories, seats, areas, stage: {x: map.focal[0], y: map.focal[1]}});
}

export function hallOfChart(chart) {
  const seats = (chart.sections ?? []).flatMap((section) => section.rows.flatMap((row) =>
    row.blocks.flatMap((block) => block.seats).map(({name, x, y, category}) => ({
      x, y, section: section.id, section_name: section.name, row: row.name, number: name,
      category: category ?? row.category ?? section.category,
    }))));
  return complete({categories: chart.categories.map((c) => c.name), seats, areas: chart.areas ?? [],
    stage: chart.focal});
}
