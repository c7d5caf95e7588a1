// Notices of the shop: a text, and buttons with remedies.
import {$, make} from './dom.js';

/** Shows a text with buttons as [label, action]; an empty text hides it. `box` is the element for it. */
export function notice(text, {bad = false, ways = [], box: id = 'notice'} = {}) {
  const box = $(id);
  box.hidden = !text;
  box.classList.toggle('bad', bad);
  if (!text) return;
  const buttons = make('div', 'buttons');
  for (const [label, action] of ways) {
    const button = make('button', {type: 'button', className: 'button', textContent: label});
    button.addEventListener('click', action);
    buttons.append(button);
  }
  box.replaceChildren(make('p', {textContent: text}), ...(ways.length ? [buttons] : []));
  box.scrollIntoView({block: 'nearest'});
}
