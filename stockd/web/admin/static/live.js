// The live board: polls /admin/status and draws it.
import {get, post, keepFresh} from './api.js';
import {lineChart} from './charts.js';
import {$, guarded, say} from './dom.js';
import {count} from './format.js';
import {Parts} from './parts.js';

function draw(parts, status) {
  const s = {...status, events: status.events.filter((e) => !e.over)};
  const samples = s.history.map((h) => ({...h, t: Date.parse(h.at)}));
  $('when').textContent = `Answered by ${s.node} at ${new Date(s.now).toLocaleTimeString()} · ${s.version}`;
  parts.alarms(s.alarms);
  parts.figures(s, samples);
  parts.rooms(s.rooms);
  parts.nodes(s.nodes);
  parts.events(s.events);
  parts.calls(s.calls, s.calls_dead);
  // Where each edge keeps its own room, stockd does not know how many wait: better no chart than one of zeros.
  $('chart-people').parentElement.hidden = !s.rooms.length;
  $('chart-flush').parentElement.hidden = !s.nodes.length; // the key of an organiser sees none
  lineChart($('chart-sold'), samples, [['sold', 'Sold', 'sold', true]]);
  lineChart($('chart-held'), samples, [['held', 'Held', 'held', true], ['paying', 'Paying', 'paying', true]]);
  lineChart($('chart-people'), samples, [['waiting', 'Waiting', 'blue', true], ['inside', 'Inside', 'accent', false]]);
  lineChart($('chart-flush'), samples,
    [['flush_p50_ms', 'Half within', 'sold', false], ['flush_p99_ms', '99 % within', 'accent', false]], 1);
}

export async function livePage({put, signal}) {
  const first = await get('/admin/status');
  put($('live-page').content.cloneNode(true));
  const show = (status) => {
    if (signal.aborted) return;
    $('live').dataset.mode = status ? 'on' : 'lost';
    $('live-text').textContent = status ? 'Up to date' : 'No answer, trying again';
    if (status) draw(parts, status);
  };
  const poll = async () => {
    const late = setTimeout(show, 8000);
    const status = await get('/admin/status').catch(() => null);
    clearTimeout(late);
    show(status);
  };
  const retry = async (which) => {
    say(`Trying ${count((await post('/admin/outbox/retry', which)).due, 'call')} again now.`);
    await poll();
  };
  const parts = new Parts(poll, (call) => retry({id: call.id}));
  $('calls-all').onclick = guarded(() => retry({all: true}));
  show(first);
  keepFresh(signal, poll, 1500);
}
