// The dialogs that change stock: moves, access to an allocation, the capacity of an area. Each resolves when it closes.
import {ask, post, pathOf} from './api.js';
import {hint, say} from './dom.js';
import {dialog, field, choice, grid, reasonField, wrong} from './form.js';
import {accessWords, count, number, sum, when, zoneOf} from './format.js';
import {timeField, timeIn} from './times.js';

const accessField = (value) => choice('Who may buy from it', 'access', Object.entries(accessWords), {value});
const setAccess = (event, name, body) => ask('PUT', pathOf(event, `/allocations/${encodeURIComponent(name)}`), {body});

/** Asks where places go, when and why. to is the suggested allocation, '' a new one; what(values) names the places. */
export function move(stock, {title, submit, to, what}, ...fields) {
  const {event} = stock;
  const name = field('Name of the allocation', 'name', {maxLength: 60, help: 'For example sponsor or press'});
  const fresh = Object.assign(grid(name, accessField('key')), {hidden: to !== ''});
  const made = new Set(); // by earlier tries of this dialog
  const action = async (v) => {
    const body = {...what(v), to: v.to || v.name, at: timeIn(v, 'at', zoneOf(event)), reason: v.reason};
    if (Date.parse(body.at) < Date.now()) throw wrong('at', 'This time is over. Leave it empty to move them now.');
    if (!v.to) {
      if (/^\.*$/.test(v.name)) throw wrong('name', 'Give the allocation a name.');
      if (!made.has(v.name) && stock.allocations.some((a) => a.name.toLowerCase() === v.name.toLowerCase())) {
        throw wrong('name', 'This allocation exists. Choose it under “Move to”.');
      }
      await setAccess(event, v.name, {access: v.access, reason: v.reason});
      made.add(v.name);
    }
    const done = await post(pathOf(event, '/moves'), body);
    const text = {planned: `Planned for ${when(done.at, zoneOf(event))}.`,
      running: 'The move is under way.'}[done.state];
    say([text ?? `${count(done.moved, 'place')} moved to ${done.to}.`, ...done.warnings ?? []].join(' '),
      done.warnings?.length > 0);
  };
  return dialog({title, submit, action}, fields,
    choice('Move to', 'to', [...stock.allocations.map((a) => a.name), ['', 'A new allocation…']],
      {value: to, onchange: (e) => { fresh.hidden = e.target.value !== ''; }}), fresh,
    timeField('When', 'at', {help: `Empty: now. The time is that of ${zoneOf(event)}.`}), reasonField());
}

/** Moves a number of places out of an allocation, from one area or from anywhere. */
export function moveSome(stock, from, area) {
  const {hall} = stock;
  const submit = from.no ? 'Release' : 'Hold back';
  const parts = [['Anywhere', {}], ...hall.areas.map((a) => [`${a.name} (standing)`, {area: a.id}]),
    ...hall.categories.map((c) => [`Category ${c}`, {categories: [c]}]),
    ...hall.sections.map((s) => [`Section ${s.name}`, {sections: [s.id]}])];
  const what = (v) => ({from: from.name, ...parts[v.where][1], quantity: v.quantity ? Number(v.quantity) : undefined});
  return move(stock, {title: `${submit} places of ${from.name}`, submit, to: from.no ? 'public' : '', what}, grid(
    field('How many', 'quantity', {type: 'number', min: 1, help: 'Empty: all that are free'}),
    choice('Where', 'where', parts.map(([text], i) => [i, text]),
      {value: hall.areas.indexOf(area) + 1, help: 'The best seats go first.'})));
}

export const changeAccess = ({event}, {name, access}) =>
  dialog({title: `The allocation ${name}`, submit: 'Save', action: (v) => setAccess(event, name, v)},
    accessField(access), reasonField());

export function changeCapacity(stock, area) {
  const shares = stock.shares(area);
  const value = sum(shares, 'capacity');
  const least = value - (shares.find((s) => s.name === 'public')?.free ?? 0);
  const action = async (v) => {
    const done = await ask('PUT', pathOf(stock.event, `/areas/${encodeURIComponent(area.id)}`),
      {body: {capacity: Number(v.capacity), reason: v.reason}});
    say(done.warnings?.join(' ') || 'Saved.', done.warnings?.length > 0);
  };
  return dialog({title: `The capacity of ${area.name}`, submit: 'Save', action},
    field(stock.event.goods ? 'Units' : 'Places', 'capacity', {type: 'number', min: 0, required: true, value,
      help: `New ${stock.event.goods ? 'units' : 'places'} are public. `
        + `At least ${number(least)}: these are taken or held back.`}), reasonField());
}

export const callOff = ({event}, {id, what}) => dialog({
  title: 'Call this move off?', submit: 'Call it off', cancel: 'Keep it',
  action: (query) => ask('DELETE', pathOf(event, `/moves/${id}`), {query}),
}, hint(what), reasonField());
