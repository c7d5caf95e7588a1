// Changes of an event: opening, pausing and closing its sale, and saving new terms after a look at them.
import {ask, get, pathOf} from './api.js';
import {element, button, hint, say, table, warnings} from './dom.js';
import {dialog, reasonField} from './form.js';
import {accessWords, atVenue, duration} from './format.js';

const questions = {
  paused: ['Pause sales', 'New holds are refused. People who hold seats can still pay, and the line keeps its order.'],
  on_sale: ['Open sales', 'People can buy from now on, or from the start of sales if that is later.'],
  closed: ['Close sales', 'New holds are refused for good. People who hold seats can still pay, and waiting people '
    + 'are told that it is over.'],
};

const patch = (event, tag, body, query) => ask('PATCH', pathOf(event), {body, query, headers: {'If-Match': tag}});

/** The buttons that change the state of an event. Changes of others to its terms do not stand in their way. */
export function stateButtons(event, changed) {
  const to = (state, className = 'quiet') => {
    const [submit, text] = questions[state];
    const action = async ({reason}) => {
      const now = await get(pathOf(event));
      if (now.box_office_state === 'closed' && state !== 'closed') throw new Error('Sales have closed meanwhile.');
      await patch(event, `"${now.version}"`, {state, reason});
    };
    return button(submit, async () => {
      const lead = element('p', {}, `${event.name}. ${text}`);
      if (await dialog({title: `${submit}?`, submit, action}, lead, reasonField())) await changed();
    }, {className});
  };
  const state = event.box_office_state ?? event.state; // the box office outlasts the online sale
  return state !== 'closed'
    && [state === 'on_sale' ? to('paused') : to('on_sale', 'primary'), to('closed')];
}

export const members = {
  name: 'Name', venue: 'Venue', description: 'Description', picture: 'Picture', state: 'State', prices: 'Price',
  starts_at: 'Start', doors_at: 'Doors', ends_at: 'End', opens_at: 'Sales start', sales_until: 'Sales end',
  refunds_until: 'Refunds until', time_zone: 'Time zone', limits: 'Limit', tid: 'visitor', access: 'Who may buy',
  types: 'Ticket types', hold_ttl_s: 'Time to pay', max_hold_ttl_s: 'Longest hold', days: 'Valid on',
};

function valueOf(event, member, text) {
  if (!text) return '–';
  if (member.endsWith('_s')) return duration(Number(text));
  return member.startsWith('access/') ? accessWords[text] : member === 'picture' ? 'a picture' : atVenue(text, event);
}

const differences = (event, name, list) => table(name, ['What', 'Before', 'After'], list.map((c) => [
  [c.member.split('/').map((part) => members[part] ?? part).join(' · '), c.by && element('small', {}, `by ${c.by}`)],
  valueOf(event, c.member, c.from), valueOf(event, c.member, c.to)]));

/**
 * Shows what a change would do, and what others have changed since the event was read. Saves it if the person agrees.
 * The change has only the members that the person has edited, so the changes of others to the rest stay.
 */
export async function review({event, again}, change) {
  if (!Object.keys(change).length) throw new Error('You have not changed anything yet.');
  let tag = `"${event.version}"`;
  let theirs = [];
  const next = await patch(event, tag, change, {dry_run: true}).catch(async (problem) => {
    if (problem.status !== 412) throw problem;
    theirs = problem.changes ?? [];
    tag = `"${problem.version ?? (await get(pathOf(event))).version}"`;
    return patch(event, tag, change, {dry_run: true});
  });
  const action = ({reason}) => patch(event, tag, {...change, reason}).catch((problem) => {
    throw problem.status !== 412 ? problem
      : new Error('Somebody has just changed this event. Cancel and review again to see what they did.');
  });
  const saved = await dialog({title: 'Save these changes?', submit: 'Save', action},
    theirs.length > 0 && [warnings(['Somebody has changed this event since you opened it:']),
      differences(event, 'Their changes', theirs), element('h3', {}, 'Your changes')],
    differences(next, 'Your changes', next.changes ?? []), warnings(next.warnings),
    hint(`New buyers get the new terms. ${event.goods ? 'Holds and orders' : 'Holds, orders and tickets'} keep theirs.`),
    reasonField());
  if (!saved) return;
  await again();
  say('Saved.');
}
