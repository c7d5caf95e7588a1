// The text on a ticket.
import {daysText} from './days.js';
import {make} from './dom.js';
import {dotted, placeOf, spaces} from './place.js';
import {typeName, whenAndWhere} from './words.js';

/** The lines about a ticket's seat and event. */
export function ticketText(ticket, event) {
  const {place, where} = placeOf(ticket);
  const days = daysText(event, ticket.type);
  return make('div', 'text', make('p', 'seat', place), make('span', 'kind', dotted(where, typeName(ticket.type))),
    ticket.space && make('strong', 'space', spaces[ticket.space]),
    ticket.holder && make('span', 'holder-name', make('bdi', '', ticket.holder)),
    make('span', 'event', make('bdi', '', event.name)),
    make('span', 'when', days ? dotted(days, event.venue) : whenAndWhere(event)));
}
