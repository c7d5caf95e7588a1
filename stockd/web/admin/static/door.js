// The Door tab: the links with which staff scan tickets, who is inside, and double entries.
import {ask, blobOf, get, keepFresh, may, me, pathOf, post} from './api.js';
import {card, div, element, figures, hint, redraw, rowButton, say, table, twoLines, warnings} from './dom.js';
import {check, copyDialog, dialog, field, form, grid} from './form.js';
import {number, when, zoneOf} from './format.js';

/**
 * @typedef {{id: string, time_zone?: string}} Event
 * @typedef {{id: string, name: string, rehearsal: boolean, path: string, created_by: string, expires_at: string}} Link
 * @typedef {{gate: string, at: string}} Scan
 * @typedef {{kind: string, short?: string, label?: string, scan: Scan, previous?: Scan}} Conflict
 * @typedef {{tickets: number, admitted: number, inside: number, double_entries: number, conflicts: Conflict[]}} Status
 */

/** @type {Record<string, string>} */
const conflictNames = {
  'double-entry': 'Entered twice', revoked: 'Void ticket', 'wrong-day': 'Wrong day', early: 'Too early',
  late: 'Too late', unlisted: 'Unknown ticket',
};

/** Returns the origin at which phones reach the scanner. */
const scannerOrigin = () => new URL(/** @type {any} */ (me).shop_url || location.origin).origin;

/** Returns a warning if a phone cannot use its camera at the scanner's origin. */
function originWarnings() {
  const {protocol, hostname} = new URL(scannerOrigin());
  if (/^(localhost|127\.[\d.]+|\[::1\])$/.test(hostname)) {
    return ['These links open only on this computer. For phones, the operator sets shop_url to the public address.'];
  }
  return protocol === 'https:' ? [] : ['Phones allow the camera only on https. Ask the operator to set shop_url.'];
}

/**
 * @param {Event} event
 * @param {Link} link
 */
async function showQRCode(event, link) {
  const svg = await (await blobOf(pathOf(event, `/door-links/${link.id}/qr`), {origin: scannerOrigin()})).text();
  const image = element('img', {id: 'door-qr', src: `data:image/svg+xml,${encodeURIComponent(svg)}`,
    alt: `QR code of the door link ${link.name}`});
  Object.assign(image.style, {width: 'min(18rem, 100%)', justifySelf: 'center', borderRadius: '12px'});
  await dialog(/** @type {any} */ ({title: link.name, submit: 'Close', cancel: false}),
    hint('Door staff point their phone\'s camera app at this code. Keep it away from guests.'), image);
}

/**
 * @param {Event} event
 * @param {Link} link
 * @param {() => Promise<void>} refresh
 */
function linkActions(event, link, refresh) {
  const url = scannerOrigin() + link.path;
  const revoke = async () => {
    const action = () => ask('DELETE', pathOf(event, `/door-links/${link.id}`));
    const effect = element('p', {}, 'Its phones stop scanning as soon as they are online. Scans that they have not '
      + 'sent yet stay on them until they open a new link.');
    if (!await dialog({title: `Revoke ${link.name}?`, submit: 'Revoke', action}, effect)) return;
    await refresh();
    say(`${link.name} is revoked.`);
  };
  return [
    rowButton('QR code', `for ${link.name}`, () => showQRCode(event, link)),
    rowButton('Copy link', `for ${link.name}`, () => copyDialog(link.name, 'Send this link only to door staff.', url)),
    rowButton('Revoke', link.name, revoke),
  ];
}

/** @param {Event} event */
async function linksCard(event) {
  const path = pathOf(event, '/door-links');
  const list = element('div', {id: 'door-links'});
  const refresh = async () => {
    /** @type {{links: Link[]}} */
    const {links} = await get(path);
    redraw(list, links, () => table('Door links', ['Gate', 'Created by', 'Expires', ''], links.map((link) => [
      twoLines(element('a', {href: scannerOrigin() + link.path, target: '_blank'}, link.name),
        link.rehearsal && 'Rehearsal'),
      link.created_by, when(link.expires_at, zoneOf(event)), linkActions(event, link, refresh),
    ]), {empty: 'No door links yet.'}));
  };
  /** @param {{name: string, rehearsal?: string}} values */
  const action = async ({name, rehearsal}) => {
    await post(path, {name, rehearsal: Boolean(rehearsal)});
    creation.reset();
    await refresh();
    say(`The link for ${name} is ready.`);
  };
  const creation = form(/** @type {any} */ ({id: 'door-link', submit: 'Create a door link', action}),
    grid(field('Gate name', 'name', /** @type {any} */ ({required: true, maxLength: 64, help: 'For example North'}))),
    check('Rehearsal: works before the event, and its scans do not count', 'rehearsal'));
  await refresh();
  return card('Door links',
    hint('A link turns a phone into a scanner for this event, without an app or an account. Create one for each gate.'),
    warnings(originWarnings()), list, creation);
}

/**
 * @param {Event} event
 * @param {Conflict[]} conflicts
 */
function conflictTable(event, conflicts) {
  /** @param {Scan} [scan] */
  const describe = (scan) => (scan ? twoLines(scan.gate, when(scan.at, zoneOf(event))) : '–');
  return table('Double entries', ['Seat', 'Problem', 'Entry', 'Earlier entry'], conflicts.map((c) => [
    twoLines(c.label ?? 'Unknown', c.short && `Order ${c.short}`), conflictNames[c.kind] ?? c.kind,
    describe(c.scan), describe(c.previous),
  ]), {empty: 'No double entries.'});
}

/** @param {{event: Event, signal: AbortSignal}} page */
export async function doorTab({event, signal}) {
  const [counts, conflicts] = ['door-counts', 'door-conflicts'].map((id) => element('div', {id}));
  const refresh = async () => {
    /** @type {Status} */
    const status = await get(pathOf(event, '/door/status'));
    redraw(counts, status, () => figures([
      ['Inside now', number(status.inside)],
      ['Arrived', number(status.admitted), `of ${number(status.tickets)}`],
      ['Double entries', number(status.double_entries)],
    ]));
    redraw(conflicts, status.conflicts, () => conflictTable(event, status.conflicts));
  };
  const [links] = await Promise.all([may('organiser') && linksCard(event), refresh()]);
  keepFresh(signal, refresh);
  return div('stack', counts, links, card('Double and invalid entries',
    hint('An offline phone cannot know what other gates have scanned. Its conflicts appear here after it syncs.'),
    conflicts));
}
