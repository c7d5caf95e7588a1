// Check in, on the guest list. It is an online scan, so the server applies its own clock and the ticket's days.
import {pathOf, post} from './api.js';
import {say} from './dom.js';
import {when, zoneOf} from './format.js';

/** @type {Record<string, string>} */
const rejections = {
  again: 'Already inside', revoked: 'The ticket is void', 'no-name': 'The ticket needs a name', early: 'Too early',
  late: 'Too late', 'wrong-day': 'Wrong day',
};

/** Returns a random UUID. crypto.randomUUID is missing on plain HTTP. */
const newScanID = () => 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'
  .replace(/x/g, () => (crypto.getRandomValues(new Uint8Array(1))[0] & 15).toString(16));

/**
 * Checks in one of a guest's waiting tickets, and shows the outcome.
 * @param {{id: string, time_zone?: string}} event
 * @param {{name: string, waiting: string[]}} guest
 */
export async function checkInGuest(event, {name, waiting}) {
  const {result, previous, valid_from: from, valid_until: until} = await post(pathOf(event, '/door/scans'),
    {id: newScanID(), gate: 'guest-list', ticket: waiting[0]});
  if (result === 'ok') return say(`One ticket of ${name} is checked in.`);
  const zone = zoneOf(event);
  const detail = previous ? `: the ticket entered at gate ${previous.gate}, ${when(previous.at, zone)}`
    : from ? `: the ticket is valid from ${when(from, zone)} until ${when(until, zone)}` : '';
  say(`${name} is not checked in. ${rejections[result] ?? 'Unknown ticket'}${detail}.`, true);
}
