// What this tab remembers of a checkout: the buyer's input, the order, and the hold's deadline. It is kept in
// sessionStorage until the order is paid.

/**
 * @typedef {object} Visit
 * @property {Record<string, string>} [fields] the input of the buyer's form
 * @property {string} [order] the ID of the order
 * @property {number} [ends] the deadline of that order's hold, by the device's clock
 */

const key = 'checkout';

/** @returns {Visit} */
export function loadVisit() {
  try { return JSON.parse(sessionStorage.getItem(key) ?? '{}'); } catch { return {}; }
}

/** @param {Visit | null} change the fields to replace; null deletes all */
export function saveVisit(change) {
  try {
    if (change) sessionStorage.setItem(key, JSON.stringify({...loadVisit(), ...change}));
    else sessionStorage.removeItem(key);
  } catch { /* the checkout works without storage */ }
}
