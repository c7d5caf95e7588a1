// Checkboxes for the days on which a ticket type is valid.
import {element, fill} from './dom.js';

const daysMax = 62; // as in the API
const dayLength = 24 * 3600_000;
const dayChange = 6 * 3600_000; // a day lasts until 06:00 on the next morning
const dayFormat = new Intl.DateTimeFormat('en-GB', {weekday: 'short', day: 'numeric', month: 'short', timeZone: 'UTC'});

/**
 * Returns the dates of an event's days, or none if it has no end.
 * @param {string} start the local time, as 2027-07-23T12:00
 * @param {string} end
 * @returns {string[]}
 */
export function datesBetween(start, end) {
  const first = Date.parse(start.slice(0, 10));
  const count = Math.ceil((Date.parse(`${end}Z`) - dayChange - first) / dayLength) || 0;
  return Array.from({length: Math.min(count, daysMax)},
    (_, day) => new Date(first + day * dayLength).toISOString().slice(0, 10));
}

/** The days of one ticket type. It keeps its selection by day number, so the selection follows a new start. */
export class DayPicker {
  /** @type {string[]} */
  #dates = [];
  #chosen;
  #list = element('div', {className: 'days'});
  root = element('fieldset', {hidden: true}, element('legend', {}, 'Valid on'), this.#list,
    element('small', {}, 'With no day selected, the ticket is valid throughout. A day lasts from 06:00 to 06:00.'));

  /** @param {number[]} chosen the numbers of the selected days, from 0 */
  constructor(chosen) {
    this.#chosen = new Set(chosen);
  }

  /**
   * Shows a checkbox for each date, unless the event has only one.
   * @param {string[]} dates
   */
  show(dates) {
    if (String(dates) === String(this.#dates)) return;
    this.#dates = dates;
    this.root.hidden = dates.length < 2;
    fill(this.#list, dates.map((date, day) => element('label', {className: 'check'},
      element('input', {type: 'checkbox', checked: this.#chosen.has(day), onchange: () => this.#toggle(day)}),
      dayFormat.format(new Date(date)))));
  }

  /** @param {number} day */
  #toggle(day) {
    if (!this.#chosen.delete(day)) this.#chosen.add(day);
  }

  /** @returns {string[]} the selected dates */
  read() {
    return this.#dates.filter((_, day) => this.#chosen.has(day));
  }
}
