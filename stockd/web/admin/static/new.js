// A new event from a spreadsheet of seats, or in the hall of an earlier event.
import {get, post, allEvents, pathOf, saveAs} from './api.js';
import {element, fill, div, button, card, hint, say, warnings} from './dom.js';
import {form, field, fileField, choice, grid, dialog, faults, wrong} from './form.js';
import {count, major, ownZone, slugOf, sum} from './format.js';
import {hallOfChart, hallOfMap, colourOf, swatch} from './hall.js';
import {PriceEditor} from './prices.js';
import {chosenRoom, roomFields} from './rooms.js';
import {SeatMap} from './seatmap.js';
import {timeField, timeIn, zoneField} from './times.js';

function saveExample() {
  const seats = [1, 2, 3, 4].flatMap((row) =>
    Array.from({length: 10}, (_, i) => `Stalls,${row},${i + 1},${row < 3 ? 'Gold' : 'Silver'},`));
  const lines = ['section,row,seat,category,capacity', ...seats, 'Floor,,,Standing,200', ''];
  saveAs('seats.csv', new Blob([lines.join('\r\n')], {type: 'text/csv'}));
}

function preview(hall, signal) {
  const look = (place) => ({colour: colourOf(hall.categories.indexOf(place.category)), text: place.category});
  return [
    element('p', {role: 'status'}, element('b', {},
      `${count(hall.seats.length, 'seat')} and ${count(sum(hall.areas, 'capacity'), 'standing place')}`)),
    new SeatMap(hall, {look, signal}).root,
    element('ul', {className: 'legend'}, hall.categories.map((c, i) => element('li', {}, swatch(colourOf(i)), c)))];
}

function bodyOf(v, editor) {
  const {prices, ...types} = editor.read();
  const times = ['starts_at', 'ends_at', 'opens_at', 'sales_until']
    .map((name) => [name, timeIn(v, name, v.time_zone)]);
  return {
    name: v.name, venue: v.venue, slug: v.slug || slugOf(`${v.name.slice(0, 50)} ${v.starts_at.slice(0, 10)}`),
    time_zone: v.time_zone, currency: v.currency, room: chosenRoom(v), ...Object.fromEntries(times), ...types,
    prices: prices.map((p) => ({...p, face: major(p.face, v.currency)})),
  };
}

/** Checks a new event in a dry run. A second show on one day gets its time added to a short name that was not chosen. */
async function tryEvent(body, v, events, categories) {
  const send = () => post('/v1/events', {...body, categories}, {dry_run: true}).catch((problem) => {
    if (!problem.type?.endsWith('slug-taken')) throw problem;
    return null;
  });
  let tried = await send();
  const twin = events.find((e) => e.slug === body.slug && Date.parse(e.starts_at) === Date.parse(body.starts_at));
  if (!tried && !v.slug && !twin) {
    body.slug = slugOf(`${slugOf(v.name).slice(0, 47)} ${v.starts_at.replace('T', ' ').replace(':', '')}`);
    tried = await send();
  }
  if (!tried) throw wrong('slug', `Another event has the short name “${body.slug}”. Enter a different one.`);
  return tried;
}

export async function newEventPage({put, go, signal}) {
  const [events, rooms] = await Promise.all([allEvents(), roomFields()]);
  const halls = new Map(events.map((e) => [e.chart, e]));
  const shown = element('div', {id: 'hall', className: 'stack'});
  const prices = div('stack', hint('Choose your hall first: it has the price categories.'));
  let source = null; // {file} or {earlier}
  let editor = null;
  let ready = false;

  const showDays = () => editor?.showDays(f.elements.starts_at.value, f.elements.ends_at.value);
  const upload = (query) => post('/v1/charts', source.file, {stage: f.elements.stage.value, ...query});
  const read = async (from) => {
    [source, ready] = [from, false];
    if (!from.file && !from.earlier) return fill(shown);
    f.elements[from.file ? 'chart' : 'file'].value = '';
    fill(shown, hint('Reading the hall…'));
    try {
      const doc = await (from.file ? upload({dry_run: true, preview: true}) : get(pathOf(from.earlier, '/map')));
      if (source !== from) return;
      const hall = from.file ? hallOfChart(doc.chart) : hallOfMap(doc);
      fill(shown, preview(hall, signal), doc.warnings?.map((text) => hint(`Note: ${text}.`)));
      if (from.earlier) f.elements.currency.value = from.earlier.currency;
      if (from.earlier || String(editor?.categories) !== String(hall.categories)) {
        const terms = from.earlier ?? {categories: hall.categories, types: ['adult']};
        editor = new PriceEditor(terms, () => f.elements.currency.value);
        showDays();
        fill(prices, hint('The fee is added to the price, and so is the tax unless it is included. ',
          'A category without any price is not sold.'), editor.root);
      }
      ready = true;
    } catch (problem) {
      if (source === from) fill(shown, element('div', {role: 'alert'}, faults(problem)));
    }
  };

  const action = async (v) => {
    if (!ready) throw wrong('file', 'Choose a spreadsheet of your seats.');
    const body = bodyOf(v, editor);
    const tried = await tryEvent(body, v, events, editor.categories);
    const question = {title: 'Is this what you mean?', submit: 'Create the draft'};
    if (tried.warnings && !await dialog(question, warnings(tried.warnings))) return;
    const chart = source.earlier?.chart ?? (await upload()).id;
    const event = await post('/v1/events', {...body, chart});
    await go(`/admin/events?event=${event.slug}`);
    say('Your event is a draft. Hold seats back if you like, then open sales.');
  };

  const f = form({id: 'new-event', submit: 'Create the draft', action, guard: true},
    card(['1. The hall', button('Download an example', saveExample, {className: 'quiet small'})],
      hint('Write a line for each seat, with section, row, seat and category. '
        + 'A standing area has a capacity in place of row and seat.'),
      grid(fileField('Spreadsheet of seats', {help: 'Excel, CSV, or a seating plan of pretix',
        onchange: (e) => read({file: e.target.files[0]})}),
      choice('The stage is', 'stage', [['', 'As in the file'], ...['top', 'bottom', 'left', 'right']
        .map((side) => [side, `At the ${side}`])], {onchange: () => source?.file && read({...source})}),
      choice('Or the hall of another event', 'chart', [['', 'None'], ...[...halls].map(([id, e]) => [id, e.name])],
        {disabled: !halls.size, onchange: (e) => read({earlier: halls.get(e.target.value)})})), shown),
    card('2. The event',
      grid(field('Name', 'name', {required: true, maxLength: 200}), field('Venue', 'venue', {maxLength: 200}),
        zoneField(events.at(-1)?.time_zone || ownZone)),
      grid(timeField('Start', 'starts_at', {required: true}), timeField('End', 'ends_at', {help: 'Optional'}),
        timeField('Sales start', 'opens_at', {help: 'Optional. You still have to press Open sales.'}),
        timeField('Sales end', 'sales_until',
          {help: 'Empty: at the start, also for later days. The counter sells until the event ends.'})),
      grid(field('Short name', 'slug',
        {maxLength: 63, help: 'Used in the event’s address. Empty: made from name and date'}), rooms)),
    card(['3. The prices', choice('Currency', 'currency', Intl.supportedValuesOf('currency'),
      {value: events.at(-1)?.currency ?? 'EUR', onchange: () => editor?.total()})], prices));
  f.addEventListener('input', showDays);
  put(div('heading', element('h1', {}, 'New event')), f);
}
