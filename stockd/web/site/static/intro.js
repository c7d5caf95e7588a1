// The heading of the shop, and whether it shows the map.
import {t} from './text.js';
import {saleOf, whenAndWhere} from './words.js';

const element = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * @typedef {object} State
 * @property {{cancelled_at?: string}} event
 * @property {import('./embed/types.js').House} house
 * @property {{free: number, held: number}} supply of all zones
 * @property {boolean} holding whether the visitor has a hold
 */

/**
 * Returns the heading and the text below it.
 * @param {State} state
 */
function describe({event, house, supply, holding}) {
  if (event.cancelled_at) return [t('sale.cancelled_title'), t('sale.refund_all')];
  if (holding) return [t('buy.panel'), ''];
  if (saleOf(event).over) return [t('buy.ended'), whenAndWhere(event)];
  if (!house.sold.size) return [t('buy.title'), t('problem.code-refused.missing')];
  if (!supply.free) return [t(supply.held ? 'buy.all_held' : 'sale.sold_out'), t('buy.wait_lead')];
  return [t('buy.title'), whenAndWhere(event)];
}

/**
 * Shows the map only if it has seats that are on sale or may be released. Otherwise the heading takes its place.
 * @param {State} state
 */
export function showIntro(state) {
  const {event, house, supply, holding} = state;
  const {over} = saleOf(event);
  const mapless = over || !house.sections.length || !(supply.free || supply.held || holding);
  describe(state).forEach((text, i) => {
    const line = element(i ? 'lead' : 'heading');
    if (line.textContent !== text) line.textContent = text; // screen readers announce each write
  });
  element('shop').classList.toggle('mapless', mapless);
  element('intro').className = mapless && !holding ? 'intro' : 'unseen';
  element('find-tickets').hidden = !over || holding;
}
