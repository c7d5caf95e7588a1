// Helpers for the page's elements. Data is always inserted as text.

/** @param {string} id */
export const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** @param {string} id */
export const dialog = (id) => /** @type {HTMLDialogElement} */ ($(id));

/** @param {string} id */
export const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/**
 * Creates an element, and omits the children that are empty.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Partial<HTMLElementTagNameMap[Name]>} properties
 * @param {(Node | string | false | undefined)[]} children
 */
export function element(name, properties, ...children) {
  const created = Object.assign(document.createElement(name), properties);
  for (const child of children) if (child) created.append(child);
  return created;
}

/** @param {string} name */
export function icon(name) {
  const [svg, use] = ['svg', 'use'].map((tag) => document.createElementNS('http://www.w3.org/2000/svg', tag));
  use.setAttribute('href', `#i-${name}`);
  svg.setAttribute('aria-hidden', 'true');
  svg.append(use);
  return svg;
}

/**
 * Sets an element's text only if it differs, so that screen readers do not repeat it.
 * @param {string} id
 * @param {string} text
 */
export function setText(id, text) {
  if ($(id).textContent !== text) $(id).textContent = text;
}

/** Returns the dialog that covers the scanner, if any. */
export const openDialog = () => /** @type {HTMLDialogElement | null} */ (document.querySelector('dialog[open]'));
