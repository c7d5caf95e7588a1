// The server cannot read an order's cookie, so the pages of orders and tickets learn their event only in the browser.
import {showName} from './name.js';
import {allEvents} from './paths.js';

/**
 * Makes an event the page's own. It replaces each element that has the attribute data-of-event with the server's
 * version for that event, so templates must render the same sequence of them for every event.
 * @param {{slug: string, room: string, name: string}} event
 */
export async function adoptEvent({slug, room, name}) {
  const {dataset} = document.body;
  if (!allEvents || slug === dataset.event) return;
  Object.assign(dataset, {event: slug, room});
  const html = await fetch(`/tickets?event=${slug}`).then((response) => response.text()).catch(() => '');
  const parts = new DOMParser().parseFromString(html, 'text/html').querySelectorAll('[data-of-event]');
  document.querySelectorAll('[data-of-event]').forEach((part, i) => { if (parts[i]) part.replaceWith(parts[i]); });
  showName(name); // the server does not know a draft's name
}
