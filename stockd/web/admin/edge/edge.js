// The live page of one edge: polls the admin API, and reports when the figures are out of date.
import {keepFresh} from '../static/api.js';
import {element, fill, redraw} from '../static/dom.js';
import {RoomView} from './room.js';

const pollEveryMs = 2000;
const pollTimeoutMs = 5000;
const changeTimeoutMs = 20_000;

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const span = /** @type {HTMLSelectElement} */ (byId('span'));

/** @type {Map<string, RoomView>} */
const views = new Map();
/** @type {Date | undefined} */
let updatedAt;
let pollsStarted = 0;
let pollShown = 0;

/**
 * Calls the admin API, and throws an Error with a message for the operator if the call fails.
 * @param {string} path
 * @param {number} timeoutMs
 * @param {object} [body] makes the call a POST
 */
async function call(path, timeoutMs, body) {
  let response, result;
  try {
    response = await fetch(`/waiting_room/${path}`, {
      method: body ? 'POST' : 'GET', body: JSON.stringify(body), signal: AbortSignal.timeout(timeoutMs),
      headers: {Authorization: `Bearer ${location.hash.slice(1)}`},
    });
    result = await response.json();
  } catch {
    throw new Error(`There is no response${body ? ', so the change may or may not have been applied' : ''}. `
      + 'Check the waiting-room-live command, your tunnel and the edge.');
  }
  if (!response.ok) throw new Error(result.error);
  return result;
}

/** @param {import('./room.js').Room[]} rooms */
function showRooms(rooms) {
  for (const [name, view] of views) {
    if (rooms.some((room) => room.room === name)) continue;
    view.root.remove();
    views.delete(name);
  }
  rooms.forEach((room, i) => {
    let view = views.get(room.room);
    if (!view) {
      view = new RoomView(({action, ...body}) => call(`rooms/${room.room}/${action}`, changeTimeoutMs, body), poll);
      views.set(room.room, view);
      byId('rooms').insertBefore(view.root, byId('rooms').children[i] ?? null);
    }
    view.show(room);
  });
  byId('no-rooms').hidden = rooms.length > 0;
  byId('who').textContent = rooms.length ? `Edge ${rooms[0].edge}` : '';
}

/** @param {string} problem why the last poll failed; empty if it succeeded */
function showFreshness(problem) {
  const time = updatedAt?.toLocaleTimeString();
  byId('live').dataset.mode = problem ? 'lost' : 'on';
  byId('live-text').textContent = problem ? 'Out of date, retrying' : `Updated at ${time}`;
  byId('rooms').classList.toggle('stale', Boolean(problem));
  document.title = `${problem ? 'Out of date · ' : ''}Waiting rooms · ticketrush`;
  redraw(byId('stale'), problem, () => problem && fill(element('p', {className: 'alarm critical'}),
    element('strong', {}, time ? `These figures are out of date: they are from ${time}.` : 'There are no figures.'),
    element('span', {}, problem)));
}

async function poll() {
  const number = pollsStarted += 1;
  const result = await call(`live?span=${span.value}`, pollTimeoutMs).catch((error) => error);
  if (number < pollShown) return; // a later poll has finished first
  pollShown = number;
  if (result instanceof Error) {
    showFreshness(result.message);
    return;
  }
  updatedAt = new Date();
  showRooms(result.rooms);
  showFreshness('');
}

span.value = new URLSearchParams(location.search).get('span') ?? '';
span.selectedIndex = Math.max(0, span.selectedIndex);
span.onchange = () => {
  history.replaceState(null, '', `?span=${span.value}${location.hash}`);
  poll();
};
document.addEventListener('visibilitychange', () => document.hidden || poll()); // keepFresh skips a hidden tab
poll();
keepFresh(new AbortController().signal, poll, pollEveryMs);
