// Submits the waitlist page's form again after the interval that ticketrush has requested.
const retry = /** @type {HTMLFormElement} */ (document.querySelector('form'));
setTimeout(() => retry.submit(), 1000 * Number(retry.dataset.seconds));
