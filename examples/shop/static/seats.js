// Copies the seat map's selection into its form.
const form = /** @type {HTMLFormElement} */ (document.querySelector('#seats'));
const field = /** @type {HTMLInputElement} */ (form.querySelector('[name="items"]'));
const button = /** @type {HTMLButtonElement} */ (form.querySelector('button'));
const map = form.querySelector('ticketrush-map');

// Freeze the selection, or the map would remove the seats as soon as the hold takes them.
form.addEventListener('submit', () => map?.setAttribute('disabled', ''));
window.addEventListener('pageshow', () => map?.removeAttribute('disabled'));

map?.addEventListener('change', (event) => {
  const {items} = /** @type {CustomEvent<{items: object[]}>} */ (event).detail;
  field.value = JSON.stringify(items);
  button.disabled = items.length === 0;
});
