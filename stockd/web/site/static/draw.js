// Figures and colours of the seat map.
import {make} from './dom.js';

/** An SVG element with attributes and children. */
export function figure(name, attributes, ...children) {
  const e = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const key in attributes) e.setAttribute(key, attributes[key]);
  e.append(...children);
  return e;
}

/** Gives an element a category's colour, at a strength from 0 (grey) to 1. */
export function tint(e, category, strength = 1) {
  e.classList.add('tint');
  e.style.setProperty('--colour', category.color);
  e.style.setProperty('--strength', strength);
  return e;
}

export const swatch = (category) => tint(make('span', 'swatch'), category);
