// Copies the seat map's selection into its form.
const form = /** @type {HTMLFormElement} */ (document.querySelector('#seats'));
const field = /** @type {HTMLInputElement} */ (form.querySelector('[name="items"]'));
const button = /** @type {HTMLButtonElement} */ (form.querySelector('button'));

form.querySelector('ticketrush-map')?.addEventListener('change', (event) => {
  const {items} = /** @type {CustomEvent<{items: object[]}>} */ (event).detail;
  field.value = JSON.stringify(items);
  button.disabled = items.length === 0;
});
