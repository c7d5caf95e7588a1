// An event's link for fans, and the live state of its waiting room.
import {get, keepFresh, me, pathOf, post} from './api.js';
import {badge, button, card, div, element, figures, hint, redraw, say, warnings} from './dom.js';
import {duration, number} from './format.js';

/** @typedef {{id: string, slug: string, state: string, room?: string}} SharedEvent */
/**
 * @typedef {{room: string, state: string, shared: boolean, waiting: number, inside: number, max_active: number,
 *   rate: number, wait_s?: number}} Queue
 */

/**
 * Copies an element's text, or else selects it.
 * @param {HTMLElement} source
 */
async function copyText(source) {
  getSelection()?.selectAllChildren(source);
  const copied = await navigator.clipboard?.writeText(source.textContent ?? '').then(() => true, () => false);
  say(copied ? 'The link is copied.' : 'The link is selected. Copy it with your keyboard.');
}

/**
 * Opens a draft's page in a new tab. The tab opens before the request, because browsers block it afterwards.
 * @param {SharedEvent} event
 * @param {string} shop
 */
async function openPreview(event, shop) {
  const tab = window.open('', '_blank');
  if (!tab) throw new Error('Your browser has blocked the new tab. Allow pop-ups for this page, and try again.');
  tab.opener = null;
  try {
    tab.location.replace(shop + (await post(pathOf(event, '/previews'), undefined, undefined)).path);
  } catch (problem) {
    tab.close();
    throw problem;
  }
}

/**
 * Returns the bar with the event's address in the shop.
 * @param {SharedEvent} event
 */
export function shareBar(event) {
  const shop = /** @type {{shop_url?: string} | null} */ (me)?.shop_url?.replace(/\/$/, '');
  const bar = (/** @type {unknown[]} */ ...content) =>
    element('section', {id: 'share', className: 'share private', ariaLabel: 'Link for fans'}, content);
  if (!shop) {
    return bar(hint('This event has no link for fans yet, because the address of the shop is not known. ',
      'Ask your operator to set ', element('code', {}, 'shop_url'), '.'));
  }
  const url = `${shop}/events/${event.slug}`;
  const draft = event.state === 'draft';
  const address = element('span', {id: 'shop-link'}, url);
  return bar(div('address', hint(draft ? 'Link for fans, once you open sales' : 'Link for fans'), address),
    div('buttons', button('Copy link', () => copyText(address), {}),
      draft ? button('Preview', () => openPreview(event, shop), {})
        : element('a', {className: 'button', href: url, target: '_blank', rel: 'noopener'}, 'Preview')));
}

/** @param {Queue} queue */
function queueCard(queue) {
  const wait = queue.wait_s === undefined ? 'Unknown' : queue.wait_s ? duration(queue.wait_s) : 'None';
  const content = queue.state === 'unavailable'
    ? warnings(['This waiting room is not running, so nobody can buy online. Ask your operator to start it.'])
    : [figures([['Waiting', number(queue.waiting)], ['Inside', number(queue.inside), `of ${number(queue.max_active)}`],
      ['Rate', number(queue.rate, 1), 'people a second, at most'], ['Wait', wait, 'for someone who joins now']]),
    queue.shared && hint('Other events share this room, so these figures include their fans.')];
  return card([`Waiting room “${queue.room}”`, badge(queue.state)], content);
}

/**
 * Returns the tab with the live state of the event's waiting room.
 * @param {{event: SharedEvent, signal: AbortSignal}} page
 */
export async function queueTab({event, signal}) {
  const host = element('div', {id: 'queue'});
  const refresh = async () => {
    const queue = await get(pathOf(event, '/queue'), undefined);
    redraw(host, queue, () => queueCard(queue));
  };
  await refresh();
  keepFresh(signal, refresh);
  return host;
}
