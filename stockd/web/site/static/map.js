// The seat map in SVG. Each zone is a flat shape in its price's colour, which fades to grey as the zone sells. One
// section at a time is open and shows its seats, so the cost of a frame does not grow with the number of seats. A
// small hall shows the seats of all sections.
import {make} from './dom.js';
import {figure, tint} from './draw.js';
import {dotted} from './place.js';
import {captions, partLabel, pin, rowLabels, stageLabel} from './labels.js';
import {numbered, Seats} from './seats.js';
import {angle, boxOf, centreOf, clamp, cornersOf, grown, nearest, stageOf, touches} from './shape.js';
import {t} from './text.js';
import {View} from './view.js';

// Distances of neighbouring seats in pixels.
const opens = 11; // a section opens by itself
const finger = 24; // a finger can tell seats apart
const roomy = 44;

const smallHall = 800; // seats

const coarse = matchMedia('(pointer: coarse)');
const narrow = matchMedia('(max-width: 56rem)'); // the map scrolls with the page, and may be under the bar

export class SeatMap {
  open = null; // the section that the visitor has opened
  showsAllSeats = false;
  #seats = new Map(); // section → its Seats, if it shows them
  #groups = new Map(); // part → its element
  #mine = new Map(); // section → the visitor's seats in it
  #world = figure('g', {});
  #labels = figure('g', {class: 'labels', 'aria-hidden': true});
  #tag = make('div', {className: 'tag', hidden: true, dir: document.dir, ariaHidden: true});
  #told; // the point that the tag is about
  #arrow = figure('svg', {viewBox: '0 0 24 24'}, figure('path', {d: 'M4 12h16m-7-7 7 7-7 7'}));
  #compass = make('div', {className: 'compass', hidden: true, ariaHidden: true}, t('buy.stage'), this.#arrow);
  #touch = coarse.matches;

