// A link to share: shown, and copied if possible.
import {make} from './dom.js';

/** Copies a text; returns whether that worked. Without https there is no clipboard. */
export async function copied(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch { return false; }
}

/** A label and a field with the link. Focus selects the whole link. */
export function linkField(id, label, url) {
  const field = make('input', {id, readOnly: true, value: url, dir: 'ltr', onfocus: () => field.select()});
  return [make('label', {htmlFor: id}, label), field];
}
