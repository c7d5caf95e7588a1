// The dialog that finds tickets by name or short code, and checks them in or out.
import {asRequestError} from './api.js';
import {isTicketCode} from './code.js';
import {$, dialog, element, input} from './dom.js';
import {joinFacts, t, typeName} from './i18n.js';

/** @import {Gate} from './gate.js' */
/** @import {Direction, Input, Match} from './types.js' */

export class Lookup {
  #searches = 0;
  #gate;
  #scan;

  /**
   * @param {Gate} gate
   * @param {(input: Input, direction?: Direction) => void} scan
   */
  constructor(gate, scan) {
    this.#gate = gate;
    this.#scan = scan;
    $('lookup-open').onclick = () => this.open('');
    $('lookup-form').onsubmit = (event) => {
      event.preventDefault();
      this.#search(input('query').value.trim());
    };
  }

  /** @param {string} query */
  open(query) {
    this.#searches += 1;
    input('query').value = query;
    this.#show('', []);
    dialog('lookup').showModal();
    if (query) this.#search(query);
  }

  /** @param {string} query */
  async #search(query) {
    if (isTicketCode(query)) return this.#scan({code: query}); // a hardware scanner has typed into the field
    const search = ++this.#searches;
    this.#show(t('lookup.searching'), []);
    try {
      const {tickets, more} = await this.#gate.lookUp(query);
      const status = more ? 'lookup.more' : tickets.length ? 'lookup.found' : 'lookup.none';
      if (search === this.#searches) this.#show(t(status, {n: tickets.length}), tickets);
    } catch (caught) {
      const error = asRequestError(caught);
      if (error.endsSession) return this.#gate.end(error);
      const status = !error.status ? 'lookup.offline' : error.type === 'invalid' ? 'lookup.invalid' : 'lookup.busy';
      if (search === this.#searches) this.#show(t(status), []);
    }
  }

  /**
   * @param {string} status
   * @param {Match[]} matches
   */
  #show(status, matches) {
    $('lookup-status').textContent = status;
    $('lookup-results').replaceChildren(...matches.map((match) => this.#row(match)));
  }

  /** @param {Match} match */
  #row({ticket, short, label, type, name, inside, transferred, void: voidReason}) {
    const action = t(inside ? 'checkOut' : 'checkIn');
    const button = element('button', {type: 'button', className: inside ? '' : 'primary',
      onclick: () => this.#scan({ticket}, inside ? 'out' : 'in')}, action);
    button.setAttribute('aria-label', [action, name, label].filter(Boolean).join(', '));
    return element('li', {},
      element('div', {}, element('b', {}, joinFacts(name || short)), element('span', {}, joinFacts(label)),
        element('small', {}, joinFacts(typeName(type), name && short, inside && t('result.again'))),
        transferred && element('small', {}, t('lookup.transferred'))),
      voidReason && element('b', {}, t('result.revoked')), (!voidReason || inside) && button);
  }
}
