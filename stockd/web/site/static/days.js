// The days on which a ticket type is valid.
import {locale} from './text.js';

const dayLength = 86_400_000; // milliseconds
// The dates have no time zone, so they are parsed and formatted as UTC.
const format = new Intl.DateTimeFormat(locale, {weekday: 'short', day: 'numeric', month: 'short', timeZone: 'UTC'});

/**
 * Formats a ticket type's days, with consecutive ones as ranges. It returns '' for a type without days.
 * @param {{days?: Record<string, string[]>} | undefined} event
 * @param {string} type
 */
export function daysText(event, type) {
  const [, dates = []] = Object.entries(event?.days ?? {}).find(([name]) => name === type) ?? [];
  /** @type {number[][]} */
  const ranges = [];
  for (const day of dates.map(Date.parse).sort((a, b) => a - b)) {
    const last = ranges.at(-1);
    if (last?.[1] === day - dayLength) last[1] = day;
    else ranges.push([day, day]);
  }
  return ranges.map(([from, to]) => format.formatRange(from, to)).join(' · ');
}