  /**
   * `on` has the actions toggle(seat), area(area) and moved(), and the questions chosen(label), mine() for the chosen
   * labels, standing(area) for a chosen area, and wanted(category). Its optional `signal` stops the map.
   */
  constructor(host, house, on) {
    Object.assign(this, {house, on});
    const parts = house.parts.filter((part) => part.box);
    this.stage = stageOf(house.focal, parts);
    const {x, y, w: width, h: height} = this.stage;
    this.#world.append(...parts.map((part) => this.#drawPart(part)),
      figure('rect', {class: 'stage', x, y, width, height, rx: height / 4}));
    const sheet = make('div', 'sheet',
      figure('svg', {role: 'group', 'aria-label': t('buy.map_help')}, this.#world, this.#labels));
    host.replaceChildren(sheet, this.#compass, this.#tag);
    const boxes = parts.map((part) => grown(part.box, part.area ? part.rim : part.pitch * 2.6));
    const closest = roomy * 1.5 / Math.min(...house.sections.map((s) => s.pitch));
    this.view = new View(host, sheet, boxOf([this.stage, ...boxes].flatMap(cornersOf)), closest,
      {draw: () => this.#draw(), rest: (aim) => this.#rest(aim), signal: on.signal});
    // The listeners are on the host: an SVG element that listens for the focus becomes a tab stop.
    host.addEventListener('pointerdown', (e) => { this.#touch = e.pointerType === 'touch'; });
    host.addEventListener('click', (e) => this.#click(e));
    host.addEventListener('keydown', (e) => this.#key(e));
    host.addEventListener('focusin', (e) => this.#focus(e));
    host.addEventListener('pointerover', (e) => { if (e.pointerType !== 'touch' && !e.buttons) this.#tell(e); });
    for (const kind of ['pointerleave', 'pointerdown', 'focusout', 'wheel']) {
      host.addEventListener(kind, () => { this.#tag.hidden = true; }, {passive: true});
    }
    parts.forEach((part) => this.#paint(part));
    if (parts.length === 1 && parts[0].pitch * this.view.scale >= opens) this.#setOpen(parts[0]);
  }

  /** Shows the seats of a section, around a point if they do not all fit. Null shows the whole map. */
  show(section, point) {
    this.#setOpen(section);
    if (!section) return this.view.home();
    this.view.show(section.box, (this.#touch ? finger : numbered) / section.pitch, roomy / section.pitch,
      point ?? nearest(section.seats, centreOf(section.box)));
  }

  /** Draws parts again after a change of availability; all of them after a change of the choice or the filter. */
  refresh(parts = this.house.parts) {
    this.#mine = new Map();
    for (const seat of this.on.mine().flatMap((label) => this.house.seats.get(label) ?? [])) {
      const section = this.house.bySegment.get(seat.segment);
      this.#mine.set(section, [...this.#mine.get(section) ?? [], seat]);
    }
    for (const part of parts) if (part.box) this.#paint(part);
    this.view.draw();
  }

  #drawPart(part) {
    const group = figure('g', {
      class: 'section', tabindex: 0, role: 'button', [part.area ? 'data-area' : 'data-section']: part.id,
      'stroke-width': part.rim,
    }, ...part.zones.map((zone) => figure('path', {class: 'shape', d: zone.path})));
    this.#groups.set(part, group);
    return group;
  }

  /** The last free place keeps enough colour to stand out from a zone that is sold out. */
  #strength = ({category, free, capacity}) => (free && this.on.wanted(category) ? 0.3 + 0.7 * free / capacity : 0);

  #tint = (e, zone) => tint(e, this.house.categories[zone.category], this.#strength(zone).toFixed(2));

  #paint(part) {
    const group = this.#groups.get(part);
    const n = this.#mine.get(part)?.length;
    part.zones.forEach((zone, i) => this.#tint(group.children[i], zone));
    group.setAttribute('aria-label', dotted(part.title, this.house.offerText(part), n && t('buy.yours', {n})));
    if (part.area) group.setAttribute('aria-pressed', this.on.standing(part));
    this.#seats.get(part)?.paint();
  }

  #setOpen(section) {
    if (section === this.open) return;
    this.open = section;
    this.#tag.hidden = true;
    this.view.sheet.classList.toggle('near', Boolean(section));
    this.#syncSeats();
  }

  /** Adds and removes the seats of sections. Those that stay keep their elements, which may have the focus. */
  #syncSeats() {
    const {house: {sections}, view} = this;
    this.showsAllSeats = sections.length > 0 && sections.every((s) => s.pitch * view.least >= opens)
      && sections.reduce((n, s) => n + s.seats.length, 0) <= smallHall;
    for (const section of sections) {
      const shown = this.showsAllSeats || section === this.open;
      if (shown === this.#seats.has(section)) continue;
      this.#groups.get(section).classList.toggle('open', shown);
      if (shown) {
        this.#seats.set(section, new Seats(section, this.house, this.on));
        this.#groups.get(section).after(this.#seats.get(section).group);
      } else {
        this.#seats.get(section).group.remove();
        this.#seats.delete(section);
      }
    }
  }

  #seatsAround = (seat) => this.#seats.get(this.house.bySegment.get(seat.segment));

  /** After a gesture, opens the section that it aimed at, if its seats are large enough. */
  #rest(aim) {
    const {view, house} = this;
    if (aim) {
      const near = house.sections.filter((s) => s.pitch * view.scale >= opens && touches(s.box, view.box));
      const seat = view.zoomed && near.length && nearest(near.map((s) => nearest(s.seats, aim)), aim);
      this.#setOpen(seat ? house.bySegment.get(seat.segment) : null);
    }
    this.#syncSeats();
    this.#seats.forEach((seats) => seats.draw(view));
    this.on.moved();
  }

  #draw() {
    const {view} = this;
    const {x, y} = view.toFrame({x: 0, y: 0});
    this.#world.setAttribute('transform', `translate(${x} ${y}) scale(${view.scale})`);
    const around = grown(view.box, view.box.w / 2);
    const names = [...this.#groups.keys()].flatMap((part) => {
      const label = !this.#seats.has(part) && touches(part.centre, around) && partLabel(part, view);
      if (!label) return [];
      const strengths = part.zones.map(this.#strength);
      label.classList.toggle('split', Math.max(...strengths) - Math.min(...strengths) > 0.25);
      return this.#tint(label, part.zones.find((zone) => zone.category === part.category));
    });
    const pins = [...this.#mine].flatMap(([section, seats]) => (this.#seats.has(section) ? [] : pin(seats, view)));
    const lettering = this.showsAllSeats
      ? captions(this.house.parts, this.stage, view) : this.open ? rowLabels(this.open, view) : [];
    this.#labels.replaceChildren(stageLabel(this.stage, view), ...names, ...lettering, ...pins);
    this.#pointToStage();
    this.#placeTag();
  }

  /** Shows an arrow to the stage while it is out of sight. */
  #pointToStage() {
    const [stage, {box}] = [centreOf(this.stage), this.view];
    const turn = angle(centreOf(box), stage);
    this.#compass.hidden = touches(stage, box);
    this.#compass.dataset.side = ['left', 'top', 'right', 'bottom', 'left'][Math.round(turn * 2 / Math.PI) + 2];
    this.#arrow.style.rotate = `${turn}rad`;
  }

  #hit({target}) {
    const group = target.closest('.section');
    const seat = [...this.#seats.values()].map((seats) => seats.at(target)).find(Boolean);
    return {seat, part: [...this.#groups].find(([, g]) => g === group)?.[0]};
  }

  #click(e) {
    if (this.view.dragged && e.detail) return;
    const hit = this.#hit(e);
    const point = e.detail ? this.view.under(e) : undefined;
    const section = hit.seat ? this.#seatsAround(hit.seat).section : this.#seats.has(hit.part) && hit.part;
    if (section && this.#touch && section.pitch * this.view.scale < finger - 2) this.show(section, point);
    else this.#act(hit, point);
  }

  #act({seat, part}, point) {
    this.#tag.hidden = true;
    if (seat && (this.house.isFree(seat) || this.on.chosen(seat.id))) this.on.toggle(seat);
    else if (part?.area) this.on.area(part);
    else if (part && !this.#seats.has(part)) this.show(part, point);
  }

  #key(e) {
    const {seat, part} = this.#hit(e);
    const pressed = e.key === 'Enter' || e.key === ' ';
    if (pressed && part?.seats) {
      this.#setOpen(part);
      this.#seats.get(part).focus();
      this.show(part, this.#seats.get(part).at(this.view.frame.getRootNode().activeElement));
    } else if (pressed) this.#act({seat, part});
    else if (e.key === 'Escape' && this.open) {
      this.#groups.get(this.open).focus({preventScroll: true});
      this.show(null);
    } else if (e.key === 'Escape') this.#tag.hidden = true;
    else if (seat && e.key.startsWith('Arrow')) this.#seatsAround(seat).walk(seat, e.key);
    else return;
    e.preventDefault();
  }

  #focus(e) {
    const {seat, part} = this.#hit(e);
    if (seat) this.#seatsAround(seat).focused(seat);
    if (!e.target.matches(':focus-visible')) return;
    if (narrow.matches) this.view.frame.scrollIntoView({block: 'nearest'});
    this.view.reveal(seat || part.centre);
    this.#tell(e);
  }

  /** Shows the name and the price of the seat or part under the pointer or the focus. */
  #tell(e) {
    const {seat, part} = this.#hit(e);
    this.#tag.hidden = seat ? this.on.chosen(seat.id) : !part || this.#seats.has(part);
    if (this.#tag.hidden) return;
    const [name, offer] = seat ? this.#seatsAround(seat).describe(seat) : [part.title, this.house.offerText(part)];
    this.#tag.replaceChildren(name, make('small', {}, offer));
    this.#told = seat || part.centre;
    this.#placeTag();
  }

  #placeTag() {
    if (this.#tag.hidden) return;
    const {x, y} = this.view.toFrame(this.#told);
    const {offsetWidth: w, offsetHeight: h} = this.#tag;
    const top = clamp(y > h + 24 ? y - h - 24 : y + 24, 0, this.view.height - h);
    this.#tag.style.translate = `${clamp(x - w / 2, 0, this.view.width - w)}px ${top}px`;
  }
}
