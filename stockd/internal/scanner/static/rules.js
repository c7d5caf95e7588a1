// Offline verdicts. They follow the server's rules, applied to the phone's ticket list.
import {bareID, hasHash, isSignedBy, openHolder, parseCode, parseShortCode} from './code.js';

/** @import {Direction, Input, Rules, SeatState, TicketRow, TicketType, Verdict} from './types.js' */

/**
 * @typedef {object} Context
 * @property {Rules} rules
 * @property {Map<string, TicketRow>} tickets
 * @property {(seat: number) => SeatState} seatState
 * @property {boolean} rehearsal
 * @property {number} now
 */

/**
 * @typedef {{ticket: string, seat: number, type: number, named: boolean, label?: string, voidReason?: string,
 *   holder?: string}} Ticket
 */

/**
 * @param {TicketRow} row
 * @returns {Ticket}
 */
const ticketOf = ([ticket, , seat, label, type, voidReason, , sealed]) =>
  ({ticket, seat, label, type, voidReason, named: sealed !== ''});

/**
 * Returns the ticket of an authentic code, or else the result that rejects the code.
 * @param {string} text
 * @param {Context} context
 * @returns {Promise<Ticket | string>}
 */
async function identify(text, {rules, tickets}) {
  const code = parseCode(text);
  if (!code) return parseShortCode(text) ? 'short-code' : 'unreadable';
  const row = tickets.get(code.ticket);
  if (row && await hasHash(text, row[6])) {
    return {...ticketOf(row), named: code.named, holder: row[7] && await openHolder(text, row[7])};
  }
  if (await isSignedBy(text, rules.keys)) {
    if (code.event !== bareID(rules.event)) return 'wrong-event';
    return row ? {...ticketOf(row), named: code.named} : code; // without a row, it was issued since the last sync
  }
  const otherEvent = code.event !== bareID(rules.event) && await isSignedBy(text, rules.withdrawn_keys ?? []);
  return otherEvent ? 'wrong-event' : 'forged';
}

/**
 * Returns the verdict for an entry outside the event's period or the type's days, or else null.
 * @param {TicketType} type
 * @param {Context} context
 * @returns {Verdict | null}
 */
function checkTime({days, windows}, {now, rules: {period: [opens, closes]}}) {
  const [from, until] = windows.find(([, end]) => now < end) ?? windows[windows.length - 1];
  const result = now < opens ? 'early' : now > closes ? 'late' : days && (now < from || now >= until) && 'wrong-day';
  return result ? {result, valid_from: from, valid_until: until} : null;
}

/**
 * Returns a seat's state as it counts now. A ticket with days starts each of them outside.
 * @param {{seat: number, type: number}} ticket
 * @param {Context} context
 * @returns {SeatState}
 */
export function currentState(ticket, {rules, seatState, rehearsal, now}) {
  const type = rules.types[ticket.type];
  const state = seatState(ticket.seat);
  const today = type?.days && !rehearsal && type.windows.filter(([from]) => from <= now).pop();
  return today && state.at < today[0] ? {inside: false, at: 0, gate: ''} : state;
}

/**
 * @param {Ticket} ticket
 * @param {Direction} direction
 * @param {Context} context
 * @returns {Verdict}
 */
function decide(ticket, direction, context) {
  const state = currentState(ticket, context);
  if (direction === 'out' && state.inside) return {result: 'ok'}; // also if the ticket was voided after its entry
  if (ticket.voidReason) return {result: 'revoked', reason: ticket.voidReason};
  if (direction === 'out') return {result: 'not-inside'};
  const type = context.rules.types[ticket.type];
  if (!type) return {result: 'unlisted'};
  const untimely = !context.rehearsal && checkTime(type, context);
  if (untimely) return untimely;
  if (context.rules.names === 'required' && !ticket.named) return {result: 'no-name'};
  return state.inside ? {result: 'again', previous: state} : {result: 'ok', reentry: state.at > 0};
}

/**
 * Returns the verdict for a scan. It changes nothing.
 * @param {Input} input
 * @param {Direction} direction
 * @param {Context} context
 * @returns {Promise<Verdict>}
 */
export async function judge(input, direction, context) {
  const row = 'ticket' in input && context.tickets.get(bareID(input.ticket));
  const found = 'code' in input ? await identify(input.code, context) : row ? ticketOf(row) : 'unlisted';
  if (typeof found === 'string') return {result: found};
  const {ticket, seat, label, holder} = found;
  const type = context.rules.types[found.type]?.name;
  return {ticket, seat, label, holder, type, ...decide(found, direction, context)};
}

/**
 * Reports whether a verdict lets the person pass, so that the scan is recorded.
 * @param {Verdict} verdict
 */
export const isRecorded = ({result}) => result === 'ok' || result === 'not-inside';
