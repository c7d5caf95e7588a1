// The page for API keys: lists, makes and revokes them.
import {ask, get, post} from './api.js';
import {element, fill, div, card, rowButton, say, table} from './dom.js';
import {form, field, check, grid, group, dialog, copyDialog} from './form.js';
import {when} from './format.js';

const roles = {
  ops: 'Everything', organiser: 'Runs events: stock, prices, codes, guests, reports, cancellation',
  box_office: 'Sells, prints, finds and refunds', support: 'Finds orders, sends their links again, refunds',
  sell: 'A program that holds seats without the waiting room', gate: 'Checks tickets in', finance: 'Reads the books',
};

const over = (k) => k.revoked_at || Date.parse(k.ends_at) <= Date.now();

export async function keysPage({put, again}) {
  const found = await get('/v1/keys');
  const revoke = async (k) => {
    const action = () => ask('DELETE', `/v1/keys/${encodeURIComponent(k.name)}`);
    const lead = element('p', {}, `${k.person} cannot use it from the next request on. You cannot undo this.`);
    if (!await dialog({title: `Revoke ${k.name}?`, submit: 'Revoke', action}, lead)) return;
    await again();
    say(`${k.name} is revoked.`);
  };
  const make = async (v, all) => {
    const made = await post('/v1/keys', {
      name: v.name, person: v.person, roles: all('roles'), organiser: v.organiser || undefined,
      ends_at: v.ends_at ? new Date(Date.parse(v.ends_at) + 86_400_000) : undefined,
    });
    await copyDialog(`The key ${made.name}`, 'Copy the key now: it is not shown again.', made.key);
    await again();
  };
  const list = element('div', {id: 'keys'});
  const draw = (all) => fill(list, table('API keys', ['Name', 'Person', 'Roles', 'Organiser', 'Made', 'Ends', ''],
    found.keys.filter((k) => all || !over(k)).map((k) => [
      k.name, k.person, k.roles.join(', '), k.organiser ?? 'all', when(k.created_at), when(k.ends_at),
      k.revoked_at ? `Revoked ${when(k.revoked_at)}` : k.yours ? 'Your key'
        : k.revocable && rowButton('Revoke', k.name, () => revoke(k))])));
  put(div('heading', element('h1', {}, 'API keys'),
    check('Show those that have ended too', 'all', {onchange: (e) => draw(e.target.checked)})),
  div('stack', draw(false), card('Make a key', form({id: 'make', submit: 'Make the key', action: make},
    grid(field('What it is for', 'name', {required: true, maxLength: 100, help: 'For example counter-1'}),
      field('Whose it is', 'person', {required: true, maxLength: 100, help: 'Journal and till show this name.'}),
      !found.organiser && field('Organiser', 'organiser', {maxLength: 63, help: 'Empty: all events'}),
      field('Last day, UTC', 'ends_at', {type: 'date', help: 'Empty: until it is revoked'})),
    group('What its person does',
      found.roles.map((value) => check([element('b', {}, value), ` ${roles[value]}`], 'roles', {value})))))));
}
