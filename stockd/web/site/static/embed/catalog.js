// Replaces ../catalog.js in the element's bundle, because the host page contains no translations.
import {catalogs} from './bundled.js';

const wanted = [document.documentElement.lang, ...navigator.languages].map((tag) => tag.split('-')[0].toLowerCase());

/** The language of the host page if it is translated, otherwise the visitor's, otherwise English. */
export const language = wanted.find((tag) => Object.hasOwn(catalogs, tag)) ?? 'en';

export const texts = catalogs[language];
