// The texts, picture, times and limits of an event; postponing and cancelling it.
import {get, post, blobOf, pathOf} from './api.js';
import {cancellationCard, confirmCancellation} from './cancel.js';
import {element, fill, div, button, card, hint, warnings} from './dom.js';
import {form, field, check, grid, dialog, reasonField, wrong} from './form.js';
import {when, wordFor, zoneOf} from './format.js';
import {review} from './sale.js';
import {timeField, timeIn, zoneField} from './times.js';

const times = {
  doors_at: ['Doors open'], ends_at: ['End', 'Tickets are valid until then.'],
  opens_at: ['Sales start', 'Empty: as soon as you open them'],
  sales_until: ['Sales end', 'The counter sells until the event ends.'],
  refunds_until: ['Buyers may return tickets until', 'Empty: never'],
};
const limits = {tid: 'Tickets per visitor', account: 'Tickets per account', document: 'Tickets per ID document'};
const pictureMax = 1_000_000; // bytes
const pixelsMax = 12_000_000; // tickets and mails omit a larger picture

const dataURL = (blob) => new Promise((done, failed) => {
  Object.assign(new FileReader(), {onload: (e) => done(e.target.result), onerror: failed}).readAsDataURL(blob);
});

/** A picture as the API takes it. A photo that is too large is scaled down. */
async function pictureOf(file) {
  const image = await createImageBitmap(file).catch(() => {
    throw wrong('picture', 'This file is not a picture. Choose a JPEG, PNG or WebP file.');
  });
  let blob = file;
  const tooManyPixels = () => blob === file && image.width * image.height > pixelsMax;
  for (let side = 2000; blob.size > pictureMax || tooManyPixels(); side *= 0.75) {
    const scale = Math.min(1, side / Math.max(image.width, image.height));
    const canvas = new OffscreenCanvas(image.width * scale, image.height * scale);
    canvas.getContext('2d').drawImage(image, 0, 0, canvas.width, canvas.height);
    blob = await canvas.convertToBlob({type: 'image/jpeg', quality: 0.85});
  }
  return dataURL(blob);
}

/** The members that differ from what the form had at first. */
async function changeOf(event, v, first) {
  const edited = (name) => v[name] !== first.get(name)?.trim();
  const change = {};
  for (const name of ['name', 'venue', 'description', 'time_zone'].filter(edited)) change[name] = v[name];
  for (const name of Object.keys(times).filter(edited)) change[name] = timeIn(v, name, v.time_zone) ?? '';
  for (const name of Object.keys(limits)) {
    if (edited(`limits/${name}`)) change.limits = {...change.limits, [name]: Number(v[`limits/${name}`])};
  }
  if (edited('hold_ttl_s')) change.hold_ttl_s = Math.round(60 * v.hold_ttl_s);
  if (change.hold_ttl_s > event.max_hold_ttl_s) change.max_hold_ttl_s = change.hold_ttl_s;
  if (v.no_picture) change.picture = '';
  if (v.picture.name) change.picture = await pictureOf(v.picture);
  return change;
}

function ending({event, again}) {
  const zone = zoneOf(event);
  const postpone = async () => {
    let [body, tried] = [];
    const move = (query) => post(pathOf(event, '/postponement'), body, query);
    const action = async (v) => {
      body = {starts_at: timeIn(v, 'starts_at', zone), refunds_until: timeIn(v, 'refunds_until', zone),
        reason: v.reason, message: v.message};
      tried = await move({dry_run: true});
      if (!tried.warnings) await move();
    };
    const submit = 'Move the event';
    return await dialog({title: 'Move to another date', submit, action},
      hint('Tickets stay valid. Doors, end, end of sales and the days of day tickets move with the start.'),
      timeField('New start', 'starts_at', {at: event.starts_at, zone, required: true}),
      timeField('Buyers may return tickets until', 'refunds_until',
        {help: 'Empty: unchanged. Existing buyers keep a later deadline, up to the end of the event.'}),
      event.mail && field('Message to buyers', 'message', {rows: 3, maxLength: 1000,
        help: 'Optional. Buyers get it by mail, with the old and the new start.'}), reasonField())
      && (!tried.warnings
        || dialog({title: 'Is this what you mean?', submit, action: () => move()}, warnings(tried.warnings)));
  };
  return card(['If it cannot take place',
    !event.goods && button('Move to another date', async () => await postpone() && again()),
    button('Cancel the event', async () => await confirmCancellation(event) && again())]);
}

export function detailsTab(page) {
  const {event} = page;
  if (event.cancelled_at) return cancellationCard(page);
  const zone = zoneOf(event);
  const picture = div('picture');
  const show = async (blob) => fill(picture, blob && element('img', {src: await dataURL(blob), alt: event.name}));
  if (event.picture) blobOf(event.picture).then(show, console.warn); // that of a draft needs the key
  const action = async (v) => review(page, await changeOf(event, v, first));
  const f = form({id: 'details', submit: 'Review changes', action, guard: true},
    card('What buyers read',
      grid(field('Name', 'name', {value: event.name, required: true, maxLength: 200}),
        field('Venue', 'venue', {value: event.venue, maxLength: 200})),
      grid(field('Description', 'description', {value: event.description, rows: 5, maxLength: 4000}),
        div('stack', field('Picture', 'picture', {type: 'file', accept: 'image/jpeg,image/png,image/webp',
          onchange: (e) => show(e.target.files[0])}),
        picture, event.picture && check('Remove the picture', 'no_picture')))),
    card('Times', hint(event.goods ? 'A sale of goods has no start.'
      : `The event starts on ${when(event.starts_at, zone)}. All times are those at the venue.`),
      grid(zoneField(zone), Object.entries(times)
        .filter(([name]) => !event.goods || !['doors_at', 'ends_at'].includes(name))
        .map(([name, [label, help]]) => timeField(wordFor(event, label), name, {at: event[name], zone,
          help: event.goods && name === 'sales_until' ? 'The counter has the same deadline.' : help,
          required: event[name] && ['ends_at', 'sales_until'].includes(name)})))),
    card('Limits', grid(Object.entries(limits).map(([name, label]) => field(wordFor(event, label), `limits/${name}`, {
      type: 'number', min: 0, value: event.limits[name] || '', disabled: name === 'tid' && !event.room,
      help: name !== 'tid' ? 'Empty: no limit' : event.room ? 'Empty: as per account' : 'Needs a waiting room',
    })), field('Minutes to pay', 'hold_ttl_s',
      {type: 'number', step: 'any', max: 120, required: true, value: +(event.hold_ttl_s / 60).toFixed(2)}))));
  const first = new FormData(f);
  return [f, ending(page)];
}
