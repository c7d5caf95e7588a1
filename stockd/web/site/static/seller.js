// Fills in the templates of seller.html in the browser: if the server cannot reach the API, or if the terms change
// during the checkout.

/** @typedef {{url?: string, path?: string}} LegalSource */
/**
 * @typedef {{version: number, name?: string, address?: string, email?: string, colour?: string, logo?: string,
 *   terms?: LegalSource, privacy?: LegalSource, imprint?: LegalSource}} Seller
 */

/** @param {string} selector */
const all = (selector) => /** @type {HTMLElement[]} */ ([...document.querySelectorAll(selector)]);

const serverHasAPI = !document.querySelector('script[data-load-seller]');

/** @param {Seller} seller */
function showLinks(seller) {
  for (const link of all('[data-legal]')) {
    const name = /** @type {'terms' | 'privacy' | 'imprint'} */ (link.dataset.legal);
    const {url, path} = seller[name] ?? {};
    const page = `/legal/${name}?event=${document.body.dataset.event}&version=${seller.version}`;
    const href = url ?? (path && serverHasAPI ? page : path);
    Object.assign(link, {hidden: !href}, href && {href});
  }
}

/** Whether the page shows the seller, or knows that there is none. */
let loaded = serverHasAPI;

/** @param {Seller} seller */
function show(seller) {
  loaded = true;
  for (const part of all('.seller, .consent')) part.hidden = !seller.version;
  for (const part of all('[data-seller]')) {
    part.textContent = seller[/** @type {'name' | 'address' | 'email'} */ (part.dataset.seller)] ?? '';
  }
  for (const a of all('a[data-seller]')) Object.assign(a, {href: `mailto:${seller.email}`, hidden: !seller.email});
  showLinks(seller);
  for (const label of all('.consent label')) label.hidden = !seller.terms;
  for (const box of all('[name=consent]')) {
    Object.assign(box, {value: seller.version, checked: false, disabled: !seller.terms});
  }
}

/**
 * Loads and shows the seller of the page's event, and returns it.
 * @param {number} [version] by default the current one
 * @returns {Promise<Seller>}
 */
export async function showSeller(version) {
  const query = version ? `?version=${version}` : '';
  const response = await fetch(`/v1/events/${document.body.dataset.event}/seller${query}`);
  const none = response.status === 404 && !version; // the event is unknown, or not visible to this browser
  if (!response.ok && !none) throw new Error(`Loading the seller failed with status ${response.status}.`);
  const seller = none ? {version: 0} : await response.json();
  show(seller);
  return seller;
}

/**
 * Reloads the seller, who may have added terms since the page loaded, and reports whether the page knows the seller. It
 * still does after a failure, if it did before, so that an overloaded API does not stop the sale.
 */
export const refreshSeller = () => showSeller().then(() => true, () => loaded);
