// The fields for the recipient of an invoice.
import {field} from './form.js';

/** @typedef {{name?: string, address?: string, country?: string, vat_id?: string}} Billing */

/**
 * Returns the fields. Each name is the prefix followed by the field's name in the API.
 * @param {string} prefix
 * @param {Billing} [billing] the current values
 * @returns {HTMLElement[]}
 */
export const billingFields = (prefix, billing = {}) => [
  field('Company name', `${prefix}name`, {maxLength: 200, value: billing.name}),
  field('Billing address', `${prefix}address`, {maxLength: 400, rows: 3, value: billing.address}),
  field('Country', `${prefix}country`, {maxLength: 60, value: billing.country}),
  field('VAT ID', `${prefix}vat_id`, {maxLength: 40, spellcheck: false, value: billing.vat_id}),
];

/**
 * Returns the billing details among a form's values, or undefined if all their fields are empty.
 * @param {string} prefix
 * @param {Record<string, string>} values
 * @returns {Billing | undefined}
 */
export function billingOf(prefix, values) {
  const entries = ['name', 'address', 'country', 'vat_id'].map((name) => [name, values[prefix + name]]);
  return entries.some(([, value]) => value) ? Object.fromEntries(entries) : undefined;
}
