// Translations and formats. The page includes all languages, so that staff can switch without a network.
import {$} from './dom.js';
import {load, save} from './saved.js';

/** @type {Record<string, Record<string, string>>} */
const catalog = JSON.parse($('texts').textContent ?? '');

export const languages = Object.keys(catalog).map((code) => ({code, name: catalog[code]['language.name']}));

/** @type {string} */
export let language = [load('language'), ...navigator.languages.map((tag) => tag.split('-')[0])]
  .find((code) => code in catalog) ?? 'en';

/** @type {Record<string, string>} */
const regions = {en: 'en-GB', pt: 'pt-PT', ar: 'ar-u-nu-latn'};
const locale = () => regions[language] ?? language;

/** @param {string} key */
export const has = (key) => key in catalog.en;

/**
 * Returns a translation with its placeholders filled.
 * @param {string} key
 * @param {Record<string, string | number>} values
 */
export const t = (key, values = {}) =>
  catalog[language][key].replace(/\{(\w+)\}/g, (_, name) => values[name].toLocaleString(locale()));

/** @param {number} n */
export const formatNumber = (n) => n.toLocaleString(locale());

/**
 * Wraps text in Unicode isolates, so that its direction does not affect the surrounding sentence.
 * @param {string} text
 */
export const isolate = (text) => `\u2068${text}\u2069`;

/**
 * Joins the facts that are present into one line.
 * @param {(string | false | undefined)[]} facts
 */
export const joinFacts = (...facts) => facts.flatMap((fact) => (fact ? isolate(fact) : [])).join(' · ');

/**
 * Translates the standard ticket types. Other names stay as the organiser wrote them.
 * @param {string} [name]
 */
export const typeName = (name = '') => (has(`type.${name}`) ? t(`type.${name}`) : name);

let timeZone = 'UTC';

/** @param {string} [zone] the venue's time zone */
export function setTimeZone(zone) {
  timeZone = zone || 'UTC';
}

/**
 * Formats a time at the venue, with the date unless it is today's.
 * @param {string | number} at
 */
export function formatTime(at) {
  const [time, today] = [new Date(at), new Date()];
  const sameDay = time.toLocaleDateString('en', {timeZone}) === today.toLocaleDateString('en', {timeZone});
  return time.toLocaleString(locale(), {timeZone, hour: '2-digit', minute: '2-digit',
    ...!sameDay && {weekday: 'short', day: 'numeric', month: 'short'}});
}

/** Translates the elements that have a data-t attribute. */
export function translatePage() {
  Object.assign(document.documentElement, {lang: language, dir: language === 'ar' ? 'rtl' : 'ltr'});
  for (const e of document.querySelectorAll('[data-t]')) e.textContent = t(e.getAttribute('data-t') ?? '');
}

/** @param {string} code */
export function setLanguage(code) {
  language = code;
  save('language', code);
  translatePage();
}
