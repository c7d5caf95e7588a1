// The controls of a waiting room: pause, resume, rate, passthrough.
import {me, post} from './api.js';
import {div, button, hint} from './dom.js';
import {dialog, field, grid, reasonField} from './form.js';

/** The buttons of a room. latest returns it as it is now; send delivers a change, by default to stockd. */
export function roomButtons({name, state, passthrough}, latest, changed,
  send = (change) => post(`/v1/rooms/${name}/changes`, change)) {
  const steer = async (title, change, ...content) => {
    const action = (v) => send({...change(v), reason: v.reason});
    await dialog({title, submit: title, action}, content,
      reasonField({required: true, help: 'Everybody can read it in the log of the room.'}));
    await changed();
  };
  const rate = () => {
    const room = latest();
    return steer('Set the rate', (v) => ({action: 'rate', rate: v.rate && +v.rate, max_active: +v.max_active}), grid(
      field('People per second', 'rate', {type: 'number', step: 'any', required: true, value: room.rate,
        disabled: room.why === 'automatic', help: room.why === 'automatic' && 'This room sets its rate by itself.'}),
      field('People inside at once', 'max_active', {type: 'number', required: true, value: room.max_active})));
  };
  const [label, action, text] = state === 'paused'
    ? ['Resume the line', 'resume', 'The room lets people in again, in the same order.']
    : ['Pause the line', 'pause', 'The room lets nobody in. People inside go on buying, and all keep their places.'];
  const [modeLabel, mode, ...modeTexts] = passthrough
    ? ['End passthrough', 'enforce', 'The room returns to its configured mode. Visitors who have no pass must queue.']
    : ['Start passthrough', 'passthrough',
      'Every visitor reaches the site at once, including all who wait. No limit protects the site.',
      'These visitors get no pass, so they cannot hold tickets of a stockd event that uses this room.'];
  return div('buttons', state && state !== 'ended'
    && [button('Set the rate', rate), button(label, () => steer(label, () => ({action}), hint(text)))],
  !me?.organiser && button(modeLabel, () => steer(modeLabel, () => ({action: mode}), modeTexts.map((t) => hint(t)))));
}
