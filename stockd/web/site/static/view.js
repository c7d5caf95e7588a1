// Pan and zoom of the map: drag, wheel, pinch, and animated moves. While the map moves, the browser only shifts and
// scales the picture that it has. The map is drawn again when it rests, or has moved far.
import {centreOf, clamp, distance, grown, touches} from './shape.js';

const still = matchMedia('(prefers-reduced-motion: reduce)');
const margin = 10; // pixels around the whole house
const slack = 80; // the same when zoomed in, for the names of rows
const restsAfter = 120; // milliseconds

export class View {
  dragged = false; // whether the last press was a drag; then ignore its click
  #at; // the point of the map in the middle of the frame, and k, the pixels per unit
  #drawn; // the same for the picture
  #pointers = new Map();
  #flight = 0;
  #resting = 0;
  #aim = null;

  /**
   * Moves `sheet` within `frame`. `whole` is the box of the house, `closest` the largest scale. Callbacks: draw(), and
   * before it rest(point), with the point of the map that a gesture aimed at, or null.
   */
  constructor(frame, sheet, whole, closest, on) {
    Object.assign(this, {frame, sheet, whole, closest, on});
    this.#measure();
    const {signal} = on;
    const resizes = new ResizeObserver(() => { this.#measure(); this.#rest(); });
    resizes.observe(frame);
    signal?.addEventListener('abort', () => {
      resizes.disconnect();
      cancelAnimationFrame(this.#flight);
      clearTimeout(this.#resting);
    });
    frame.addEventListener('wheel', (e) => this.#wheel(e), {passive: false});
    frame.addEventListener('pointerdown', (e) => this.#down(e));
    // Without this the browser takes two fingers that move up or down for scrolling.
    frame.addEventListener('touchmove', (e) => {
      if (e.touches.length > 1 && e.cancelable) e.preventDefault();
    }, {passive: false});
    addEventListener('pointermove', (e) => this.#move(e), {signal});
    for (const end of ['pointerup', 'pointercancel']) addEventListener(end, (e) => this.#up(e), {signal});
  }

  get scale() { return this.#at.k; }

  get zoomed() { return this.scale > this.least * 1.01; }

  /** The part of the map that is in the frame. */
  get box() { return {...this.#toMap({x: 0, y: 0}), w: this.width / this.scale, h: this.height / this.scale}; }

  /** A point of the map in pixels of the frame. */
  toFrame({x, y}) {
    return {x: (x - this.#at.x) * this.scale + this.width / 2, y: (y - this.#at.y) * this.scale + this.height / 2};
  }

  /** The point of the map under a pointer. */
  under = (e) => this.#toMap(this.#inFrame(e));

  home() { this.#fly({...centreOf(this.whole), k: this.least}); }

  /** Shows a box at a scale within limits. If it does not fit, shows its part around `point`. */
  show(box, least, most, point = centreOf(box)) {
    const k = clamp(this.#fit(box, slack * 0.85), least, most);
    this.#fly(this.#within({...point, k}, box, slack));
  }

  /** Brings a point into the frame. */
  reveal(point) {
    if (!touches(point, grown(this.box, -slack / this.scale))) this.#fly({...point, k: this.scale});
  }

  /** Zooms around the middle. */
  zoom(factor) { this.#fly({...this.#at, k: this.scale * factor}, this.#at); }

  #fit(box, edge) {
    return Math.max(Math.min((this.width - 2 * edge) / box.w, (this.height - 2 * edge) / box.h), 1e-6);
  }

  #measure() {
    const zoomed = this.#at && this.zoomed;
    [this.width, this.height] = [this.frame.clientWidth, this.frame.clientHeight];
    this.least = this.#fit(this.whole, margin);
    this.#at = this.#allowed(zoomed ? this.#at : {...centreOf(this.whole), k: 0});
    this.#drawn ??= this.#at;
  }

  /** Keeps the frame within a box and `edge` pixels around it. A box that is smaller stays in the middle. */
  #within({x, y, k}, box, edge) {
    const centre = centreOf(box);
    const play = (length, pixels) => Math.max((length - (pixels - 2 * edge) / k) / 2, 0);
    const [dx, dy] = [play(box.w, this.width), play(box.h, this.height)];
    return {x: clamp(x, centre.x - dx, centre.x + dx), y: clamp(y, centre.y - dy, centre.y + dy), k};
  }

  #allowed(at) {
    const k = clamp(at.k, this.least, Math.max(this.closest, this.least * 2));
    return this.#within({...at, k}, this.whole, Math.min(margin * (k / this.least) ** 2, slack));
  }

  #fly(target, aim = null) {
    cancelAnimationFrame(this.#flight);
    const [from, to, start] = [this.#at, this.#allowed(target), performance.now()];
    const step = (now) => {
      const time = still.matches || document.hidden ? 1 : clamp((now - start) / 340, 0, 1);
      if (time === 1) {
        [this.#at, this.#aim] = [to, aim];
        return this.#rest();
      }
      const mix = (a, b) => b + (a - b) * (1 - time) ** 3;
      this.#set({x: mix(from.x, to.x), y: mix(from.y, to.y), k: 1 / mix(1 / from.k, 1 / to.k)}, null);
      this.#flight = requestAnimationFrame(step);
    };
    step(start);
  }

  #set(at, aim) {
    [this.#at, this.#aim] = [this.#allowed(at), aim];
    const ratio = this.scale / this.#drawn.k;
    const [x, y] = [(this.#drawn.x - this.#at.x) * this.scale, (this.#drawn.y - this.#at.y) * this.scale];
    if (ratio > 1.8 || ratio < 0.6 || Math.hypot(x / this.width, y / this.height) > 0.5) this.draw();
    else this.sheet.style.transform = `translate(${x}px, ${y}px) scale(${ratio})`;
    clearTimeout(this.#resting);
    if (!this.#pointers.size) this.#resting = setTimeout(() => this.#rest(), restsAfter);
  }

  /** Draws the map where it is now. */
  draw() {
    this.#drawn = this.#at;
    this.sheet.style.transform = '';
    this.on.draw();
  }

  #rest() {
    clearTimeout(this.#resting);
    this.frame.classList.toggle('zoomed', this.zoomed);
    this.on.rest(this.#aim);
    this.#aim = null;
    this.draw();
  }

  #inFrame(e) {
    const rect = this.frame.getBoundingClientRect();
    return {x: e.clientX - rect.x, y: e.clientY - rect.y};
  }

  #toMap({x, y}) {
    return {x: this.#at.x + (x - this.width / 2) / this.scale, y: this.#at.y + (y - this.height / 2) / this.scale};
  }

  /** Moves what is at one point of the frame to another, and zooms around it. */
  #pull(from, to, factor) {
    cancelAnimationFrame(this.#flight);
    const held = this.#toMap(from);
    const {k} = this.#allowed({...held, k: this.scale * factor});
    const at = {x: held.x - (to.x - this.width / 2) / k, y: held.y - (to.y - this.height / 2) / k, k};
    this.#set(at, factor === 1 ? at : held);
  }

  #wheel(e) {
    if (e.deltaY >= 0 && !this.zoomed && !e.ctrlKey) return; // the page scrolls
    e.preventDefault();
    const point = this.#inFrame(e);
    this.#pull(point, point, Math.exp(-clamp(e.deltaY * (e.ctrlKey ? 3 : 1), -60, 60) * 0.004));
  }

  #down(e) {
    if (e.button) return;
    if (e.isPrimary) this.#pointers.clear();
    this.#pointers.set(e.pointerId, this.#inFrame(e));
    if (this.#pointers.size === 1) this.dragged = false;
  }

  /** The map rests only after the last finger has left: on a slow device, each late frame would look like a pause. */
  #up(e) {
    if (this.#pointers.delete(e.pointerId) && !this.#pointers.size && this.#aim) this.#rest();
  }

  #move(e) {
    const last = this.#pointers.get(e.pointerId);
    if (!last) return;
    const now = this.#inFrame(e);
    if (!this.dragged && distance(last, now) < 8) return;
    this.dragged = true;
    const other = [...this.#pointers.values()].find((point) => point !== last);
    const amid = ({x, y}) => ({x: (x + other.x) / 2, y: (y + other.y) / 2});
    if (other) this.#pull(amid(last), amid(now), (distance(now, other) || 1) / (distance(last, other) || 1));
    else if (this.zoomed) this.#pull(last, now, 1);
    this.#pointers.set(e.pointerId, now);
  }
}
