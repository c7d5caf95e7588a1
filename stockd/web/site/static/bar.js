// The bar that is always in sight: the choice, its total, the time left, and the main button.
import {$} from './dom.js';
import {t} from './text.js';
import {clock} from './words.js';

/** Shows the choice. `mode` is the id of the part of the panel that has its details: best, standing, picked or held. */
export function showBar(mode, what, total) {
  $('bar').dataset.mode = mode;
  $('shop').classList.toggle('holding', mode === 'held');
  $('bar-what').textContent = what;
  $('bar-total').textContent = total;
  $('find').classList.toggle('primary', mode === 'best');
  $('find').classList.toggle('quiet', mode !== 'best');
  $('picked-hold').hidden = mode === 'best';
}

let turnTimer = 0;

/** Counts down the visitor's turn in the shop; undefined if it has no end. */
export function showTurn(seconds) {
  const ends = performance.now() + seconds * 1000;
  const tick = () => {
    $('turn-time').textContent = t('buy.turn_left', {time: clock((ends - performance.now()) / 1000)});
  };
  clearInterval(turnTimer);
  $('turn-time').hidden = seconds === undefined;
  if (seconds === undefined) return;
  turnTimer = setInterval(tick, 1000);
  tick();
}

$('summary').addEventListener('click', () => {
  const details = $($('bar').dataset.mode);
  details.scrollIntoView({block: 'nearest'});
  details.focus({preventScroll: true});
});

// The page leaves as much room as the bar takes, in any language and at any size of text.
new ResizeObserver(() => {
  document.documentElement.style.setProperty('--bar', `${$('bar').offsetHeight}px`);
}).observe($('bar'));

// A phone's keyboard pushes the top of the page out of sight, and the clock with it.
visualViewport.addEventListener('scroll', () => {
  $('bar').style.setProperty('--pushed', `${visualViewport.scale > 1 ? 0 : visualViewport.offsetTop}px`);
});
