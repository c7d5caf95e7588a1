// One room on the live page of an edge: its state, controls, figures and charts.
import {lineChart} from '../static/charts.js';
import {badge, div, element, figures, fill, redraw, warnings} from '../static/dom.js';
import {duration, number} from '../static/format.js';
import {roomButtons} from '../static/steer.js';

/**
 * A point of a room's history. A null figure is unknown.
 * @typedef {object} Point
 * @property {string} at
 * @property {boolean} available
 * @property {number} waiting
 * @property {number} inside
 * @property {number} max_active
 * @property {number} rate
 * @property {number | null} admitted
 * @property {number | null} wait_seconds
 */

/**
 * A room in the response of GET /waiting_room/live.
 * @typedef {object} Room
 * @property {string} room
 * @property {string} edge
 * @property {boolean} ready
 * @property {string} [error]
 * @property {string} [state]
 * @property {string} [draw_waits]
 * @property {boolean} passthrough
 * @property {boolean} [local_passthrough]
 * @property {string} mode
 * @property {boolean} auto_rate
 * @property {number} rate
 * @property {number} max_active
 * @property {number} lobby
 * @property {Point[]} history the last point is the current state
 */

/** The longest wait, in seconds, that the chart shows in seconds rather than minutes. */
const secondsScaleMax = 180;

/** @param {Room} room */
const currentOf = (room) => room.history[room.history.length - 1];

/** @param {Room} room */
const isAvailable = (room) => room.ready && currentOf(room).available;

/**
 * Returns the conditions that the operator should know about.
 * @param {Room} room
 */
function notices(room) {
  return [
    !isAvailable(room) && 'The room is unavailable at this edge, so it has no current figures and issues no passes.'
      + (room.error ? ` The last error: ${room.error}.` : ''),
    room.passthrough && `Passthrough is on${room.local_passthrough ? ' at this edge only' : ''}: `
      + 'every visitor reaches the site, and the figures do not count them.',
    room.mode === 'passthrough' && 'The Caddyfile has “mode passthrough”: every visitor reaches the site.',
    room.mode === 'shadow' && 'The Caddyfile has “mode shadow”: every visitor reaches the site. '
      + 'The figures show what the room would do.',
    room.draw_waits && `The draw is delayed: ${room.draw_waits}.`,
  ].filter(Boolean);
}

/**
 * Returns the current figures as [label, value, note].
 * @param {Room} room
 */
function currentFigures(room) {
  const now = currentOf(room);
  const wait = now.wait_seconds;
  const list = [
    ['lobby', 'drawing'].includes(room.state ?? '') ? ['In the lobby', number(room.lobby), 'before the draw']
      : ['Waiting', number(now.waiting), 'including abandoned places'],
    ['Inside', number(now.inside), `of ${number(now.max_active)}`],
    ['Admitted per second', now.admitted === null ? '–' : number(now.admitted, 1),
      `limit ${number(now.rate, 2)}${room.auto_rate ? ', automatic' : ''}`],
    ['Estimated wait', wait === null ? 'Unknown' : wait ? duration(Math.ceil(wait)) : 'None', 'for a new visitor'],
  ];
  return now.available ? list : list.map(([label]) => [label, '–', 'unavailable']);
}

/** @param {string} title */
function newChart(title) {
  const [caption, host] = [element('figcaption', {}, title), div('')];
  return {caption, host, figure: element('figure', {}, caption, host)};
}

export class RoomView {
  #header = element('header');
  #notices = element('div', {role: 'status'});
  #figures = div('');
  #charts = {waiting: newChart('Waiting'), inside: newChart('Inside'), rate: newChart('Admissions per second'),
    wait: newChart('Estimated wait')};

  root = element('section', {}, this.#header, this.#notices, this.#figures,
    div('charts', Object.values(this.#charts).map((chart) => chart.figure)));

  #limits = {rate: 0, max_active: 0, why: ''};
  #send;
  #changed;

  /**
   * @param {(change: {action: string}) => Promise<unknown>} send delivers a change to the room
   * @param {() => Promise<void>} changed is called after each dialog
   */
  constructor(send, changed) {
    this.#send = send;
    this.#changed = changed;
  }

  /** @param {Room} room */
  show(room) {
    this.#limits = {rate: room.rate, max_active: room.max_active, why: room.auto_rate ? 'automatic' : ''};
    this.root.ariaLabel = `Room ${room.room}`;
    this.#showHeader(room);
    const [texts, list] = [notices(room), currentFigures(room)];
    redraw(this.#notices, texts, () => warnings(texts));
    redraw(this.#figures, list, () => figures(list));
    this.#showCharts(room.history);
  }

  /** @param {Room} room */
  #showHeader(room) {
    const shown = {name: room.room, state: isAvailable(room) ? room.state : '', passthrough: room.passthrough};
    const buttons = () => [...this.#header.querySelectorAll('button')];
    const focused = buttons().indexOf(document.activeElement);
    redraw(this.#header, shown, () => [element('h2', {}, room.room), badge(shown.state || 'unavailable'),
      room.passthrough && badge('passthrough'), roomButtons(shown, () => this.#limits, this.#changed, this.#send)]);
    buttons()[focused]?.focus({preventScroll: true}); // "Pause" has become "Resume", for example
  }

  /** @param {Point[]} points */
  #showCharts(points) {
    const inMinutes = points.some((p) => (p.wait_seconds ?? 0) > secondsScaleMax);
    const samples = points.map((p) => ({
      ...p, t: Date.parse(p.at), wait: p.wait_seconds && p.wait_seconds / (inMinutes ? 60 : 1),
      ...!p.available && {waiting: null, inside: null, max_active: null, rate: null},
    }));
    const {waiting, inside, rate, wait} = this.#charts;
    fill(wait.caption, `Estimated wait, in ${inMinutes ? 'minutes' : 'seconds'}`);
    lineChart(waiting.host, samples, [['waiting', 'Waiting', 'blue', true]]);
    lineChart(inside.host, samples, [['inside', 'Inside', 'sold', true], ['max_active', 'Limit', 'soft', false]]);
    lineChart(rate.host, samples, [['admitted', 'Admitted', 'paying', true], ['rate', 'Limit', 'soft', false]], 1);
    lineChart(wait.host, samples, [['wait', 'For a new visitor', 'held', true]], inMinutes ? 1 : 0);
  }
}
