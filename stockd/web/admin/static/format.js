// Numbers, money and times, as people read and type them.

export const number = (n, digits = 0, least = 0) =>
  n.toLocaleString(undefined, {minimumFractionDigits: least, maximumFractionDigits: digits});
export const count = (n, word) => `${number(n)} ${word}${n === 1 ? '' : 's'}`;
export const sum = (list, field) => list.reduce((n, x) => n + (x[field] ?? 0), 0);
export const duration = (s) =>
  (s < 90 ? `${Math.round(s)} s` : s < 5400 ? `${Math.round(s / 60)} min` : `${number(s / 3600, 1)} h`);

// Decimals by ISO 4217, as the ledger has them. Browsers know others for some currencies.
const whole = 'BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX VND VUV XAF XOF XPF';
const thousandths = 'BHD IQD JOD KWD LYD OMR TND';
const decimals = (currency) => (whole.includes(currency) ? 0 : thousandths.includes(currency) ? 3 : 2);

export const money = (minor, currency) => (minor / 10 ** decimals(currency))
  .toLocaleString(undefined, {style: 'currency', currency, minimumFractionDigits: decimals(currency)});

/** Minor units as the API takes them in quotes, and as fields show them: 50.00. */
export const major = (minor, currency) => (minor / 10 ** decimals(currency)).toFixed(decimals(currency));
export const cost = (price) => price.face + price.fee + price.tax;

/** Reads 50, 49.5 or 49,50 as minor units. NaN: anything else, as 1,200, which can mean two amounts. */
export function minorOf(text, currency) {
  const [, units, mark, fraction = ''] = text.trim().match(/^(\d{1,10})(?:([.,])(\d+))?$/) ?? [];
  if (!units || fraction.length > decimals(currency) || (mark === ',' && fraction.length === 3)) return NaN;
  return Number(units + fraction.padEnd(decimals(currency), '0'));
}

export const howToWrite = (currency) =>
  `Write an amount as ${major(125_000, currency)}, without a currency sign or thousands separators.`;

export const ownZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
export const zoneOf = (event) => event.time_zone || 'UTC';
export const when = (at, timeZone) =>
  (at ? new Date(at).toLocaleString([], {dateStyle: 'medium', timeStyle: 'short', timeZone}) : '–');

/** A text of the API with its times as the clock at the venue shows them. */
export const atVenue = (text, event) => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (at) => when(at, zoneOf(event)));

/** What the clock in a zone shows at a time, as the value of a datetime-local field. */
export const clockOf = (at, timeZone) =>
  (at ? new Date(at).toLocaleString('sv-SE', {timeZone}).slice(0, 16).replace(' ', 'T') : '');

/** The times at which the clock in a zone shows a value: none or two in the nights when the clocks change. */
export function timesOf(clock, zone) {
  const asUTC = Date.parse(`${clock}Z`);
  const offset = (t) => Date.parse(`${clockOf(t, zone)}Z`) - t;
  return [...new Set([-86_400_000, 86_400_000].map((day) => asUTC - offset(asUTC + day)))]
    .filter((t) => clockOf(t, zone) === clock).map((t) => new Date(t).toISOString());
}

/** A name as it may stand in an address. */
export const slugOf = (name) => name.toLowerCase().replaceAll('ß', 'ss').normalize('NFKD').replace(/\p{M}/gu, '')
  .replace(/[^a-z0-9]+/g, '-').slice(0, 63).replace(/^-|-$/g, '');

export const placeOf = (item) =>
  (item.row ? `${item.section_name}, row ${item.row}, seat ${item.number}` : item.section_name);

/**
 * Returns a fixed text about tickets, with "item" for "ticket" if it describes goods.
 * @param {{goods?: boolean}} event
 * @param {string} text
 */
export const wordFor = (event, text) =>
  (event.goods ? text.replaceAll('ticket', 'item').replaceAll('Ticket', 'Item') : text);

export const accessWords = {everybody: 'Everybody', code: 'With a code', key: 'Box office only', nobody: 'Nobody'};

const fieldLabels = {
  opens_at: 'Sales start', sales_until: 'Sales end', refunds_until: 'Refunds until', starts_at: 'Start', ends_at: 'End',
  doors_at: 'Doors open', hold_ttl_s: 'Time to pay', max_hold_ttl_s: 'Longest hold', time_zone: 'Time zone',
  'limits.tid': 'Limit per visitor', 'limits.account': 'Limit per account', 'limits.document': 'Limit per ID document',
};

/** Replaces the field names in a message of the API with the labels that these pages use. */
export const withLabels = (text) => text.replace(/\blimits\.[a-z]+|\b[a-z]+(?:_[a-z]+)+\b/g,
  (name) => (Object.hasOwn(fieldLabels, name) ? `“${fieldLabels[name]}”` : name));
