// The buyer's consent on an order's page.
import {blobOf, get, pathOf} from './api.js';
import {element, button, card, div} from './dom.js';
import {dialog} from './form.js';
import {when, zoneOf} from './format.js';

/**
 * Shows a legal page as it was in a version of the seller.
 * @param {{id: string}} event
 * @param {number} version
 * @param {'terms' | 'privacy'} name
 * @param {string} title
 */
async function showPage(event, version, name, title) {
  const {url, path} = (await get(pathOf(event, '/seller'), {version}))[name] ?? {};
  let content = element('p', {}, 'This version had none.');
  if (url) {
    content = element('p', {}, 'This version linked to a page whose text is not stored here: ',
      element('a', {href: url, target: '_blank', rel: 'noreferrer'}, url));
  } else if (path) {
    const text = await (await blobOf(path, {}, undefined)).text();
    content = element('div', {className: 'legal-text', tabIndex: 0, role: 'region', ariaLabel: title, dir: 'auto'},
      text);
  }
  await dialog({title: `${title}, version ${version}`, submit: 'Close', action: undefined, cancel: ''}, content);
}

/**
 * @param {{version: number, at: string}} consent
 * @param {{id: string}} event
 * @returns {HTMLElement}
 */
export function consentCard({version, at}, event) {
  const pageButton = (/** @type {'terms' | 'privacy'} */ name, /** @type {string} */ title) =>
    button(title, () => showPage(event, version, name, title), {ariaLabel: title});
  return card('Consent',
    element('p', {id: 'consent'}, `The buyer accepted version ${version} of the terms on ${when(at, zoneOf(event))}.`),
    div('buttons', pageButton('terms', 'Terms'), pageButton('privacy', 'Privacy notice')));
}
