// The lettering of the map, in pixels of the frame: it has the same size at any zoom, or is left out.
import {figure} from './draw.js';
import {leftText} from './house.js';
import {angle, centreOf, grown, touches} from './shape.js';
import {t} from './text.js';

const readable = 9; // pixels

/** The width of a text in em, estimated: measuring would cost a layout. */
const widthOf = (text) => [...text.replace(/\p{Cf}/gu, '')]
  .reduce((em, letter) => em + (letter > '\u2e7f' ? 1 : 0.62), 0);

const placed = ({x, y}, turn = 0) => `translate(${x} ${y}) rotate(${turn * 180 / Math.PI})`;

/** The name of a section or area, and what is left if there is room. Null if no readable name fits. */
export function partLabel(part, view) {
  const [w, h] = [part.room.w * view.scale, part.room.h * view.scale];
  const most = Math.min(8 + Math.max(w, h) / 14, 18);
  const fit = (text, along, across) => Math.min(along * 0.9 / widthOf(text), across * 0.85, most);
  const named = fit(part.name, w, h) >= (part.area ? readable : 15) && (part.area || !/\d/.test(part.name));
  const name = named ? part.name : part.id;
  const upright = fit(name, w, h) >= readable;
  const size = upright ? fit(name, w, h) : fit(name, h, w);
  if (size < readable) return null;
  const left = w > 110 && h > 56 && leftText(part.zones, w < 220);
  return figure('g', {class: 'name', transform: placed(view.toFrame(part.centre), upright ? 0 : -Math.PI / 2)},
    figure('text', {'font-size': size, y: left ? -8 : 0}, name),
    left ? figure('text', {class: 'left', y: 11}, left) : '');
}

export function stageLabel(stage, view) {
  const name = t('buy.stage');
  const size = Math.min(stage.w * view.scale * 0.9 / widthOf(name), 7 + stage.h * view.scale / 6, 18);
  const transform = placed(view.toFrame(centreOf(stage)));
  return size < readable ? '' : figure('text', {class: 'stagename', 'font-size': size, transform}, name);
}

/** Names each row that is in sight: at its ends, or at the frame's edge if both are outside. `fits` may veto. */
export function rowLabels({rows, pitch, rim}, view, fits) {
  const {box, scale} = view;
  const height = Math.min(rim, pitch * 1.4) * scale;
  if (pitch * scale < 13) return [];
  return rows.flatMap((seats) => {
    const row = seats[0].x + seats[0].y > seats.at(-1).x + seats.at(-1).y ? [...seats].reverse() : seats;
    const text = t('buy.row', {row: row[0].row});
    const width = widthOf(text) * 11 + 4;
    // The label beside a seat, if `needs` pixels of it are in sight. It covers `tail` more pixels of the row.
    const beside = (seat, next, needs, tail) => {
      const turn = next ? angle(next, seat) : Math.PI;
      const out = (pixels) => {
        const by = pitch / 2 + pixels / scale;
        return {x: seat.x + Math.cos(turn) * by, y: seat.y + Math.sin(turn) * by};
      };
      if (!touches(seat, box) || !touches(out(needs), box)) return null;
      if (fits && (tail || !fits(out(width / 2 + 3), width))) return null;
      return figure('g', {class: 'rowname', transform: placed(view.toFrame(out(width / 2 + 1)), turn)},
        tail ? figure('rect', {x: -width / 2 - 1, y: -height / 2, width: width + tail, height}) : '',
        figure('text', {transform: `rotate(${Math.cos(turn + 0.2) < 0 ? 180 : 0})`}, text));
    };
    const needs = Math.min(width, 45);
    const ends = [beside(row[0], row[1], needs), row[1] && beside(row.at(-1), row.at(-2), needs)].filter(Boolean);
    for (let i = 1; i < row.length - 1 && !ends[0]; i += 1) ends[0] = beside(row[i], row[i + 1], width, 2 * height);
    return ends.filter(Boolean);
  });
}

/** The names of all sections and rows of a small hall, as far as they cover no seat, area, stage or other name. */
export function captions(parts, stage, view) {
  const pixel = 1 / view.scale;
  const outline = (part) => grown(part.box, (part.area ? part.rim : part.pitch) / 2);
  const taken = parts.flatMap((part) => (part.area
    ? part.box ? outline(part) : [] : part.seats.map(({x, y}) => grown({x, y, w: 0, h: 0}, part.pitch * 0.4))));
  taken.push(stage);
  const reserve = ({x, y}, width) => {
    const box = {x: x - width * pixel / 2, y: y - 6 * pixel, w: width * pixel, h: 12 * pixel};
    return !taken.some((other) => touches(box, other)) && taken.push(box);
  };
  const sections = parts.filter((part) => !part.area);
  const names = sections.flatMap((section) => {
    const {x, y, w, h} = outline(section);
    const at = [y - 9 * pixel, y + h + 9 * pixel].map((top) => ({x: x + w / 2, y: top}))
      .find((point) => reserve(point, widthOf(section.name) * 12));
    return at ? figure('text', {class: 'name caption', transform: placed(view.toFrame(at))}, section.name) : [];
  });
  return [...names, ...sections.flatMap((section) => rowLabels(section, view, reserve))];
}

/** A pin with the number of the visitor's seats in a section. */
export const pin = (seats, view) => figure('g', {class: 'pin', transform: placed(view.toFrame(seats[0]))},
  figure('circle', {r: 9}), figure('text', {}, seats.length));
