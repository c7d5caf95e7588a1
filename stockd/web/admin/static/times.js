// Fields for times. People type what the clock at the venue shows, wherever they are.
import {field, choice, wrong} from './form.js';
import {clockOf, timesOf} from './format.js';

export const timeField = (label, name, {at, zone, ...more} = {}) =>
  field(label, name, {type: 'datetime-local', max: '9999-12-31T23:59', value: clockOf(at, zone), ...more});

export const zoneField = (value) => choice('Time zone of the venue', 'time_zone',
  [...new Set([value, 'UTC', ...Intl.supportedValuesOf('timeZone')])].sort(), {value});

/** The time in a field for the API; undefined if the field is empty. */
export function timeIn(values, name, zone) {
  if (!values[name]) return undefined;
  const times = timesOf(values[name], zone);
  if (times.length === 1) return times[0];
  throw wrong(name, `The clocks in ${zone} ${times.length ? 'show this time twice' : 'skip this time'} that night. `
    + 'Choose a time before or after the change.');
}
