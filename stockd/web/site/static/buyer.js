// The form for the buyer's details. It keeps its input across a reload, and questions an incomplete email address.
import {t} from './text.js';
import {loadVisit, saveVisit} from './visit.js';

// Consent is not among them: the buyer must give it for each order.
const names = ['name', 'email', 'company', 'address', 'country', 'vat_id'];

/**
 * @param {HTMLFormElement} form
 * @param {() => void} submit is called when the buyer has submitted acceptable details
 */
export function connectBuyerForm(form, submit) {
  const field = (/** @type {string} */ name) => /** @type {HTMLInputElement} */ (form.elements.namedItem(name));
  const warning = /** @type {HTMLElement} */ (document.getElementById('email-warning'));
  const {fields = {}} = loadVisit();
  for (const name of names) {
    field(name).value ||= fields[name] ?? '';
    if (fields[name] && name !== 'country') field(name).closest('details')?.setAttribute('open', '');
  }
  const save = () => saveVisit({fields: Object.fromEntries(names.map((name) => [name, field(name).value]))});
  form.addEventListener('input', (e) => {
    if (e.target === field('email')) warning.textContent = '';
    save();
  });
  form.addEventListener('submit', (e) => {
    e.preventDefault();
    save();
    const email = field('email').value;
    // A domain without a dot is valid, so a second submission accepts it.
    if (/@.+\./.test(email) || warning.textContent) return submit();
    warning.textContent = t('buy.email_check', {email});
    return field('email').focus();
  });
}
