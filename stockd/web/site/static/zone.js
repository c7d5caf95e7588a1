// Names of time zones, as mails and PDFs print them. Browsers name a zone differently in each language.

/** @type {Map<string, Record<string, string>>} The names by zone and offset; problem documents have only the zone. */
const known = new Map();

/**
 * Returns the name of the venue's time zone at a time, such as CET, or else its offset, such as UTC-03:00.
 * @param {string} iso
 * @param {string} timeZone
 * @param {Record<string, string>} [names] the event's time_zone_names
 * @returns {string}
 */
export function zoneName(iso, timeZone, names) {
  if (timeZone === 'UTC') return timeZone;
  if (names) known.set(timeZone, names);
  const offset = new Date(iso).toLocaleString('en', {timeZone, timeZoneName: 'longOffset'}).split('GMT')[1] || '+00:00';
  return known.get(timeZone)?.[offset] ?? `UTC${offset}`;
}
