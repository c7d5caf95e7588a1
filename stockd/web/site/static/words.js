// Money, times and problems as text.

export function money(minor, currency) {
  const format = new Intl.NumberFormat(undefined, {style: 'currency', currency: currency || 'EUR'});
  const digits = format.resolvedOptions().maximumFractionDigits;
  return format.format(minor / 10 ** digits);
}

/** The full price of a seat in minor units, with fees and tax: never less than what the buyer pays. */
export const priceOf = (p) => (p ? (p.face || 0) + (p.fee || 0) + (p.tax || 0) : 0);

export const clock = (seconds) => {
  const s = Math.max(0, Math.ceil(seconds));
  return `${Math.floor(s / 60)}:${String(s % 60).padStart(2, '0')}`;
};

const dayFormat = {weekday: 'long', day: 'numeric', month: 'long', year: 'numeric', hour: 'numeric', minute: '2-digit', timeZoneName: 'short'};

/** A date in the venue's time zone, with the zone. `event` is the event's document. */
export function day(iso, event) {
  if (!iso) return '';
  const format = (timeZone) => new Intl.DateTimeFormat(undefined, {...dayFormat, timeZone}).format(new Date(iso));
  try { return format(event?.time_zone || 'UTC'); } catch { return format('UTC'); } // an old browser may not know the zone
}

/** The time and the venue of an event, with the end if it is on another day. */
export function whenAndWhere(event) {
  const lasts = event.ends_at ? Date.parse(event.ends_at) - Date.parse(event.starts_at) : 0;
  return [day(event.starts_at, event) + (lasts > 24 * 3600_000 ? ` to ${day(event.ends_at, event)}` : ''), event.venue].filter(Boolean).join(' · ');
}

const soon = 2 * 24 * 3600_000; // milliseconds before the end of a sale in which the page announces it

/** The state of an event's sale: whether it is open or over, and its end as text if that is soon. */
export function saleOf(event) {
  const left = event.sales_until ? Date.parse(event.sales_until) - Date.now() : Infinity;
  const over = event.state === 'closed' || Boolean(event.cancelled_at) || left <= 0;
  return {over, open: event.state === 'on_sale' && !over, ends: !over && left < soon ? day(event.sales_until, event) : ''};
}

const minutes = (s) => (s < 90 ? 'about a minute' : `about ${Math.round(s / 60)} minutes`);

function notOnSale(b) {
  if (b.cancelled_at) return 'This event was cancelled. Everyone who paid gets their money back.';
  if (saleOf(b).over) return 'This sale has ended. You can still pay for seats that you hold.';
  if (b.state === 'paused') return 'Sales are paused for a moment. The seats you hold stay yours, and you can pay for them. We’ll tell you here when sales resume.';
  if (b.opens_at && Date.parse(b.opens_at) > Date.now()) return `The sale opens on ${day(b.opens_at, b)}.`;
  return 'This event is not on sale at the moment.';
}

const holders = {account: 'Your account has', document: 'One of the documents stands for'};

function limitReached(b) {
  if (!b.used) return `Each person can have at most ${b.limit} tickets for this event${b.used === 0 ? ': choose fewer' : ''}.`;
  const has = `${holders[b.dimension] ?? 'You have'} ${b.used} of at most ${b.limit} tickets`;
  if (b.used < b.limit) return `${has}: choose fewer.`;
  return `${has}, counting those you hold. To choose others, release seats that you haven’t paid for.`;
}

/** A visitor's position among those who wait for returned tickets. */
export const waitingText = (position) => (position > 1
  ? `${new Intl.NumberFormat().format(position - 1)} ${position === 2 ? 'person comes' : 'people come'} before you.` : 'You’re next.');

const texts = {
  'seat-taken': (b) => `Someone just got ${b.gone?.length ? b.gone.join('; ') : 'at least one of these seats'}.`,
  'sold-out': () => 'That is sold out. Another category or fewer tickets may still work.',
  'all-held': (b) => (b.next_ask_s ? 'Other people are holding all matching seats. We can keep trying for you.' : `Other people are holding all matching tickets right now. Some may come back ${b.free_estimate_s ? `in ${minutes(b.free_estimate_s)}` : 'soon'}, so try again then.`),
  'not-together': (b) => `We can’t find that many seats side by side.${b.largest_run ? ` The most we have together is ${b.largest_run}.` : ''}`,
  'would-orphan': () => 'That would leave a single seat behind. Please move by one seat.',
  'limit-reached': (b) => (b.dimension?.startsWith('code') ? `${b.detail} Choose fewer, or remove the code.` : limitReached(b)),
  'hold-expired': () => 'Time ran out and your seats were released. They may still be there: try again.',
  'hold-not-yours': () => 'This belongs to another browser. Use the one in which you chose your seats. If this is the one, allow cookies for this site.',
  'no-cookies': () => 'Your browser blocks cookies for this site. We need one to know that your seats are yours. Allow cookies, then try again.',
  'illegal-transition': (b) => `That’s no longer possible${b.from ? `: your order is now “${b.from.replace('_', ' ')}”` : ''}.`,
  'not-on-sale': (b) => notOnSale(b),
  'admission-required': () => 'Your time in the shop has run out. We’re taking you back to the line.',
  'turn-ends': () => 'Other people are waiting. In two minutes you return to the line, unless you need more time. Seats you hold stay yours.',
  'turn-over': () => 'Other people are waiting. In two minutes you return to the line. Seats you hold stay yours.',
  'turn-longer': () => 'You have 15 more minutes.',
  'segment-moving': () => 'This part of the house is busy. Please try again in a moment.',
  'ledger-unavailable': () => 'We can’t book anything at the moment. Nothing is lost; please try again in a moment.',
  overloaded: () => 'Lots of people are choosing seats right now. Please try again in a few seconds.',
  'limit-busy': () => 'We’re still working on your last click. Please try again in a moment.',
  'rate-limited': () => 'That was a lot of clicks. Please wait a few seconds.',
  'payment-mismatch': (b) => b.detail || 'The payment doesn’t match the order. You won’t pay for anything you don’t get.',
  'too-many-attempts': () => 'That was the last try for this order. Book the seats again.',
  'key-in-flight': () => 'We’re still working on your last click. One moment.',
  invalid: (b) => b.detail || b.errors?.[0]?.detail || 'Something in the form is not right.',
  offline: () => 'You seem to be offline. Check your connection and try again.',
};

/** The text for any error of a call. */
export function explain(problem) {
  const text = texts[problem.kind];
  if (text) return text(problem.body);
  if (problem.status >= 500) return 'Something went wrong on our side. Nothing is lost; please try again.';
  return problem.body?.detail || problem.message;
}
