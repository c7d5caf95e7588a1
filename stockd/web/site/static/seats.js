// The seats of the open section: an element for each, for clicks, arrow keys and screen readers.
import {figure, tint} from './draw.js';
import {dotted, placeOf, spaces, wheelchair} from './place.js';
import {grown, touches} from './shape.js';
import {t} from './text.js';

const unit = 24; // a seat is drawn in a square of this size, and scaled to the section's pitch
const many = 800; // a larger section has elements only for the seats in and around the frame
const arrows = {ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1]};

/** The pitch in pixels from which seats show their numbers. */
export const numbered = 18;

/** A wheelchair space, around the origin. */
export const spaceMark = () => [figure('rect', {class: 'chair', x: -10.5, y: -10.5, width: 21, height: 21, rx: 5}),
  figure('path', {class: 'sign', d: wheelchair, transform: 'scale(.75) translate(-12 -12)'})];

export class Seats {
  #nodes = new Map(); // seat → {node, state}
  #stop; // the seat that the tab key reaches
  #ring = figure('circle', {class: 'focus', r: 13.5});

  /** `on` is that of SeatMap. */
  constructor(section, house, on) {
    Object.assign(this, {section, house, on});
    this.#stop = section.seats.find(house.isFree) ?? section.seats[0];
    const label = `${section.title}. ${t('buy.keys')}`;
    this.group = figure('g', {class: 'seats', role: 'group', 'aria-label': label}, this.#ring);
  }

  /** The seat of an element. */
  at(target) {
    const label = target.closest('[data-seat]')?.dataset.seat;
    return label && this.section.seats.find((seat) => seat.id === label);
  }

  /** A seat's name, and what it is and costs. */
  describe(seat) {
    const {house} = this;
    const offer = house.isFree(seat) || this.on.chosen(seat.id) || !house.sold.has(seat.category)
      ? dotted(house.categories[seat.category].name, house.priceText(seat.category)) : t('buy.taken');
    return [placeOf(seat).place, dotted(offer, spaces[seat.space], seat.restricted && t('buy.restricted'))];
  }

  /** Makes the elements that a view needs, and removes the others. */
  draw(view) {
    const {seats, pitch} = this.section;
    const around = grown(view.box, 100 / view.scale);
    this.group.classList.toggle('small', Math.round(pitch * view.scale) < numbered);
    for (const seat of seats) {
      if (seats.length <= many || seat === this.#stop || touches(seat, around)) this.#node(seat);
      else if (this.#nodes.has(seat)) {
        this.#nodes.get(seat).node.remove();
        this.#nodes.delete(seat);
      }
    }
  }

  paint() { this.#nodes.forEach((drawn, seat) => this.#paint(drawn, seat)); }

  focus(seat = this.#stop) { this.#node(seat).focus({preventScroll: true}); }

  /** Moves the ring and the tab stop to the seat that has the focus. */
  focused(seat) {
    this.#node(this.#stop).tabIndex = -1;
    this.#stop = seat;
    this.#node(seat).tabIndex = 0;
    this.#ring.setAttribute('transform', this.#node(seat).getAttribute('transform'));
  }

  /** Moves to the nearest seat in the direction of an arrow key. */
  walk(from, key) {
    const [dx, dy] = arrows[key];
    let [best, least] = [from, Infinity];
    for (const seat of this.section.seats) {
      const [x, y] = [seat.x - from.x, seat.y - from.y];
      const along = x * dx + y * dy;
      const across = Math.abs(x * dy - y * dx);
      const cost = along + across * 2.5;
      if (along > this.section.pitch * 0.3 && across < along * 2 && cost < least) [best, least] = [seat, cost];
    }
    this.focus(best);
  }

  #node(seat) {
    if (!this.#nodes.has(seat)) {
      const {length} = seat.number;
      const marks = seat.space === 'wheelchair' ? spaceMark() : [figure('circle', {class: 'chair', r: 10.5}),
        figure('text', {'font-size': Math.min(12, 31 / length)}, length > 3 ? '' : seat.number)];
      const node = figure('g', {
        role: 'checkbox', tabindex: seat === this.#stop ? 0 : -1, 'data-seat': seat.id,
        transform: `translate(${seat.x} ${seat.y}) scale(${this.section.pitch / unit})`,
      }, ...marks);
      this.#nodes.set(seat, {node});
      this.#paint(this.#nodes.get(seat), seat);
      this.#ring.before(node);
    }
    return this.#nodes.get(seat).node;
  }

  #paint(drawn, seat) {
    const free = this.on.wanted(seat.category) ? 'free' : 'other';
    const state = this.on.chosen(seat.id) ? 'mine' : this.house.isFree(seat) ? free : 'off';
    if (state === drawn.state) return;
    drawn.state = state;
    const {node} = drawn;
    node.setAttribute('class', `seat ${state}`);
    tint(node, this.house.categories[seat.category], state === 'other' ? 0.1 : 1);
    node.setAttribute('aria-checked', state === 'mine');
    node.setAttribute('aria-disabled', state === 'off');
    node.setAttribute('aria-label', dotted(...this.describe(seat)));
  }
}
