// The name on a ticket: requested if the event requires one, and changeable as often as the event allows.
import {call, newKey} from './api.js';
import {make} from './dom.js';
import {run, statusLine} from './page.js';
import {t} from './text.js';

const field = (name, label, more) => make('label', '', label,
  make('input', {name, required: true, maxLength: 200, dir: 'auto', ...more}));

/** A form for the name on a ticket, or nothing if it needs none. */
export function holderForm(ticket, {event, rules, changed}) {
  const first = !ticket.holder;
  if (ticket.state !== 'valid' || rules.names === 'none' || (!first && ticket.name_changes_left < 1)) return null;
  const [key, says, save] = [newKey(), statusLine(), make('button', 'button quiet', t('holder.save'))];
  const form = make('form', 'holder',
    field('name', t('holder.name'), {autocomplete: 'name', value: ticket.holder ?? ''}),
    // If tickets are limited by document, each name needs one. The server stores only its keyed hash.
    event.limits?.document && field('document', t('holder.document'), {autocomplete: 'off'}),
    !first && make('p', 'hint', t('holder.left', {n: ticket.name_changes_left})), save, says);
  form.addEventListener('submit', (e) => {
    e.preventDefault();
    const body = Object.fromEntries(new FormData(form));
    run(save, says, async () => changed((await call('PUT', `/v1/tickets/${ticket.id}/holder`, {body, key})).body));
  });
  return first ? form : make('details', 'rename', make('summary', '', t('holder.change')), form);
}
