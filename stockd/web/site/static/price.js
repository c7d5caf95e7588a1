// A price, with the struck-out list price if a sale code has lowered it.
import {make} from './dom.js';
import {t} from './text.js';

/**
 * @param {string} price
 * @param {string} listPrice empty without a discount
 * @returns {(Node | string)[]}
 */
export const priceNodes = (price, listPrice) => (listPrice
  ? [price, ' ', make('s', '', make('span', 'unseen', `${t('buy.list_price')} `), listPrice)] : [price]);
