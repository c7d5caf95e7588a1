// The translations that the server puts into a storefront page.

/** @type {Record<string, string | Record<string, string>>} A text, or its plural forms, by key. */
export const texts = JSON.parse(document.getElementById('texts')?.textContent ?? '{}');

/** The page's language, such as "de". */
export const language = document.documentElement.lang;
