// A quantity with − and + buttons.
import {make} from './dom.js';
import {number, t} from './text.js';

/**
 * @param {string} name the accessible name of the quantity
 * @param {(by: number) => void} step is called with -1 or 1
 * @returns {{node: HTMLElement, more: HTMLElement, show(n: number): void}}
 */
export function makeStepper(name, step) {
  /** @type {(by: number, sign: string, ariaLabel: string) => HTMLElement} */
  const makeButton = (by, sign, ariaLabel) => {
    const button = make('button', {type: 'button', ariaLabel, onclick: () => step(by)}, sign);
    button.dataset.step = by;
    return button;
  };
  const [less, more] = [makeButton(-1, '−', t('buy.less', {name})), makeButton(1, '+', t('buy.more', {name}))];
  const quantity = make('output', '');
  return {
    node: make('div', {className: 'stepper', role: 'group', ariaLabel: name}, less, quantity, more),
    more,
    show(n) {
      if (quantity.textContent !== number(n)) quantity.textContent = number(n); // screen readers announce each write
      less.ariaDisabled = String(!n); // a button with `disabled` would lose the focus
    },
  };
}
