// A miniature of the checkout and of a mail, as a seller's profile makes them look.
import {element, div} from './dom.js';

/** @typedef {{accent: string, fill: string, on_fill: string}} Tones */
/**
 * @typedef {{name: string, logo?: string, colour?: string, sender_name?: string, theme?: {light: Tones, dark: Tones}}
 *   & Record<string, any>} Profile
 */

/** The titles of the legal pages, by their names in the API. */
export const legalPages = {terms: 'Terms and conditions', privacy: 'Privacy notice', imprint: 'Imprint'};

/**
 * @param {Profile} profile
 * @param {'light' | 'dark'} mode
 */
function checkout(profile, mode) {
  const has = (/** @type {string} */ name) => Boolean(Object.values(profile[name] ?? {}).join('').trim());
  const sample = div(`sample ${mode}`,
    div('sample-top', profile.logo && element('img', {src: profile.logo, alt: ''}), element('b', {}, 'Your event')),
    element('p', {}, 'Sold by ', element('b', {}, element('bdi', {}, profile.name || '…'))),
    div('sample-links', Object.entries(legalPages).map(([name, title]) => has(name) && element('u', {}, title))),
    has('terms') && element('p', {className: 'sample-check'}, 'I accept the seller’s terms and conditions.'),
    div('sample-button', 'Pay'));
  for (const [name, value] of Object.entries(profile.theme?.[mode] ?? {})) sample.style.setProperty(`--${name}`, value);
  return Object.assign(sample, {role: 'img', ariaLabel: `The checkout in ${mode} mode`});
}

/** @param {Profile} profile */
export const preview = (profile) => [
  checkout(profile, 'light'), checkout(profile, 'dark'),
  element('p', {className: 'hint'}, 'Mails come from ',
    element('b', {}, element('bdi', {}, profile.sender_name || profile.name || 'the installation’s sender')), '.'),
];
