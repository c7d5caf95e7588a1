// Wheelchair spaces and the seats for companions: nobody should get one by mistake.
import {$, make} from './dom.js';
import {placeText} from './place.js';
import {t} from './text.js';

const why = {wheelchair: 'buy.kept_wheelchair', companion: 'buy.kept_companion'};
let needed = false;

/** The visitor asked for a wheelchair space, so do not ask again. */
export const needsSpace = () => { needed = true; };

/** Asks once whether the visitor wants such places, if there are any among these. */
export function meant(places) {
  const kept = places.filter((place) => place?.space);
  if (needed || !kept.length) return true;
  const dialog = $('kept');
  $('kept-places').replaceChildren(...kept.map((p) => make('li', {}, t(why[p.space], {place: placeText(p)}))));
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise((done) => {
    dialog.addEventListener('close', () => {
      needed = dialog.returnValue === 'yes';
      done(needed);
    }, {once: true});
  });
}
