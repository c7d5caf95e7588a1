// The choice of a waiting room for a new event.
import {get, me} from './api.js';
import {div, element, fill, warnings} from './dom.js';
import {choice, field} from './form.js';

/** The option for a room that the operator names. It cannot be a room's name. */
const another = '*';

/** Returns the fields that choose among the rooms that the key may use. The operator may also name a new room. */
export async function roomFields() {
  /** @type {{rooms: {name: string, served: boolean}[]}} */
  const {rooms} = await get('/v1/rooms', undefined);
  const operator = !(/** @type {{organiser?: string} | null} */ (me)?.organiser);
  const options = [['', 'None'], ...rooms.map(({name, served}) => [name, served ? name : `${name} (not running)`])];
  if (operator) options.push([another, 'A new room…']);
  const details = element('div', {className: 'stack', role: 'status'});
  /** @param {{target: HTMLSelectElement}} change */
  const onchange = ({target: {value}}) => fill(details,
    value === another
      && field('Name of the new room', 'new_room', /** @type {object} */ ({maxLength: 32, required: true})),
    value && !rooms.find(({name}) => name === value)?.served
      && warnings(['This waiting room does not exist yet. Nobody can buy online until the operator starts it.']));
  const help = rooms.length || operator ? 'Queues fans when many come at once. You cannot change it later.'
    : 'Your operator has not opened a room to you';
  return div('stack', choice('Waiting room', 'room', options, /** @type {object} */ ({help, onchange})), details);
}

/**
 * Returns the name of the chosen room, or '' for none.
 * @param {Record<string, string>} values The values of the form.
 */
export const chosenRoom = (values) => (values.room === another ? values.new_room : values.room);
