// The geometry of sections. A chart has only seats, so outlines come from their rows.

export const clamp = (n, least, most) => Math.min(Math.max(n, least), most);
export const distance = (a, b) => Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2);
export const angle = (from, to) => Math.atan2(to.y - from.y, to.x - from.x);
export const centreOf = (box) => ({x: box.x + box.w / 2, y: box.y + box.h / 2});
export const grown = ({x, y, w, h}, by) => ({x: x - by, y: y - by, w: w + 2 * by, h: h + 2 * by});
export const cornersOf = (box) => [box, {x: box.x + box.w, y: box.y + box.h}];
export const middle = (list) => list[list.length >> 1];

/** Whether a box or a point touches another box. */
export const touches = ({x, y, w = 0, h = 0}, b) => x + w >= b.x && x <= b.x + b.w && y + h >= b.y && y <= b.y + b.h;

export const nearest = (points, to) => points.reduce((a, b) => (distance(b, to) < distance(a, to) ? b : a));

const sorted = (lengths) => lengths.filter(Boolean).sort((a, b) => a - b);
const between = (a, b) => ({x: (a.x + b.x) / 2, y: (a.y + b.y) / 2});
const gapTo = (row, other) => distance(middle(row), nearest(other, middle(row)));

export function boxOf(points) {
  let [x0, y0, x1, y1] = [Infinity, Infinity, -Infinity, -Infinity];
  for (const {x, y} of points) {
    if (x < x0) x0 = x;
    if (x > x1) x1 = x;
    if (y < y0) y0 = y;
    if (y > y1) y1 = y;
  }
  return {x: x0, y: y0, w: x1 - x0, h: y1 - y0};
}

export const pathOf = (points) => `M${points.map((p) => `${p.x} ${p.y}`).join('L')}Z`;

/**
 * Measures the rows of a section. `pitch` is the distance of neighbouring seats (`usual` for a lone seat), `rim` the
 * stroke that closes the gap between rows, `paths` the outline of each category, `room` the space around `centre`.
 */
export function shapeOf(rows, usual) {
  const gap = middle(sorted(rows.slice(1).map((row, i) => gapTo(row, rows[i]))));
  const steps = sorted(rows.flatMap((row) => row.slice(1, 4).map((seat, i) => distance(seat, row[i]))));
  const step = middle(steps) ?? gap ?? usual;
  const pitch = Math.min(steps[steps.length >> 3] ?? step, gap ?? step); // in a fan the front rows are tighter
  const rim = clamp((gap ?? 0) * 1.04, pitch * 1.2, pitch * 2);
  const paths = new Map();
  for (const strip of stripsOf(rows, step)) {
    const {category} = strip[0][0];
    const side = (end) => straightened(strip.map((run) => run.at(end)), step * 2.2);
    const outline = [...strip[0], ...side(-1), ...[...side(0), ...strip.at(-1)].reverse()];
    paths.set(category, (paths.get(category) ?? '') + pathOf(outline));
  }
  const row = middle(rows);
  const half = (r) => between(middle(r), r[(r.length - 1) >> 1]);
  const turn = angle(row[0], row.at(-1));
  const [cos, sin] = [Math.abs(Math.cos(turn)), Math.abs(Math.sin(turn))];
  const length = Math.max(row.length * step, distance(row[0], row.at(-1)));
  const depth = (rows.length - 1) * (gap ?? 0) + rim;
  return {
    pitch, rim, paths, category: middle(row).category, centre: between(half(row), half(rows[(rows.length - 1) >> 1])),
    room: {w: Math.min(length / cos, depth / sin), h: Math.min(length / sin, depth / cos)},
  };
}

/** Leaves out the points that are less than `within` off the line (Ramer–Douglas–Peucker). */
function straightened(points, within) {
  const [first, last] = [points[0], points.at(-1)];
  const off = points.map((p) => Math.abs(Math.sin(angle(first, p) - angle(first, last))) * distance(first, p));
  const at = off.indexOf(Math.max(...off));
  if (off[at] <= within) return [first, last];
  return [...straightened(points.slice(0, at + 1), within), ...straightened(points.slice(at), within)];
}

/** Cuts a row where the category changes or a gap is wider than `reach`. */
function runsOf(row, reach) {
  const runs = [];
  row.forEach((seat, i) => {
    if (!i || seat.category !== row[i - 1].category || distance(seat, row[i - 1]) > reach) runs.push([]);
    runs[runs.length - 1].push(seat);
  });
  return runs;
}

/** Stacks the runs of one category that lie behind each other, all in one direction. */
function stripsOf(rows, step) {
  const reach = step * 4.5;
  const strips = [];
  let ahead = [];
  for (const row of rows) {
    ahead = runsOf(row, step * 9).map((run) => { // aisles and entrances make no holes
      const at = ahead.findIndex((s) => s[0][0].category === run[0].category && gapTo(run, s.at(-1)) <= reach);
      if (at < 0) return strips[strips.push([run]) - 1];
      const [strip] = ahead.splice(at, 1);
      const last = strip.at(-1);
      strip.push(Math.cos(angle(run[0], run.at(-1)) - angle(last[0], last.at(-1))) < 0 ? run.reverse() : run);
      return strip;
    });
  }
  return strips;
}

/** The stage's box: at the focal point, or the nearest place from there that covers no seat and no area. */
export function stageOf(focal, parts) {
  const house = boxOf([focal, ...parts.flatMap((part) => cornersOf(part.box))]);
  const size = Math.max(house.w, house.h) || 1;
  const [w, h] = [size * 0.2, size * 0.065];
  const box = {x: focal.x - w / 2, y: focal.y - h / 2, w, h};
  const away = angle(centreOf(house), focal);
  const covers = (part) => {
    const around = grown(box, part.rim / 2 + h / 8);
    return touches(part.box, around) && (part.area || part.seats.some((seat) => touches(seat, around)));
  };
  for (let steps = 0; steps < 16; steps += 1) {
    if (!parts.some(covers)) return box;
    box.x += Math.cos(away) * h / 8;
    box.y += Math.sin(away) * h / 8;
  }
  return {x: focal.x - w / 4, y: focal.y - h / 3, w: w / 2, h: h / 1.5}; // a small stage amid the audience
}
