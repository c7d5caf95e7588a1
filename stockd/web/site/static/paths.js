// The addresses of an event's pages. view.go has the same rules.

/** @typedef {{id?: string, slug?: string, room?: string}} Event An event as the API returns it. */

/** The event at / and /buy/, or "" if there is none. It is undefined in a shop for one event. */
const home = document.querySelector('meta[name=all-events]')?.getAttribute('content');

/** Whether the shop serves all events. */
export const allEvents = home !== undefined;

/**
 * Returns the slug and room in an event's paths, or null if its pages are / and /buy/.
 * @param {Event} [event] the page's event, if it is missing or empty
 */
function pathParts(event) {
  const {dataset} = document.body;
  const {id, slug, room} = event?.slug ? event : {id: undefined, slug: dataset.event, room: dataset.room};
  return allEvents && slug && slug !== home && id !== home ? {slug, room} : null;
}

/**
 * Returns the path of an event's page.
 * @param {Event} [event] by default the page's event
 */
export function eventPath(event) {
  const parts = pathParts(event);
  return parts ? `/events/${parts.slug}` : '/';
}

/**
 * Returns the path of an event's ticket choice and checkout.
 * @param {Event} [event] by default the page's event
 */
export function buyPath(event) {
  const parts = pathParts(event);
  if (!parts) return '/buy/';
  return parts.room ? `/buy/${parts.room}/${parts.slug}/` : `/events/${parts.slug}/buy/`;
}

/**
 * Returns the path of an order for the page's event. It names the event, so that the order's page does not depend on
 * a request that may be rejected under load.
 * @param {string} id
 */
export function orderPath(id) {
  const parts = pathParts();
  return `/tickets?order=${id}${parts ? `&event=${parts.slug}` : ''}`;
}
