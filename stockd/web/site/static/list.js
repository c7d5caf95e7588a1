// The list of tickets on the page. Unchanged tickets keep their elements, because somebody may be typing in a form
// there.
import {$} from './dom.js';
import {t} from './text.js';
import {ticketElement} from './ticket.js';

const shown = new Map(); // ticket → its shown content and its element

/**
 * Shows tickets, the valid ones first. `at` is the argument of ticketElement. Its `changed` is called with the changed
 * ticket and its replacement, if any.
 */
export async function showTickets(all, at) {
  const valid = all.filter((ticket) => ticket.state === 'valid');
  const next = await Promise.all([...new Set([...valid, ...all])].map(async (ticket) => {
    const text = JSON.stringify({...ticket, offer: ticket.offer?.id, svg_text: null}); // only the first list has it
    const before = shown.get(ticket.id);
    if (before?.text === text) return before;
    const changed = (instead) => at.changed(ticket, instead);
    return {id: ticket.id, text, li: await ticketElement(ticket, {...at, changed})};
  }));
  const list = $('tickets');
  for (const old of [...list.children].filter((e) => !next.some(({li}) => li === e))) {
    old.remove();
    $('large').close(); // its code may be void now
  }
  shown.clear();
  const unnamed = valid.find((ticket) => ticket.needs_name); // its form has the main button
  next.forEach((one, i) => {
    if (list.children[i] !== one.li) list.insertBefore(one.li, list.children[i] ?? null);
    const counts = valid.length > 1 && i < valid.length;
    one.li.querySelector('.count').textContent = counts ? t('ticket.count', {i: i + 1, of: valid.length}) : '';
    const look = one.id === unnamed?.id ? 'primary' : 'quiet';
    one.li.querySelector('.holder .button')?.setAttribute('class', `button ${look}`);
    shown.set(one.id, one);
  });
  list.tabIndex = next.length > 1 ? 0 : -1; // the keyboard can scroll it
}

/** Moves the focus to the result of an action, because the pressed button is gone. */
export function focusOn(id) {
  const li = shown.get(id)?.li;
  const to = li?.querySelector('.give input, .give summary') ?? li;
  if (to && to === li) li.tabIndex = -1;
  to?.focus();
}
