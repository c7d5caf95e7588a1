// Common parts of the pages for orders and tickets: the heading, the buttons, and a line for results.
import {adoptEvent} from './adopt.js';
import {get, Problem} from './api.js';
import {$, make} from './dom.js';
import {showName} from './name.js';
import {allEvents, eventPath} from './paths.js';
import {t} from './text.js';
import {explain} from './words.js';

/** Changes a text only if it differs, so that screen readers do not repeat it. Marks it as an error if `bad`. */
export function write(e, text, bad = false) {
  if (e.textContent !== text) e.textContent = text;
  for (const name of ['notice', 'bad']) e.classList.toggle(name, bad);
}

/** The heading and the text below it. `busy` shows that the page waits for something. */
export function say(heading, lead, {busy = false, bad = false} = {}) {
  write($('heading'), heading);
  write($('lead'), lead, bad);
  $('busy').hidden = !busy;
}

/** Says why the visitor cannot go on. */
export const fail = (heading, lead) => say(heading, lead, {bad: true});

/** A line below the buttons with the result of the last action. */
export function note(...parts) {
  write($('note'), '');
  $('note').append(...parts);
  if (parts.length) $('note').scrollIntoView({block: 'nearest'});
}

/** Runs the action of a button, one at a time, and shows its error in `says`. The button keeps the focus. */
export async function run(pressed, says, action) {
  if (pressed.hasAttribute('aria-busy')) return;
  pressed.setAttribute('aria-busy', 'true');
  if (says.matches('.bad')) write(says, '');
  try {
    await action();
  } catch (problem) {
    write(says, explain(problem), true);
    says.scrollIntoView({block: 'nearest'});
  }
  pressed.removeAttribute('aria-busy');
}

/** A button for an action, or a link for an address. `look` is "primary", "quiet" or "minor". */
export function button(label, action, look, says = $('note')) {
  const className = `button ${look}`;
  if (typeof action === 'string') return make('a', {className, href: action}, label);
  return make('button', {className, type: 'button', onclick: (e) => run(e.currentTarget, says, action)}, label);
}

/** An empty line for the result of an action. */
export function statusLine() {
  const line = make('p', 'hint');
  line.setAttribute('role', 'status');
  return line;
}

let present = '';

/**
 * The actions as [label, address or action]; empty ones are left out. The first is the screen's main button, unless a
 * form has it. Unchanged buttons stay in place, because somebody may be about to press one.
 */
export function buttons(list, minor = []) {
  const first = document.querySelector('form:not([hidden]) .primary') ? 'quiet' : 'primary';
  const text = JSON.stringify([first, list, minor]);
  if (text === present) return;
  present = text;
  $('buttons').replaceChildren(...list.filter(Boolean).map((one, i) => button(...one, i ? 'quiet' : first)));
  $('minor').replaceChildren(...minor.map((one) => button(...one, 'minor')));
}

const linkToEvent = () => [t(allEvents && !document.body.dataset.event ? 'events.all' : 'site.to_event'), eventPath()];

/** The link to the page's event. `eventOf` updates it. */
export const toEvent = linkToEvent();

let wakeUp = null;
let missed = false;

/** Waits for a time (Infinity: for ever), an action on this page, or the return of the visitor or the network. */
export async function nap(ms) {
  if (!missed) {
    await new Promise((done) => {
      wakeUp = done;
      if (ms < Infinity) setTimeout(done, ms);
    });
  }
  wakeUp = null;
  missed = false;
}

/** Ends the current wait, or the next one, because the page may be out of date. */
export function wake() {
  missed = true;
  wakeUp?.();
}

const calm = 5000; // milliseconds between retries when the service does not answer

/** Retries until the service answers. For content that is on the page already: it stays there meanwhile. */
export async function readAgain(read) {
  for (;;) {
    try {
      return await read();
    } catch (problem) {
      if (!(problem instanceof Problem) || (problem.status && problem.status < 500)) throw problem;
      await nap(calm);
    }
  }
}

document.addEventListener('visibilitychange', () => { if (!document.hidden) wake(); });
addEventListener('online', wake);

// Another language shows the same order or ticket.
document.querySelector('.languages summary').addEventListener('click', () => {
  const query = new URLSearchParams(location.search);
  for (const link of document.querySelectorAll('.languages a')) {
    query.set('lang', link.hreflang);
    link.search = query;
  }
});

let named = false; // the page shows the name of a ticket's event, which the shop's own event must not replace

/**
 * Loads an event, by default the shop's own, and shows its name. After an error it returns {}. If that was a ticket's
 * event, the page reports the error and drops the name of the shop's event.
 */
export async function eventOf(id) {
  if (!id && !document.body.dataset.event) return {};
  try {
    const {body} = await get(`/v1/events/${id ?? document.body.dataset.event}`);
    if (id || !named) showName(body.name);
    if (id) adoptEvent(body);
    Object.assign(toEvent, linkToEvent());
    return body;
  } catch (problem) {
    if (id) {
      showName(t('find.title'));
      write($('note'), explain(problem), true);
    }
    return {};
  } finally {
    named ||= Boolean(id);
  }
}
