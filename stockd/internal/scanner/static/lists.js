// The lists of recent scans and of conflicts.
import {$, element, icon} from './dom.js';
import {formatTime, has, joinFacts, t, typeName} from './i18n.js';
import {describe} from './verdict.js';

/** @import {Gate} from './gate.js' */
/** @import {Conflict, Scan} from './types.js' */

/**
 * @param {Gate} gate
 * @param {(scan: Scan) => void} undo
 */
export function showRecent(gate, undo) {
  $('recent-empty').hidden = gate.activity.recent.length > 0;
  $('recent-scans').replaceChildren(...gate.activity.recent.map((scan) => {
    const {colour, icon: symbol, title} = describe(scan.undone ? {result: 'undone'} : scan);
    const button = element('button', {type: 'button', onclick: () => undo(scan)}, t('undo'));
    button.setAttribute('aria-label', [t('undo'), scan.label, formatTime(scan.at)].filter(Boolean).join(', '));
    const row = element('li', {}, icon(symbol),
      element('div', {}, element('b', {}, title), element('span', {}, joinFacts(scan.label)),
        element('small', {},
          joinFacts(formatTime(scan.at), typeName(scan.type), scan.holder, scan.offline && t('checkedOffline')))),
      gate.canUndo(scan) && button);
    row.dataset.colour = colour;
    return row;
  }));
}

/** @param {Conflict[]} conflicts */
export function showConflicts(conflicts) {
  $('conflicts-list').replaceChildren(...conflicts.map(({kind, label, short, scan, previous}) => {
    const title = t(has(`result.${kind}`) ? `result.${kind}` : 'result.rejected');
    const entries = [previous, scan].map((s) => s && element('small', {}, joinFacts(formatTime(s.at), s.gate)));
    const row = element('li', {}, icon('warning'),
      element('div', {}, element('b', {}, title), element('span', {}, joinFacts(label, short)), ...entries));
    row.dataset.colour = 'amber';
    return row;
  }));
}
