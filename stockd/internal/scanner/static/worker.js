// The service worker. It keeps a copy of the page, so that a reload works without a network.

/** @typedef {Event & {waitUntil(work: Promise<unknown>): void}} WorkerEvent */
/** @typedef {WorkerEvent & {request: Request, respondWith(response: Promise<Response>): void}} FetchEvent */

const cacheName = 'ticketrush-door';
const pageURL = new URL('./', location.href);
const networkWaitMs = 1500;

/** Fetches the page and caches it. */
async function refreshPage() {
  const response = await fetch(pageURL);
  if (!response.ok) throw new Error(`The scanner page returned status ${response.status}.`);
  await (await caches.open(cacheName)).put(pageURL, response.clone());
  return response;
}

/**
 * Returns the fresh page, or the cached one if the network fails or is slow.
 * @param {Promise<Response>} fresh
 */
async function choosePage(fresh) {
  const cached = await caches.match(pageURL, {cacheName, ignoreVary: true});
  if (!cached) return fresh;
  /** @type {Promise<Response>} */
  const timeout = new Promise((resolve) => { setTimeout(resolve, networkWaitMs, cached); });
  return Promise.race([fresh.catch(() => cached), timeout]);
}

addEventListener('install', (event) => /** @type {WorkerEvent} */ (event).waitUntil(refreshPage()));

addEventListener('fetch', (e) => {
  const event = /** @type {FetchEvent} */ (e);
  if (event.request.mode !== 'navigate' || new URL(event.request.url).pathname !== pageURL.pathname) return;
  const fresh = refreshPage();
  event.waitUntil(Promise.allSettled([fresh]));
  event.respondWith(choosePage(fresh));
});
