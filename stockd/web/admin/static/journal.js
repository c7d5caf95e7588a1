// The journal of an event: who did what, when and why.
import {get, pathOf} from './api.js';
import {describe} from './codes.js';
import {element, fill, div, button, card, table, twoLines} from './dom.js';
import {field, check} from './form.js';
import {accessWords, atVenue, when, zoneOf} from './format.js';
import {members} from './sale.js';

const deeds = {
  'event.create': 'Created the event', 'event.change': 'Changed the event', 'event.cancel': 'Cancelled the event',
  'event.postpone': 'Moved the date', 'event.ticket_rules': 'Changed the rules for tickets',
  'allocation.set': 'Set up an allocation', 'stock.move': 'Moved places', 'stock.move.cancel': 'Called a move off',
  'area.capacity': 'Changed a capacity',
  'codes.create': 'Made codes', 'codes.revoke': 'Revoked codes', 'guests.add': 'Invited guests',
  'payment.desk': 'Sold at the counter', 'order.refund': 'Refunded', 'order.cancel': 'Cancelled an order',
  'order.link': 'Made a link to an order', 'order.open': 'Began an order', 'hold.create': 'Took places for a sale',
  'hold.release': 'Put places back', 'payment.start': 'Began a payment',
  'order.billing': 'Set billing details',
  'door.link': 'Created a door link', 'door.revoke': 'Revoked a door link', 'door.links': 'Listed door links',
  'door.undo': 'Undid a scan', 'door.lookup': 'Looked up tickets at the door',
  'order.search': 'Looked up orders', 'order.address': 'Corrected an address', 'order.mail': 'Sent tickets again',
  'ticket.read': 'Read tickets', 'ticket.print': 'Printed tickets', 'ticket.name': 'Changed the name on a ticket',
  'ticket.offer': 'Offered a ticket', 'ticket.offer.cancel': 'Withdrew the offer of a ticket',
  'ticket.transfer': 'Transferred a ticket', 'guests.read': 'Read the guest list',
  'buyers.read': 'Read the list of buyers', 'buyers.export': 'Exported the list of buyers',
  'hold.extend': 'Extended a hold', 'order.offer': 'Answered an offer of other seats',
  'payment.external': 'Recorded a payment in another shop', 'payment.outcome': 'Reported the outcome of a payment',
  'refund.paid': 'Paid a refund directly',
};
const stateDeeds = {on_sale: 'Opened sales', paused: 'Paused sales', closed: 'Closed sales'};
const nameRules = {none: 'No names on tickets', optional: 'Names are optional', required: 'Names are required'};
const routine = /^(hold\.|order\.open|payment\.start)/;
const rowsAtOnce = 100;
const requestsAtOnce = 100; // a shop that sells with a key leaves an entry for each hold

const labelOf = (name) => (Object.hasOwn(members, name) ? members[name] : name.replaceAll('_', ' '));

/** Describes the detail of an event.change, such as "on_sale, no doors_at, limits/tid 4". */
function describeChange(detail) {
  const state = detail.match(/(?:^|, )(on_sale|paused|closed)(?=, |$)/);
  const what = (state ? detail.replace(state[0], '').replace(/^, /, '') : detail)
    .replace(/(?<=^|, )picture \S+?(?=,|$)/, 'Picture').replace(/(?<=ttl_s )\d+/g, '$& s')
    .replace(/(?<=(?:^|, )access\/[^,]+ )[a-z]+(?=,|$)/g, (access) => `(${accessWords[access] ?? access})`)
    .replace(/(?<=^|, )limits\/([a-z]+)/g, (all, by) => `Limit per ${labelOf(by)}:`)
    .replace(/(?<=^|, )no ([a-z_]+)(?=,|$)/g,
      (all, name) => (Object.hasOwn(members, name) ? `${members[name]}: removed` : all))
    .replace(/(?<=^|, )([a-z_]+)[ /]/g,
      (all, name) => (Object.hasOwn(members, name) || name.includes('_') ? `${labelOf(name)}: ` : all));
  return [stateDeeds[state?.[1]] ?? deeds['event.change'], what];
}

/** An entry in the words of this page. */
function inWords(event, {action, detail = '', subject}) {
  let [what, why] = action === 'event.cancel' ? ['', detail] : detail.split(/; reason: (.*)/s);
  let deed = action === 'stock.move' && / at \S+Z$/.test(what) ? 'Planned a move'
    : deeds[action] ?? action[0].toUpperCase() + action.slice(1).replace(/[._]/g, ' ');
  if (action === 'codes.create') what = what.replace(/\{.*\}$/s, (t) => describe(event, JSON.parse(t)).join(' · '));
  if (action === 'event.change') [deed, what] = describeChange(what);
  if (action === 'event.ticket_rules') what = nameRules[what] ?? what;
  if (action === 'allocation.set') what = what.replace(/access (\w+)$/, (all, access) => accessWords[access] ?? all);
  if (action === 'payment.outcome') what = what.replace(/charged_back$/, 'charged back');
  if (subject.startsWith('ord_')) {
    what = [`Order ${subject.slice(-12)}`, !what.startsWith('ref_') && what].filter(Boolean).join(', ');
  }
  return {deed, what: atVenue(what, event), why};
}

export async function journalTab({event, signal}) {
  const entries = [];
  const list = element('div', {id: 'journal', className: 'stack'});
  let [last, wanted, steps, most] = [{more: true}, '', false, rowsAtOnce];
  const read = async () => {
    for (let n = 0; last.more && n < requestsAtOnce && !signal.aborted; n += 1) {
      last = await get(pathOf(event, '/changes'), {after: last.next});
      entries.push(...last.changes.map((c) => ({...c, ...inWords(event, c)})));
    }
    draw();
  };
  const draw = () => {
    const found = entries.filter((c) => (steps || !routine.test(c.action))
      && [c.actor, c.deed, c.what, c.why, c.subject].join(' ').toLowerCase().includes(wanted)).reverse();
    fill(list, last.more && div('buttons', button('Read newer entries', read)),
      table('Journal', ['When', 'Who', 'What', 'Why'], found.slice(0, most).map((c) => [
        when(c.at, zoneOf(event)), twoLines(c.actor, c.key), twoLines(c.deed, c.what), c.why,
      ]), {empty: 'No entry has these words.'}),
      found.length > most && div('buttons', button('Show older entries', () => { most += rowsAtOnce; draw(); })));
  };
  await read();
  return card(['Journal',
    check('Show each step of a sale', 'steps', {onchange: (e) => { steps = e.target.checked; draw(); }})],
    field('Find', 'find', {type: 'search', oninput: (e) => { wanted = e.target.value.toLowerCase(); draw(); }}), list);
}
