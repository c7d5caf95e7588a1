// Forms and dialogs. A field is named after its member in the API, so that the API's errors find it.
import {element, fill, div, button, guarded, hint} from './dom.js';

let ids = 0;

function labelled(label, control, help) {
  control.id ||= `field-${ids += 1}`;
  if (help) control.setAttribute('aria-describedby', `${control.id}-help`);
  return div('field', element('label', {htmlFor: control.id}, label), control,
    help && element('small', {id: `${control.id}-help`}, help));
}

export const field = (label, name, {help, value, ...more} = {}) =>
  labelled(label, element(more.rows ? 'textarea' : 'input', {name, autocomplete: 'off', ...more, value: value ?? ''}),
    help);

/** Options of a select; each is a text, or [value, text]. */
export const optionsOf = (list, chosen) => list.map((o) => [o].flat())
  .map(([value, text = value]) => element('option', {value, defaultSelected: value === chosen}, text));

export const choice = (label, name, options, {help, value, ...more} = {}) =>
  labelled(label, element('select', {name, ...more}, optionsOf(options, value)), help);

export const check = (label, name, more) => element('label', {className: 'check'},
  element('input', {type: 'checkbox', name, ...more}), element('span', {}, label));

export const group = (legend, ...fields) => element('fieldset', {}, element('legend', {}, legend), fields);
export const grid = (...fields) => div('fields', fields);
export const more = (title, ...fields) =>
  element('details', {}, element('summary', {}, title), div('stack', fields));
export const reasonField = (options) =>
  field('Reason', 'reason', {maxLength: 200, help: 'The journal keeps it, with your name.', ...options});

/** A field for a spreadsheet. It forgets its file when pressed, so that the corrected file counts as a new one. */
export const fileField = (label, options) => field(label, 'file', {
  type: 'file', accept: '.xlsx,.csv,.tsv,.txt,.json', onclick: (e) => { e.target.value = ''; }, ...options,
});

/** An error that points to a field, as those of the API do. */
export const wrong = (name, detail) => Object.assign(new Error(detail), {errors: [{pointer: `/${name}`, detail}]});

/** The faults of a problem as a list. It marks the fields of the form that they point to. */
export function faults(problem, within) {
  const controls = [...within?.elements ?? []].filter((c) => c.name);
  const items = (problem.errors ?? [{pointer: '', detail: problem.message}]).map(({pointer, detail}) => {
    const control = controls.find((c) => `${pointer}/`.startsWith(`/${c.name}/`) || pointer === c.name);
    control?.setAttribute('aria-invalid', 'true');
    control?.closest('details')?.setAttribute('open', '');
    const line = pointer.match(/line\D{1,2}(\d+)/);
    const place = line ? `Line ${line[1]}` : control?.labels[0]?.textContent ?? control?.ariaLabel;
    return element('li', {}, place && element('b', {}, `${place}: `), detail);
  });
  return element('ul', {className: 'faults'}, items);
}

/**
 * A form. Its action gets the trimmed values by name, and all(name) for checkboxes. The form shows what the action
 * throws. With guard, the page asks before it is left with unsaved changes.
 */
export function form({id, submit, action, others, guard}, ...content) {
  const errors = element('div', {role: 'alert'});
  const main = element('button', {className: 'primary'}, submit);
  const f = element('form', {id, className: 'stack'}, content, errors, div('buttons', others, main));
  if (guard) f.addEventListener('input', () => { f.dataset.unsaved = ''; });
  f.onsubmit = guarded(async () => {
    fill(errors);
    for (const control of f.elements) control.ariaInvalid = null;
    const data = new FormData(f);
    const values = Object.fromEntries([...data].map(([name, value]) => [name, value.trim?.() ?? value]));
    await action(values, (name) => data.getAll(name));
  }, (problem) => {
    fill(errors, faults(problem, f)).scrollIntoView({block: 'nearest'});
    f.querySelector('[aria-invalid]')?.focus({preventScroll: true});
  });
  return f;
}

/** Asks in a dialog, which stays open while the action fails. Resolves to whether the action was done. */
export function dialog({title, submit, action, cancel = 'Cancel'}, ...content) {
  const box = element('dialog', {id: 'confirm', ariaLabel: title});
  let running = Promise.resolve(false);
  const f = form({
    id: 'confirm-form', submit, others: cancel && button(cancel, () => box.close()),
    action: async (...values) => {
      running = Promise.resolve(action?.(...values)).then(() => true);
      await running;
      box.close();
    },
  }, element('h2', {}, title), content);
  f.lastChild.lastChild.id = 'confirm-yes';
  document.body.append(fill(box, f));
  box.showModal();
  return new Promise((done) => { box.onclose = () => { box.remove(); done(running.catch(() => false)); }; });
}

/** Shows a secret or a link to copy. */
export function copyDialog(title, lead, text) {
  const output = element('output', {id: 'copy-text'}, text);
  const result = element('span', {role: 'status'});
  const copy = async () => {
    getSelection().selectAllChildren(output);
    const done = await navigator.clipboard?.writeText(text).then(() => true, () => false);
    result.textContent = done ? ' Copied.' : ' It is selected: copy it with your keyboard.';
  };
  return dialog({title, submit: 'Close', cancel: false}, element('p', {}, lead), output,
    element('p', {}, button('Copy', copy), result));
}

/** Asks for the shop's address, which links begin with, and calls use with it. The browser remembers it. */
export function withSite(title, submit, use) {
  const action = async (v) => {
    const site = new URL(v.site).origin;
    await use(site, v);
    localStorage.setItem('shop', site);
  };
  return dialog({title, submit, action}, hint('A link opens the tickets of one order. Send it to their owner only.'),
    field('Address of your shop', 'site', {type: 'url', required: true, value: localStorage.getItem('shop'),
      help: 'For example https://tickets.example.org'}));
}
