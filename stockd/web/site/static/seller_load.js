// Shows the seller in a shop whose server cannot reach the API.
import {$} from './dom.js';
import {showSeller} from './seller.js';

/** @param {import('./seller.js').Seller} seller */
function showBranding({logo, name, colour}) {
  const image = document.querySelector('[data-logo]');
  if (logo && image) Object.assign(image, {src: logo, className: 'logo', alt: name});
  if (colour) Object.assign($('theme') ?? {}, {rel: 'stylesheet', href: `/assets/theme/${colour.slice(1)}`});
}

/** @param {number} delay in milliseconds before a retry, because an overloaded API rejects requests */
function load(delay) {
  showSeller().then(showBranding, () => setTimeout(load, delay, Math.min(2 * delay, 30_000)));
}

load(1000);
