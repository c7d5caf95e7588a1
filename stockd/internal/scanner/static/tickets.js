// The phone's copy of an event's tickets and of who is inside.
import {RequestError, request} from './api.js';
import {bareID} from './code.js';
import {readAll, transact} from './database.js';

/** @import {Page, Rules, SeatRow, SeatState, Session, TicketRow} from './types.js' */

/** The number of stored pages above which they are merged into one. */
const maxStoredPages = 500;

/**
 * Identifies the state that a link reads and changes. Rehearsals have their own.
 * @param {string} event
 * @param {boolean} [rehearsal]
 */
export const scopeOf = (event, rehearsal) => bareID(event) + (rehearsal ? ':rehearsal' : '');

/** Deletes the stored list. */
export const deleteTicketList = () => transact('pages', (store) => store.clear()).catch(console.warn);

export class TicketList {
  /** @type {Rules | null} null until the first download is complete */
  rules = null;
  /** @type {Map<string, TicketRow>} */
  tickets = new Map();
  /** Whether the stored copy is current, so that a reload without a network would find it. */
  stored = false;
  /** @type {Map<number, SeatRow>} */
  #seats = new Map();
  /** @type {Page[]} the pages of an incomplete download, during which the previous list stays in use */
  #incoming = [];
  #cursor = '';
  #storedPages = 0;
  #scope;

  /** @param {Session} session */
  constructor(session) {
    this.#scope = scopeOf(session.event.id, session.rehearsal);
  }

  /** Loads the stored list, unless it is another event's. */
  async restore() {
    const pages = await readAll('pages');
    if (!pages.length || pages[0].scope !== this.#scope) return;
    for (const page of pages) this.#apply(page);
    this.#cursor = pages[pages.length - 1].next;
    this.#storedPages = pages.length;
    this.stored = true;
  }

  /** Downloads the next page, and reports whether the list is now current. */
  async pull() {
    /** @type {Page} */
    const page = await request('GET', `tickets${this.#cursor && `?since=${encodeURIComponent(this.#cursor)}`}`,
      {downloadMs: 120_000});
    if (scopeOf(page.rules.event, page.rehearsal) !== this.#scope) throw new RequestError(409, {type: 'door-mismatch'});
    this.#cursor = page.next;
    if (page.reset) this.#incoming = [];
    this.#incoming.push(page);
    if (page.more) return false;
    const rules = JSON.stringify(this.rules);
    const changed = this.#incoming.splice(0)
      .filter((p) => p.reset || p.tickets.length || p.seats.length || JSON.stringify(p.rules) !== rules);
    for (const p of changed) this.#apply(p);
    if (changed.length || !this.stored) await this.#store(changed);
    return true;
  }

  /**
   * @param {number} seat
   * @returns {SeatState}
   */
  seatState(seat) {
    const [, inside, at, gate] = this.#seats.get(seat) ?? [seat, 0, 0, ''];
    return {inside: Boolean(inside), at, gate};
  }

  /** @param {Page} page */
  #apply(page) {
    if (page.reset) {
      this.tickets.clear();
      this.#seats.clear();
    }
    this.rules = page.rules;
    for (const row of page.tickets) this.tickets.set(row[0], row);
    for (const row of page.seats) this.#seats.set(row[0], row);
  }

  /**
   * Appends pages to the stored list, or replaces it. One record per page is much faster than one per ticket.
   * @param {Page[]} pages
   */
  async #store(pages) {
    const replace = !this.stored || pages[0].reset || this.#storedPages + pages.length > maxStoredPages;
    const records = !replace ? pages : [{
      next: this.#cursor, rules: this.rules, tickets: [...this.tickets.values()], seats: [...this.#seats.values()],
    }];
    this.#storedPages = records.length + (replace ? 0 : this.#storedPages);
    this.stored = await transact('pages', (store) => {
      if (replace) store.clear();
      for (const record of records) store.add({...record, scope: this.#scope});
    }).then(() => true, () => false);
  }
}
