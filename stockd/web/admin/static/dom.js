// The elements that all pages are made of. Text always goes in as text.
import {download} from './api.js';
import {number, withLabels} from './format.js';

export const $ = (id) => document.getElementById(id);

/** Replaces the children of an element. It flattens lists, and leaves out what is false or missing. */
export function fill(parent, ...children) {
  parent.replaceChildren(...children.flat(Infinity).filter((c) => c || c === 0));
  return parent;
}

export const element = (name, properties = {}, ...children) => {
  const e = Object.assign(document.createElement(name), properties);
  return children.length ? fill(e, children) : e;
};

export const div = (className, ...children) => element('div', {className}, children);
export const hint = (...text) => element('p', {className: 'hint'}, text);
export const link = (text, href, current) => element('a', {href, ariaCurrent: current ? 'page' : null}, text);
export const twoLines = (first, second) => [first, second && element('small', {}, second)];
export const warnings = (list = []) => list.map((text) => element('p', {className: 'alarm'}, withLabels(text)));

/** A card with a heading; title may be [heading, ...buttons]. */
export function card(title, ...content) {
  const [heading, ...buttons] = [title].flat();
  return element('section', {className: 'card'},
    div('heading', element('h2', {}, heading), buttons.length > 0 && div('buttons', buttons)), content);
}

let saying = 0;

/** Shows the result of an action at the foot of the window. A failure stays until the next action. */
export function say(text, bad = false) {
  clearTimeout(saying);
  Object.assign($('note'), {textContent: text, className: bad ? 'bad' : ''});
  if (text && !bad) saying = setTimeout(() => { $('note').className = 'past'; }, 8000);
}

/** Makes an event handler that ignores further events while the action runs, and shows its failure. */
export const guarded = (action, failed = (e) => say(e.message, true)) => async (event) => {
  const target = event.currentTarget;
  event.preventDefault();
  if (target.ariaBusy) return;
  target.ariaBusy = 'true';
  say('');
  try {
    await action();
  } catch (e) {
    if (e.name !== 'Error') reportError(e);
    failed(e);
  }
  target.ariaBusy = null;
};

export const button = (text, action, properties) =>
  element('button', {type: 'button', className: 'quiet', onclick: guarded(action), ...properties}, text);

/** A button in a table's row; of tells a screen reader which row. */
export const rowButton = (text, of, action) =>
  button(text, action, {className: 'quiet small', ariaLabel: `${text} ${of}`});

/** Buttons that download an answer as a workbook and as CSV. */
export const sheetButtons = (name, path, query) => [
  rowButton('Excel', name, () => download(`${name}.xlsx`, path, {...query, format: 'xlsx'})),
  rowButton('CSV', name, () => download(`${name}.csv`, path, {...query, format: 'csv', locale: navigator.language})),
];

export function badge(state) {
  const e = element('span', {className: 'state'}, state[0].toUpperCase() + state.slice(1).replace('_', ' '));
  e.dataset.state = state;
  return e;
}

/** A table. A column's name begins with # if it has figures; the column without a name has buttons. */
export function table(name, columns, rows, {empty = 'Nothing yet.', total} = {}) {
  if (!rows.length) return element('p', {className: 'empty'}, empty);
  const kind = (i) => (columns[i] === '' ? 'actions' : columns[i][0] === '#' ? 'amount' : '');
  const line = (cells) => element('tr', {}, cells.map((c, i) => {
    const cell = element(i ? 'td' : 'th', i ? {className: kind(i)} : {scope: 'row'});
    if (i && columns[i]) cell.dataset.column = columns[i].replace(/^#/, '');
    return fill(cell, typeof c === 'number' ? number(c) : c);
  }));
  const head = columns.map((c, i) => element('th', {scope: 'col', className: kind(i)},
    c.replace(/^#/, '') || element('span', {className: 'unseen'}, 'Actions')));
  return element('div', {className: 'scroll', tabIndex: 0, role: 'region', ariaLabel: `${name}, table`},
    element('table', {className: columns.length > 3 ? 'list wide' : 'list'},
      element('thead', {}, element('tr', {}, head)),
      element('tbody', {}, rows.map(line)), total && element('tfoot', {}, line(total))));
}

const drawn = new WeakMap();

/** Draws a host again if its data have changed, and keeps the focus on the control of the same name. */
export function redraw(host, data, content) {
  const text = JSON.stringify(data);
  if (drawn.get(host) === text) return;
  drawn.set(host, text);
  const name = host.contains(document.activeElement) && document.activeElement.ariaLabel;
  const left = host.querySelector('.scroll')?.scrollLeft;
  fill(host, content());
  if (left) host.querySelector('.scroll')?.scrollTo({left});
  if (name) [...host.querySelectorAll('[aria-label]')].find((e) => e.ariaLabel === name)?.focus({preventScroll: true});
}

/** Big numbers, each [label, value, note]. */
export const figures = (list) => div('figures', list.map(([label, value, note]) =>
  element('dl', {className: 'figure'}, element('dt', {}, label), element('dd', {}, twoLines(value, note)))));
