// Alternative seats for an order whose payment came after its seats were gone. The page shows both, and the buyer
// accepts or declines.
import {newKey, post, Problem} from './api.js';
import {$, make} from './dom.js';
import {buttons, note, say, wake} from './page.js';
import {dotted, placeOf, spaces} from './place.js';
import {t} from './text.js';
import {typeName} from './words.js';

const paidStates = ['paid', 'issued'];
const booking = [t('offer.booking'), t('offer.booking_lead'), {busy: true}];
const goingBack = [t('order.refunding'), t('order.refund_lead')];

/** An item of an order as a table cell. */
function cell(item) {
  const {place, where} = placeOf(item);
  const kind = dotted(spaces[item.space], where, item.category, typeName(item.type));
  return make('td', '', make('span', 'place', place), make('span', 'kind', kind));
}

/** Bought and offered seats side by side, a row for each line of the order. */
function table(lines, items) {
  const head = make('tr', '', ...['offer.had', 'offer.can_have'].map((key) => make('th', {scope: 'col'}, t(key))));
  const rows = items.map((item, i) => make('tr', '', cell(lines[i] ?? {}), cell(item)));
  return make('table', 'offer', make('thead', '', head), make('tbody', '', ...rows));
}

/** Whether the order is paid but still looks for seats. A payment in time gets its seats in the same step. */
const paidLate = (order) => order.state === 'paying'
  && order.payments?.some((p) => p.attempt === order.attempt && ['authorized', 'captured'].includes(p.state));

export class SeatOffer {
  #until = ''; // end of the shown offer, as the API writes it
  #ends = 0; // the same by this device's clock
  #said = null; // the answer given here: true for yes

  /** Shows the offer, or that the search for seats goes on. Returns false for all other orders. */
  show(order) {
    $('offer').hidden = !order.offer;
    if (order.offer) return this.#offered(order);
    if (paidLate(order)) {
      if (this.#until) say(...booking);
      else say(t('offer.late'), t('offer.late_lead'), {busy: true});
      buttons([]);
      return true;
    }
    if (this.#until) this.#over(order.state);
    return false;
  }

  #offered({id, lines, offer}) {
    if (offer.until !== this.#until) {
      this.#until = offer.until;
      this.#ends = Date.now() + 1000 * offer.until_in_s;
      $('offer').replaceChildren(table(lines, offer.items));
    }
    if (offer.until_in_s <= 0) {
      $('offer').hidden = true;
      say(t('order.expired'), t('offer.over'));
      buttons([]);
      return true;
    }
    const n = offer.items.length;
    say(t('offer.title', {n}), t('offer.lead'));
    buttons([[t('offer.take', {n}), () => this.#answer(id, true)], [t('offer.refund'), () => this.#answer(id, false)]]);
    return true;
  }

  async #answer(id, accept) {
    try {
      await post(`/v1/orders/${id}/offer`, {accept}, {key: newKey()});
      this.#said = accept;
      say(...accept ? booking : goingBack);
    } catch (problem) {
      if (!(problem instanceof Problem) || problem.status !== 409) throw problem; // 409: the offer has ended
    }
    note();
    $('heading').tabIndex = -1; // the focused button is about to disappear
    $('heading').focus();
    wake();
  }

  /** The offer has ended: says how, once. The order's own text says where the money is. */
  #over(state) {
    const late = this.#ends <= Date.now();
    const taken = paidStates.includes(state);
    this.#until = '';
    if (taken) note(t(this.#said ? 'offer.taken' : 'offer.taken_elsewhere'));
    else if (this.#said !== null) note(t(this.#said ? 'offer.failed' : 'offer.declined'));
    else note(t(late ? 'offer.over' : 'offer.declined_elsewhere'));
  }
}
