// Waits for returned tickets: sends the same hold again, as often as the API allows, until it succeeds or the visitor
// stops. Tickets go by the order of the waiting room, so faster requests gain nothing.
import {del} from './api.js';
import {$} from './dom.js';
import {take} from './hold.js';
import {waitingText} from './words.js';

/** Problems that mean "not yet". All others need the visitor. */
const notYet = ['all-held', 'sold-out', 'not-together', 'overloaded', 'segment-moving', 'ledger-unavailable', 'ledger-halted', 'limit-busy', 'rate-limited', 'offline'];

const nextAsk = 5; // seconds, when the API does not say

export class Again {
  #wish = null;
  #timer = 0;

  /** Calls `shop.took` with a hold, and `shop.refuse` with a problem that ends the attempts. */
  constructor(shop) {
    this.shop = shop;
    $('again-stop').addEventListener('click', () => {
      this.stop();
      $('panel').focus({preventScroll: true});
    });
  }

  get active() { return Boolean(this.#wish); }

  /** Starts after the API has refused this wish. */
  start(wish, refusal) {
    this.stop();
    this.#wish = wish;
    $('again').hidden = false;
    this.#later(refusal);
    $('again-stop').focus();
  }

  stop() {
    clearTimeout(this.#timer);
    this.#wish = null;
    $('again').hidden = true;
    $('again-text').textContent = '';
  }

  /** Shows the position and waits. Changes the text only if it differs, because screen readers read each change. */
  #later({position, next_ask_s: seconds = nextAsk}) {
    const text = waitingText(position);
    if (position && $('again-text').textContent !== text) $('again-text').textContent = text;
    this.#timer = setTimeout(() => this.#ask(), seconds * 1000 * (1 + Math.random() / 5)); // spread the requests of many visitors
  }

  async #ask() {
    const wish = this.#wish;
    try {
      const hold = await take(this.shop.event, wish);
      if (this.#wish !== wish) return await del(`/v1/holds/${hold.id}`).catch(() => {}); // stopped meanwhile
      this.stop();
      await this.shop.took(hold, wish);
    } catch (e) {
      if (this.#wish !== wish) return;
      if (e.body?.next_ask_s || notYet.includes(e.kind)) return this.#later(e.body ?? {});
      this.stop();
      await this.shop.refuse(e, wish);
    }
  }
}
