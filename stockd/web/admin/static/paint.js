// Paints a hall on a canvas.
import {count} from './format.js';
import {boxOf} from './hall.js';

const lettersFrom = 15; // pixels between seats from which they have letters

function write(c, text, {x, y}, size, colour, width) {
  Object.assign(c, {font: `600 ${size}px system-ui, sans-serif`, fillStyle: colour});
  c.fillText(text, x, y, width);
}

export function outline(corners) {
  const path = new Path2D();
  for (const {x, y} of corners) path.lineTo(x, y);
  path.closePath();
  return path;
}

function areas(c, {hall, look, at}, ink) {
  for (const area of hall.areas.filter((a) => a.corners.length)) {
    const corners = area.corners.map(at);
    const {x, y, left, right, top, bottom} = boxOf(corners);
    const {colour, note = count(area.capacity, 'place')} = look(area);
    Object.assign(c, {fillStyle: colour, strokeStyle: colour, lineWidth: 1.5, globalAlpha: 0.15});
    c.fill(outline(corners));
    c.globalAlpha = 1;
    c.stroke(outline(corners));
    const roomy = bottom - top > 40;
    write(c, area.name, {x, y: roomy ? y - 8 : y}, 13, ink.text, right - left);
    if (roomy) write(c, note, {x, y: y + 9}, 11, ink.text, right - left);
  }
}

/** A free seat is a disc, a held-back one a square, one in a basket a ring, a sold one a dot. */
function seats(c, {hall, look, at, step, chosen, width, height}, ink) {
  const r = Math.max(step * 0.41, 0.6);
  for (const seat of hall.seats) {
    const p = at(seat);
    if (p.x < -r || p.y < -r || p.x > width + r || p.y > height + r) continue;
    const {colour, mark, state = 'free'} = look(seat);
    const picked = chosen.has(seat);
    const size = state === 'free' ? r : r * (state === 'held' ? 0.75 : 0.45);
    c.fillStyle = picked ? ink.text : state === 'free' ? colour : ink.faint;
    if (step < 5) {
      c.fillRect(p.x - size, p.y - size, 2 * size, 2 * size);
      continue;
    }
    c.beginPath();
    c.roundRect(p.x - size, p.y - size, 2 * size, 2 * size, mark && state === 'free' ? size / 3 : size);
    if (state === 'held') Object.assign(c, {strokeStyle: ink.faint, lineWidth: r / 3}).stroke();
    else c.fill();
    if (step < lettersFrom || state !== 'free') continue;
    write(c, mark || seat.number, p, Math.round(r * 1.1), picked ? ink.paper : '#fff', 1.8 * r);
  }
}

function names(c, {hall, at, step}, ink) {
  for (const [first, next] of step < 9 ? [] : hall.rows) {
    const angle = next ? Math.atan2(next.y - first.y, next.x - first.x) : 0;
    const p = at({x: first.x - hall.pitch * Math.cos(angle), y: first.y - hall.pitch * Math.sin(angle)});
    write(c, first.row, p, Math.min(12, step * 0.85), ink.soft, 1.1 * step);
  }
  for (const {id, name, box} of hall.sections) {
    const few = hall.sections.length <= 12;
    if (!few && ((box.right - box.left) / hall.pitch) * step < 18) continue;
    const p = at({x: box.x, y: few ? box.top : box.y});
    if (few) p.y -= step / 2 + 8;
    Object.assign(c, {font: '600 11px system-ui, sans-serif', strokeStyle: ink.paper, lineWidth: 4});
    c.strokeText(few ? name : id, p.x, p.y);
    write(c, few ? name : id, p, 11, ink.text);
  }
}

/** scene.at turns a point of the hall into pixels; scene.step is the pixels between neighbours. */
export function paint(canvas, scene) {
  const {hall, at, step, width, height, cursor, band} = scene;
  Object.assign(canvas, {width: width * devicePixelRatio, height: height * devicePixelRatio});
  const c = Object.assign(canvas.getContext('2d'), {textAlign: 'center', textBaseline: 'middle', lineJoin: 'round'});
  c.scale(devicePixelRatio, devicePixelRatio);
  const css = (name) => getComputedStyle(canvas).getPropertyValue(name);
  const ink = {text: css('--ink'), soft: css('--soft'), paper: css('--bg'), faint: '#85858f'};
  areas(c, scene, ink);
  const stage = at(hall.stage);
  const half = Math.max(28, 4 * step);
  c.fillStyle = ink.soft;
  c.beginPath();
  c.roundRect(stage.x - half, stage.y - 10, 2 * half, 20, 6);
  c.fill();
  write(c, 'STAGE', stage, 11, ink.paper);
  seats(c, scene, ink);
  names(c, scene, ink);
  Object.assign(c, {strokeStyle: css('--accent-ink'), lineWidth: 2.5});
  if (cursor) c.strokeRect(at(cursor).x - step / 2 - 2, at(cursor).y - step / 2 - 2, step + 4, step + 4);
  if (band) c.strokeRect(band.left, band.top, band.right - band.left, band.bottom - band.top);
}
