// The guest list: free tickets from a table of names or one by one, their links, and the list for the door.
import {get, post, may, download, keepFresh, pathOf} from './api.js';
import {checkInGuest} from './checkin.js';
import {
  element, div, button, card, hint, redraw, rowButton, say, sheetButtons, table, twoLines, warnings,
} from './dom.js';
import {form, field, fileField, choice, check, grid, dialog, copyDialog, reasonField, withSite} from './form.js';
import {count, number, sum} from './format.js';

const shownMax = 50;
const plain = (text) => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();

async function inviting({event, again}) {
  const {allocations} = await get(pathOf(event, '/allocations'));
  const types = event.types.filter((type) => !event.access?.some((a) => a.type === type && a.access === 'nobody'));
  const terms = () => [choice('Places from', 'allocation',
    allocations.filter((a) => a.access !== 'nobody').map((a) => [a.name, `${a.name} (${number(a.free)} free)`])),
  choice('Ticket type', 'type', types)];
  const twice = () => check('Also for people who are on the list already', 'again', {value: 'true'});
  const send = (body, v, more) => post(pathOf(event, '/guests'), body,
    {allocation: v.allocation, type: v.type, again: v.again, reason: v.reason, ...more});
  const issue = async (body, v) => {
    const made = await send(body, v);
    say(`${count(made.tickets, 'ticket')} issued to ${count(made.guests.length, 'guest')}.`);
  };
  const action = async (v) => {
    const {tickets, guests, warnings: notes} = await send(v.file, v, {dry_run: true});
    const title = `${count(tickets, 'free ticket')} for ${count(guests.length, 'guest')}`;
    const rows = guests.slice(0, shownMax).map((g) => [g.name, g.tickets, g.places.join(', ')]);
    const done = await dialog({title, submit: 'Issue the tickets', action: () => issue(v.file, v)}, warnings(notes),
      table('The first guests', ['Name', '#Tickets', 'Where'], rows));
    if (done) await again();
  };
  const one = async () => await dialog({title: 'Add a guest', submit: 'Issue the tickets',
    action: (v) => issue({guests: [{name: v.name, email: v.email, tickets: Number(v.tickets), note: v.note}]}, v)},
  grid(field('Name', 'name', {required: true, maxLength: 200}),
    field('E-mail address', 'email', {type: 'email', help: 'Optional'}),
    field('Tickets', 'tickets', {type: 'number', min: 1, max: 64, value: 1, required: true}), terms()),
  field('Note for the door', 'note', {maxLength: 200}), twice()) && again();
  return card(['Invite guests', button('Add one guest', one, {className: 'quiet small'})],
    hint('Write a line for each guest, with the column name. Optional: email, tickets, type, category, section, '
      + 'seats, note. Everybody gets their tickets, or nobody does.'),
    form({id: 'invite', submit: 'Check the list', action},
      grid(fileField('Spreadsheet of names', {required: true}), terms(), reasonField()), twice()));
}

function actions(event, g, refresh) {
  const checkIn = async () => {
    await checkInGuest(event, g);
    await refresh();
  };
  const undo = async () => {
    const {tickets} = await post(pathOf(event, '/door/lookups'), {query: g.order.slice(-12)});
    const [latest] = tickets.filter((t) => t.entry && !t.void)
      .sort((a, b) => Date.parse(b.last.at) - Date.parse(a.last.at));
    if (latest) await post(pathOf(event, `/door/scans/${latest.entry}/undo`));
    say(latest ? `One check-in of ${g.name} is undone.` : `${g.name} has no check-in to undo.`, !latest);
    await refresh();
  };
  const link = async () => await withSite(`The link for ${g.name}`, 'Show the link', () => {})
    && copyDialog(g.name, 'Send this link to your guest.', localStorage.getItem('shop') + g.link);
  const remove = async () => await dialog(
    {title: `Remove ${g.name}?`, submit: 'Remove', action: () => post(`/v1/orders/${g.order}/cancel`)},
    hint('The tickets become void, and the places return to their allocation.')) && refresh();
  return [
    may('gate') && g.waiting?.length > 0 && rowButton('Check in', g.name, checkIn),
    may('gate') && g.arrived > 0 && rowButton('Undo', `a check-in of ${g.name}`, undo),
    g.link && rowButton('Link', `for ${g.name}`, link),
    may('box_office') && [rowButton('PDF', `for ${g.name}`, () => download(`${g.name}.pdf`, g.pdf)),
      rowButton('Remove', g.name, remove)],
  ];
}

export async function guestsTab(page) {
  const {event, signal} = page;
  const path = pathOf(event, '/guests');
  const list = element('div', {id: 'guests', className: 'stack'});
  let [guests, wanted, most] = [[], '', shownMax];
  const draw = () => redraw(list, [guests.map((g) => ({...g, link: ''})), wanted, most], () => {
    const found = guests.filter((g) => plain(`${g.name} ${g.email ?? ''} ${g.note ?? ''}`).includes(wanted));
    return [
      guests.length > 0 && hint([count(guests.length, 'guest'), count(sum(guests, 'tickets'), 'ticket'),
        `${number(sum(guests, 'arrived'))} arrived`].join(' · ')),
      table('Guests', ['Name', 'Places', 'Note', '#Arrived', ''], found.slice(0, most).map((g) => [
        [g.name, element('small', {className: 'private'}, g.email)], twoLines(g.places.join(', '), g.type), g.note,
        `${g.arrived} of ${g.tickets}`, actions(event, g, refresh),
      ]), {empty: guests.length ? 'Nobody of this name is on the list.' : 'No guests yet.'}),
      found.length > most && div('buttons', button(`Show all ${number(found.length)}`, all)),
    ];
  });
  const all = () => { most = Infinity; draw(); };
  const refresh = async () => { ({guests} = await get(path)); draw(); };
  const [invite] = await Promise.all([may('box_office') && inviting(page), refresh()]);
  keepFresh(signal, refresh, 15_000);
  addEventListener('beforeprint', all, {signal});
  const links = () => withSite('Links to send', 'Download',
    (site) => download(`${event.slug}-guests.xlsx`, path, {site, format: 'xlsx'}));
  return [invite, card(['Guest list', may('support') && button('Links to send', links, {className: 'quiet small'}),
    button('Print for the door', () => print(), {className: 'quiet small'}),
    sheetButtons(`${event.slug}-door`, path, {view: 'door'})],
  field('Find a guest', 'find', {type: 'search', oninput: (e) => { wanted = plain(e.target.value.trim()); draw(); }}),
  list)];
}
