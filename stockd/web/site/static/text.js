// The page's texts. The server puts those of the page's language into the HTML.
import {language, texts} from './catalog.js';

export {language};

const standard = language === 'pt' ? 'pt-PT' : language;
const regional = navigator.languages.find((tag) => new RegExp(`^${language}-([A-Z]{2}|\\d{3})$`, 'i').test(tag));

/** The page's language with the browser's region, for Intl. Calendar and digits are those of the printed tickets. */
export const locale = `${regional ?? standard}-u-ca-gregory-nu-latn`;

export const number = new Intl.NumberFormat(locale).format;

const plurals = new Intl.PluralRules(standard);

/** Keeps a text from changing the order of its neighbours that run in the other direction. */
export const isolated = (text) => `\u2068${text}\u2069`;

function written(value) {
  if (typeof value === 'number') return number(value);
  return document.documentElement.dir === 'rtl' ? isolated(value) : value;
}

/** The text of a key with its placeholders filled. `n` chooses the plural form. */
export function t(key, values = {}) {
  const text = texts[key] ?? key;
  const form = typeof text === 'string' ? text : text[plurals.select(values.n)] ?? text.other;
  return form.replace(/\{(\w+)\}/g, (_, name) => written(values[name] ?? ''));
}

/** Joins sentences and leaves out the empty ones. */
export const sentences = (...all) => all.filter(Boolean).join(language === 'ja' ? '' : ' ');
