// What the organiser tells about the event on the landing page: picture, description, doors.
import {day} from './words.js';

const $ = (id) => document.getElementById(id);

export function showAbout(event) {
  $('doors').hidden = !event.doors_at;
  $('doors').textContent = event.doors_at ? `Doors open ${day(event.doors_at, event)}` : '';
  $('about').hidden = !event.description && !event.picture;
  if ($('description').textContent !== event.description) $('description').textContent = event.description ?? '';
  $('picture').hidden = !event.picture;
  if (event.picture && $('picture').getAttribute('src') !== event.picture) $('picture').src = event.picture;
}
