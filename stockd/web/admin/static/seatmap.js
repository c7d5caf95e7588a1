// The seat map: zoom, and choosing seats by dragging, by tapping and by keyboard.
import {element, div, button} from './dom.js';
import {placeOf} from './format.js';
import {boxOf} from './hall.js';
import {outline, paint} from './paint.js';

const arrows = {ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1]};
const stepMax = 48; // pixels between seats at the largest zoom
const help = 'Drag over seats, or click them. Keyboard: arrows move, Space selects, Shift and an arrow select on the '
  + 'way, R selects the row, Escape clears, + and − zoom.';

/** The item with the least finite distance. */
function nearest(list, distance) {
  let [best, least] = [null, Infinity];
  for (const item of list) {
    const d = distance(item);
    if (d < least) [best, least] = [item, d];
  }
  return best;
}

export class SeatMap {
  chosen = new Set();
  #canvas = element('canvas', {tabIndex: 0, role: 'application', ariaLabel: 'Seat map'});
  #says = element('p', {className: 'says', ariaLive: 'polite'});
  #size = {width: 1, height: 1};
  #zoom = 1;
  #centre;
  #cursor = null;
  #drag = null;
  #frame = 0;

  /**
   * look(place) returns {colour, mark, state, text, note}; only seats in the state free can be chosen. changed is
   * called with each new choice, and without it the map only shows. pressed(area) is for standing areas.
   */
  constructor(hall, {look, changed, pressed, signal}) {
    Object.assign(this, {hall, look, changed, pressed, panning: !changed});
    this.#centre = hall.box;
    const tool = (text, ariaLabel, action) => button(text, action, {className: 'quiet small', ariaLabel});
    const pan = tool('Pan', 'Pan the map by dragging', () => { pan.ariaPressed = this.panning = !this.panning; });
    pan.ariaPressed = false;
    this.root = div('map', this.#canvas, div('heading', this.#says, div('buttons', changed && pan,
      tool('−', 'Zoom out', () => this.#zoomBy(1 / 1.6)), tool('+', 'Zoom in', () => this.#zoomBy(1.6)),
      tool('Fit', 'Fit the hall', () => this.#zoomBy(0)))),
    changed && element('p', {id: 'map-help', className: 'when'}, help));
    if (changed) this.#canvas.setAttribute('aria-describedby', 'map-help');
    Object.assign(this.#canvas, {
      onpointerdown: (e) => this.#down(e), onpointermove: (e) => this.#move(e), onpointerup: () => this.#up(),
      onpointercancel: () => { this.#drag = null; this.draw(); }, onkeydown: (e) => this.#key(e),
      onwheel: (e) => this.#wheel(e), onblur: () => { this.#tell(); this.draw(); }, onfocus: () => this.draw(),
      onpointerleave: (e) => { if (e.pointerType === 'mouse') this.#tell(); },
    });
    const sizes = new ResizeObserver(([{contentRect: {width, height}}]) => {
      this.#size = {width, height};
      this.#paint();
    });
    sizes.observe(this.#canvas);
    signal.addEventListener('abort', () => sizes.disconnect());
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.draw(), {signal});
  }

  /** Adds the free ones of some seats to the choice, or takes them out. It drops seats that are no longer free. */
  choose(seats, on = true) {
    for (const seat of seats) this.chosen[on ? 'add' : 'delete'](seat);
    for (const seat of this.chosen) if (!this.#free(seat)) this.chosen.delete(seat);
    this.changed?.();
    this.draw();
  }

  clear() { this.choose([...this.chosen], false); }

  draw() { this.#frame ||= requestAnimationFrame(() => this.#paint()); }

  #paint() {
    this.#frame = 0;
    this.#canvas.classList.toggle('zoomed', this.#zoom > 1);
    paint(this.#canvas, {
      hall: this.hall, look: this.look, chosen: this.chosen, ...this.#size, at: this.#projection(), step: this.#step,
      cursor: document.activeElement === this.#canvas && this.#cursor, band: this.#drag?.band,
    });
  }

  #free(seat) { return this.look(seat).state === 'free'; }

  #toggle(seats) { this.choose(seats, seats.some((s) => this.#free(s) && !this.chosen.has(s))); }

  get #step() {
    const {box, pitch} = this.hall;
    const fit = (pixels, length) => Math.max(pixels - 24, 1) / (length / pitch + 3);
    return this.#zoom
      * Math.min(fit(this.#size.width, box.right - box.left), fit(this.#size.height, box.bottom - box.top), 34);
  }

  #projection() {
    const [scale, {x, y}, {width, height}] = [this.#step / this.hall.pitch, this.#centre, this.#size];
    return (p) => ({x: (p.x - x) * scale + width / 2, y: (p.y - y) * scale + height / 2});
  }

  #panBy(dx, dy) {
    const {box, pitch} = this.hall;
    const moved = (from, pixels, least, most) => Math.min(Math.max(from + (pixels * pitch) / this.#step, least), most);
    this.#centre = this.#zoom === 1 ? box
      : {x: moved(this.#centre.x, dx, box.left, box.right), y: moved(this.#centre.y, dy, box.top, box.bottom)};
    this.draw();
  }

  /** Zooms around a point, given in pixels from the middle. */
  #zoomBy(factor, dx = 0, dy = 0) {
    const before = this.#zoom;
    if (before === 1 && !dx && this.hall.seats.length) { // towards seats: the middle of a hall may have none
      const {x, y} = this.#cursor ?? boxOf(this.hall.seats);
      this.#centre = nearest(this.hall.seats, (s) => Math.hypot(s.x - x, s.y - y));
    }
    this.#zoom = Math.max(1, before * Math.min(factor, stepMax / this.#step));
    this.#panBy(dx * (this.#zoom / before - 1), dy * (this.#zoom / before - 1));
  }

  #wheel(e) {
    const {width, height} = this.#size;
    if (e.ctrlKey) this.#zoomBy(Math.exp(-e.deltaY / 200), e.offsetX - width / 2, e.offsetY - height / 2);
    else if (this.#zoom > 1) this.#panBy(e.deltaX, e.deltaY);
    else return; // the page scrolls
    e.preventDefault();
  }

  #seatAt({x, y}) {
    const [at, reach] = [this.#projection(), Math.max(this.#step * 0.6, 4)];
    return nearest(this.hall.seats, (seat) => {
      const p = at(seat);
      return Math.abs(p.x - x) > reach || Math.abs(p.y - y) > reach ? Infinity : Math.hypot(p.x - x, p.y - y);
    });
  }

  #tell(seat) {
    const text = seat ? `${placeOf(seat)} · ${this.look(seat).text}${this.chosen.has(seat) ? ' · selected' : ''}` : '';
    if (this.#says.textContent !== text) this.#says.textContent = text;
  }

  #down(e) {
    if (e.button > 1 || !e.isPrimary) return;
    this.#canvas.setPointerCapture(e.pointerId);
    const from = {x: e.offsetX, y: e.offsetY};
    this.#drag = {from, last: from, pans: this.panning || e.button === 1};
  }

  #move(e) {
    const [p, drag] = [{x: e.offsetX, y: e.offsetY}, this.#drag];
    if (!drag) return this.#tell(this.#seatAt(p));
    if (!e.isPrimary) return;
    drag.moved ||= Math.hypot(p.x - drag.from.x, p.y - drag.from.y) > 5;
    if (drag.pans) this.#panBy(drag.last.x - p.x, drag.last.y - p.y);
    else if (drag.moved) drag.band = boxOf([drag.from, p]);
    drag.last = p;
    this.draw();
  }

  #up() {
    const {from, band, moved} = this.#drag ?? {moved: true};
    const [at, r] = [this.#projection(), this.#step * 0.4];
    this.#drag = null;
    const touched = ({x, y}) => x > band.left - r && x < band.right + r && y > band.top - r && y < band.bottom + r;
    if (band) this.#toggle(this.hall.seats.filter((seat) => touched(at(seat))));
    if (moved) return;
    this.#cursor = this.#seatAt(from);
    const c = new OffscreenCanvas(1, 1).getContext('2d');
    const area = this.hall.areas.find((a) => c.isPointInPath(outline(a.corners.map(at)), from.x, from.y));
    if (this.#cursor) this.#toggle([this.#cursor]);
    else if (area) this.pressed?.(area);
    this.#tell(this.#cursor);
  }

  /** The next seat in a direction, as the map looks. */
  #neighbour(from, [dx, dy]) {
    return nearest(this.hall.seats, ({x, y}) => {
      const ahead = (x - from.x) * dx + (y - from.y) * dy;
      return ahead < this.hall.pitch / 4 ? Infinity : ahead + 3 * Math.abs((x - from.x) * dy + (y - from.y) * dx);
    }) ?? from;
  }

  #key(e) {
    const from = this.#cursor ?? this.hall.seats[0];
    if (!from || e.ctrlKey || e.metaKey || e.altKey) return;
    const to = arrows[e.key] && this.#cursor ? this.#neighbour(from, arrows[e.key]) : from;
    if (arrows[e.key]) this.choose(e.shiftKey ? [from, to] : []);
    else if (e.key === ' ' || e.key === 'Enter') this.#toggle([to]);
    else if (e.key.toLowerCase() === 'r') this.#toggle(this.hall.rows.find((row) => row.includes(to)));
    else if (e.key === 'Escape') this.clear();
    else if ('+=-'.includes(e.key)) this.#zoomBy(e.key === '-' ? 1 / 1.6 : 1.6);
    else return;
    e.preventDefault();
    this.#cursor = to;
    const {x, y} = this.#projection()(to);
    const beyond = (p, length) => Math.min(p - stepMax, 0) + Math.max(p + stepMax - length, 0);
    this.#panBy(beyond(x, this.#size.width), beyond(y, this.#size.height));
    this.#tell(to);
  }
}
