// Mails the orders of an address again. The answer is the same for each address, so nobody learns who has bought.
import {get, post} from './api.js';
import {$, make} from './dom.js';
import {run, write} from './page.js';
import {allEvents} from './paths.js';
import {dotted} from './place.js';
import {isolated, t} from './text.js';
import {day} from './words.js';

/** Returns the page's event, or else the first page of the shop's list. */
async function eventsToOffer(event) {
  if (event.id || !allEvents) return [event];
  return get('/v1/events').then(({body}) => body.events, () => []);
}

const optionFor = (event) => make('option', {value: event.id},
  dotted(isolated(event.name), day(event.starts_at, event, {dateStyle: 'medium', timeStyle: 'short'})));

/** Shows the form if tickets are mailed, and returns whether it does. Without an event, the visitor chooses one. */
export async function offerMail(event) {
  const events = (await eventsToOffer(event)).filter((e) => e.mail && !e.goods);
  $('lost-event').replaceChildren(...events.map(optionFor));
  $('lost-choice').hidden = Boolean(event.id);
  $('lost').hidden = !events.length;
  $('lost').onsubmit = (e) => {
    e.preventDefault();
    run($('lost-send'), $('lost-says'), async () => {
      const email = $('lost-email').value.trim();
      await post(`/v1/events/${$('lost-event').value}/lost-tickets`, {email});
      write($('lost-says'), t('find.sent', {email}));
    });
  };
  return events.length > 0;
}
