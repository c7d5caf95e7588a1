// One ticket: its code, its seat and event, and its actions.
import {Problem} from './api.js';
import {make} from './dom.js';
import {enlarge} from './enlarge.js';
import {ticketText} from './face.js';
import {giveForm} from './give.js';
import {holderForm} from './holder.js';
import {placeText} from './place.js';
import {returnForm} from './return.js';
import {language, t} from './text.js';

/** The object URL of a ticket's or an order's document. Fetched, not linked, so that nobody saves an error page. */
async function fetched(path) {
  const answer = await fetch(path, {credentials: 'same-origin'}).catch(() => { throw new Problem(0); });
  if (!answer.ok) throw new Problem(answer.status, await answer.json().catch(() => ({})));
  return URL.createObjectURL(await answer.blob());
}

/** The action that saves a document of a ticket or an order, in the page's language. */
export const download = (path, name = path.split('/').pop()) => async () => {
  const href = await fetched(`${path}?lang=${language}`);
  make('a', {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
};

const voidWords = {
  transferred: 'ticket.transferred', refunded: 'ticket.refunded', charged_back: 'ticket.charged_back',
  cancelled: 'ticket.cancelled',
};

const codes = new Map(); // the object URLs of the codes that came with a list of tickets, by ticket

async function codeOf(ticket, li) {
  if (ticket.state !== 'valid') return make('p', 'void', t(voidWords[ticket.void_reason] ?? 'ticket.replaced'));
  if (ticket.needs_name) return make('p', 'void', t('ticket.needs_name'));
  try {
    const alt = t('ticket.code', {place: placeText(ticket)});
    const svg = ticket.svg_text && new Blob([ticket.svg_text], {type: 'image/svg+xml'});
    if (svg) codes.set(ticket.id, URL.createObjectURL(svg));
    const image = make('img', {src: codes.get(ticket.id) ?? await fetched(ticket.svg), alt, width: 320, height: 320});
    return make('button', {className: 'qr', onclick: () => enlarge(li)}, image, make('span', '', t('ticket.enlarge')));
  } catch {
    return make('p', 'notice bad', t('ticket.no_code'));
  }
}

/**
 * The ticket as a list item. `at` has the event, its rules for tickets, the order with its lines (none for a ticket
 * that was given to this browser), and `changed`. That is called with the ticket's replacement, or without arguments
 * when everything must be reloaded.
 */
export async function ticketElement(ticket, at) {
  const li = make('li', `ticket${ticket.state === 'valid' ? '' : ' gone'}`);
  li.dataset.ticket = ticket.id;
  const text = ticketText(ticket, at.event);
  text.prepend(make('span', 'count'));
  const number = ticket.order_number ?? at.order?.number; // door staff and support search for it
  if (number) text.append(make('span', 'when', `${t('order.number')} `, make('code', {dir: 'ltr'}, number)));
  const more = make('div', 'more', ...ticket.checked_in
    ? [make('p', 'hint', t('problem.ticket-refused.checked-in'))]
    : [holderForm(ticket, at), giveForm(ticket, at), returnForm(ticket, at)]);
  li.append(await codeOf(ticket, li), text, more);
  return li;
}
