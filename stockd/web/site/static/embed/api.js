// Replaces ../api.js in the element's bundle. That module changes the page and its storage, which belong to the host.

/** The URL that precedes /v1/ in the URL of this module. */
export const base = new URL('../..', import.meta.url).href.slice(0, -1);

/** @type {Record<string, string>} Headers for every request. There are none, so no request needs a preflight. */
export const always = {};

/**
 * Fetches a JSON document. It throws an error with the API's explanation unless the status is 2xx.
 * @param {string} url
 * @param {{signal: AbortSignal}} options
 * @returns {Promise<{body: any}>}
 */
export async function get(url, {signal}) {
  const response = await fetch(url, {signal, headers: {Accept: 'application/json'}});
  if (response.ok) return {body: await response.json()};
  const problem = await response.json().catch(() => ({}));
  throw new Error(`GET ${url}: ${response.status} ${problem.detail ?? response.statusText}`);
}
