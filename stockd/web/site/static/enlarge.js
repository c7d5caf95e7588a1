// A ticket's code on the whole screen, for the scanner at the door.
import {$} from './dom.js';

let awake;

/** Shows the code of a ticket's element, and keeps the screen on where the browser can. */
export function enlarge(ticket) {
  const all = [...document.querySelectorAll('.ticket img')].map((image) => image.closest('.ticket'));
  const parts = ticket.querySelectorAll('img, .count, .seat, .kind, .holder-name');
  $('large-ticket').replaceChildren(...[...parts].map((part) => part.cloneNode(true)));
  $('large-next').hidden = all.length < 2;
  $('large-next').onclick = () => enlarge(all[(all.indexOf(ticket) + 1) % all.length]);
  if ($('large').open) return;
  $('large').showModal();
  awake = navigator.wakeLock?.request('screen').catch(() => null);
}

$('large').addEventListener('close', async () => (await awake)?.release());
