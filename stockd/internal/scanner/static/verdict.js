// The verdict panel. Each verdict has a colour, a symbol and a headline, so that none depends on colour alone.
import {$} from './dom.js';
import {signal} from './feedback.js';
import {formatTime, has, isolate, joinFacts, t, typeName} from './i18n.js';

/** @import {Verdict} from './types.js' */

/** After this time a verdict loses its fill, so that nobody mistakes it for the next guest's. */
const freshMs = 4000;

const amber = ['again', 'not-inside', 'unlisted', 'short-code', 'offline', 'storage'];
const neutral = ['ready', 'checking', 'undone'];

/** @type {Record<string, string>} */
const icons = {green: 'tick', amber: 'warning', red: 'stop', undone: 'undo', checking: 'clock', ready: 'scan'};

/** @param {Verdict} verdict */
function explain({result, reason, previous, reentry, valid_from: from, valid_until: until}) {
  if (result === 'ok') return reentry ? t('reentry') : '';
  if (result === 'revoked') return t(has(`void.${reason}`) ? `void.${reason}` : 'void.refunded');
  if (previous) return t('again.text', {gate: isolate(previous.gate), time: formatTime(previous.at)});
  if (from && until) return t('validity', {from: formatTime(from), until: formatTime(until)});
  return result !== 'again' && has(`${result}.text`) ? t(`${result}.text`) : '';
}

/**
 * Returns the colour, symbol and headline of a verdict. A result that this page does not know is red.
 * @param {Verdict} verdict
 */
export function describe({result, direction}) {
  const colour = result === 'ok' ? 'green' : amber.includes(result) ? 'amber' : neutral.includes(result) ? '' : 'red';
  const key = `result.${result === 'ok' ? direction : result}`;
  const icon = result === 'ok' && direction === 'out' ? 'out' : icons[colour || result];
  return {colour, icon, title: t(has(key) ? key : 'result.rejected')};
}

let fading = 0;

/** @param {Verdict} verdict */
export function showVerdict(verdict) {
  const {colour, icon, title} = describe(verdict);
  const panel = $('verdict');
  panel.dataset.result = verdict.result;
  if (colour) panel.dataset.colour = colour;
  else delete panel.dataset.colour;
  $('verdict-icon').setAttribute('href', `#i-${icon}`);
  $('verdict-title').textContent = title;
  $('verdict-seat').textContent = verdict.label ?? '';
  $('verdict-ticket').textContent = joinFacts(typeName(verdict.type), verdict.holder);
  $('verdict-text').textContent = explain(verdict);
  $('verdict-offline').hidden = !verdict.offline;
}

/**
 * Shows a new verdict in full colour, with sound and vibration.
 * @param {Verdict} verdict
 */
export function announceVerdict(verdict) {
  showVerdict(verdict);
  const panel = $('verdict');
  panel.classList.add('fresh');
  clearTimeout(fading);
  fading = window.setTimeout(() => panel.classList.remove('fresh'), freshMs);
  if (!matchMedia('(prefers-reduced-motion)').matches) panel.animate({transform: ['scale(.94)', 'none']}, 140);
  signal(describe(verdict).colour);
}
