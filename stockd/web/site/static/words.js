// Money, times and problems as text in the page's language.
import {locale, t} from './text.js';
import {zoneName} from './zone.js';

export {number} from './text.js';

const currencies = new Map(); // code → its format and the minor units of one unit

export function money(minor, currency) {
  if (!currencies.has(currency)) {
    const format = new Intl.NumberFormat(locale, {style: 'currency', currency: currency || 'EUR'});
    currencies.set(currency, [format, 10 ** format.resolvedOptions().maximumFractionDigits]);
  }
  const [format, unit] = currencies.get(currency);
  return format.format(minor / unit);
}

/** The full price of a seat in minor units, with fees and tax: never less than what the buyer pays. */
export const priceOf = (p) => (p ? (p.face || 0) + (p.fee || 0) + (p.tax || 0) : 0);

/** "a, b and c". */
export const list = (words) => new Intl.ListFormat(locale).format(words);

const types = new Map([['adult', 'type.adult'], ['child', 'type.child'], ['student', 'type.student'],
  ['senior', 'type.senior'], ['reduced', 'type.reduced']]);

/** The name of a ticket type. Common ones are translated; all others stay as the organiser wrote them. */
export const typeName = (type) => (types.has(type) ? t(types.get(type)) : type);

export const clock = (seconds) => {
  const s = Math.max(0, Math.ceil(seconds));
  return `${Math.floor(s / 60)}:${String(s % 60).padStart(2, '0')}`;
};

const timeFormat = {hour: 'numeric', minute: '2-digit'};
const dayFormat = {
  weekday: 'long', day: 'numeric', month: 'long', year: 'numeric', ...timeFormat, timeZoneName: 'short',
};

/** A time of day by this device's clock. */
export const time = (date) => new Date(date).toLocaleTimeString(locale, timeFormat);

/** A date in the venue's time zone, with the zone. `event` is the event's document. */
export function day(iso, event, parts = dayFormat) {
  if (!iso) return '';
  const format = (timeZone) => new Date(iso).toLocaleString(locale, {...parts, timeZone, timeZoneName: undefined})
    + (parts.timeZoneName ? ` ${zoneName(iso, timeZone, event?.time_zone_names)}` : '');
  try { return format(event?.time_zone || 'UTC'); } catch { return format('UTC'); } // a browser may not know the zone
}

/** When the doors open: only the time of day, if that is shortly before the event. */
export function doorsOf(event) {
  const near = Date.parse(event.starts_at) - Date.parse(event.doors_at) < 12 * 3600_000;
  return day(event.doors_at, event, near ? timeFormat : dayFormat);
}

/** The time and the venue of an event, with the end if it is on another day. */
export function whenAndWhere(event) {
  const from = day(event.starts_at, event);
  const long = Date.parse(event.ends_at) - Date.parse(event.starts_at) > 24 * 3600_000;
  const when = long ? t('site.from_to', {from, to: day(event.ends_at, event)}) : from;
  return [when, event.venue].filter(Boolean).join(' · ');
}

const soon = 2 * 24 * 3600_000; // milliseconds before the end of a sale in which the page announces it

/** The state of an event's sale: whether it is open or over, and its end as text if that is soon. */
export function saleOf(event) {
  const left = event.sales_until ? Date.parse(event.sales_until) - Date.now() : Infinity;
  const over = event.state === 'closed' || Boolean(event.cancelled_at) || left <= 0;
  const ends = !over && left < soon ? day(event.sales_until, event) : '';
  return {over, open: event.state === 'on_sale' && !over, ends};
}

/** A count of free tickets, followed by that of held ones, which may come back. */
export const withHeld = (text, held) => (held ? `${text} ${t('sale.on_hold', {n: held})}` : text);

/** A visitor's position among those who wait for returned tickets. */
export const waitingText = (position) => (position > 1 ? t('sale.ahead', {n: position - 1}) : t('sale.next'));

function notOnSale(b) {
  if (b.cancelled_at) return t('sale.cancelled');
  if (saleOf(b).over) return t('sale.ended');
  if (b.state === 'paused') return t('sale.paused');
  return Date.parse(b.opens_at) > Date.now() ? t('sale.opens', {date: day(b.opens_at, b)}) : t('problem.not-on-sale');
}

function limitReached({dimension, used, limit}) {
  if (dimension?.startsWith('code')) return t('limit.code', {used: used ?? 0, limit});
  if (dimension === 'document') return t('problem.ticket-refused.document-limit');
  if (!used) return t('problem.limit-reached', {limit});
  return t(used < limit ? 'limit.some' : 'limit.all', {used, limit});
}

function allHeld({next_ask_s: next, free_estimate_s: seconds}) {
  if (next) return t('sale.keep_trying');
  return seconds >= 90 && t('sale.back_in', {minutes: Math.round(seconds / 60)});
}

// Texts that use the members of a problem. If one returns nothing, the problem has its plain text.
const detailed = {
  'seat-taken': (b) => b.gone?.length && t('sale.taken', {seats: b.gone.join('; ')}),
  'not-together': (b) => b.largest_run && t('sale.most_together', {n: b.largest_run}),
  'code-refused': (b) => b.valid_from && t('sale.code_from', {date: day(b.valid_from, b)}),
  'payment-mismatch': (b) => b.least && t('sale.too_little'),
  'all-held': allHeld,
  'limit-reached': limitReached,
  'not-on-sale': notOnSale,
};

/**
 * The text for any error of a call: that of problem.TYPE.REASON, else that of problem.TYPE. The reason of an invalid
 * request is the name of its first wrong field. The API's own `detail` is English and meant for developers.
 */
export function explain({kind, status, body = {}}) {
  const reason = body.reason ?? body.errors?.[0]?.pointer.split('/').pop();
  const key = [`problem.${kind}.${reason}`, `problem.${kind}`].find((one) => t(one) !== one);
  return detailed[kind]?.(body) || t(key ?? (status >= 500 ? 'problem.internal' : 'site.refused'));
}
