// <ticketrush-map event="…">: the seat map for pages of other sites. docs/own-shop/browser.md describes its interface.
/** @import {House, Item} from './types.js' */
import {Availability} from '../availability.js';
import {make} from '../dom.js';
import {House as StorefrontHouse} from '../house.js';
import {language, t} from '../text.js';
import {saleOf} from '../words.js';
import {base, get} from './api.js';
import {styles} from './bundled.js';
import {Picker} from './picker.js';
import {Selection} from './selection.js';

const holdMax = 64; // the API's limit of tickets in one hold
const defaultMax = 6; // without a max attribute or a purchase limit

// A content security policy can block a <style> element, but not a constructed style sheet.
const sheet = new CSSStyleSheet();
sheet.replaceSync(styles);

/**
 * Returns the reason why an event is not on sale, or '' if it is.
 * @param {{state: string}} event
 */
function describeSale(event) {
  if (saleOf(event).open) return '';
  return t(event.state === 'paused' ? 'sale.paused' : 'problem.not-on-sale');
}

class MapElement extends HTMLElement {
  static observedAttributes = ['event', 'max', 'disabled'];

  #selection = new Selection();
  #reported = '[]'; // the items of the last change event, as JSON
  #eventMax = defaultMax;
  /** @type {AbortController | undefined} Set while the element is connected. */
  #session;
  /** @type {Picker | undefined} Set once the event is loaded. */
  #picker;
  #body = make('div', '');
  #saleNotice = make('p', {className: 'notice', role: 'status'});
  #connectionNotice = make('p', {className: 'notice', role: 'status'});

  constructor() {
    super();
    const root = this.attachShadow({mode: 'open'});
    root.adoptedStyleSheets = [sheet];
    const dir = language === 'ar' ? 'rtl' : 'ltr';
    root.append(make('div', {className: 'frame', role: 'group', ariaLabel: t('buy.map'), lang: language, dir},
      this.#saleNotice, this.#body, this.#connectionNotice));
    // A property that the page set before this module loaded hides the accessor of the same name.
    for (const name of MapElement.observedAttributes.filter((one) => Object.hasOwn(this, one))) {
      const value = Reflect.get(this, name);
      Reflect.deleteProperty(this, name);
      Reflect.set(this, name, value);
    }
  }

  /** @returns {Item[]} a copy of the selection, in the format of `items` in a request for a hold */
  get items() { return structuredClone(this.#selection.items); }

  /** The slug or ID of the event. */
  get event() { return this.getAttribute('event') ?? ''; }

  set event(value) { this.setAttribute('event', value); }

  /** The maximum number of tickets. */
  get max() {
    const max = Number(this.getAttribute('max'));
    return Math.min(Number.isInteger(max) && max > 0 ? max : this.#eventMax, holdMax);
  }

  set max(value) { this.setAttribute('max', String(value)); }

  /** Whether the selection is frozen. It then keeps tickets that become unavailable, as those of an own hold do. */
  get disabled() { return this.hasAttribute('disabled'); }

  set disabled(value) { this.toggleAttribute('disabled', Boolean(value)); }

  /** Empties the selection. */
  clear() {
    this.#selection.items = [];
    this.#picker?.update();
    this.#report();
  }

  connectedCallback() { this.#start(); }

  disconnectedCallback() { this.#stop(); }

  /**
   * @param {string} name
   * @param {string | null} before
   * @param {string | null} value
   */
  attributeChangedCallback(name, before, value) {
    if (before === value) return;
    if (name !== 'event') {
      this.#picker?.update();
      return;
    }
    if (this.#session) this.#start();
    this.clear();
  }

  #stop() {
    this.#session?.abort();
    this.#session = this.#picker = undefined;
    for (const node of [this.#saleNotice, this.#body, this.#connectionNotice]) node.replaceChildren();
  }

  #start() {
    this.#stop();
    const session = new AbortController();
    this.#session = session;
    if (!this.event) return;
    this.#body.append(make('div', 'map', make('p', 'loading', t('buy.loading'))));
    this.#load(session.signal).catch((error) => {
      if (session.signal.aborted) return;
      session.abort();
      const retry = make('button', {type: 'button', className: 'tool', onclick: () => this.#start()}, t('buy.retry'));
      this.#body.replaceChildren(make('div', 'failure', make('p', {role: 'alert'}, t('buy.no_map')), retry));
      console.error('<ticketrush-map>:', error);
      this.dispatchEvent(new ErrorEvent('error', {error, message: error.message}));
    });
  }

  /** @param {AbortSignal} signal */
  async #load(signal) {
    const name = encodeURIComponent(this.event);
    const url = `${base}/v1/events/${name}`;
    const [{body: map}, {body: event}] = await Promise.all([get(`${url}/map`, {signal}), get(url, {signal})]);
    const showSale = (/** @type {string} */ state) => {
      this.#saleNotice.textContent = describeSale({...event, state});
    };
    const showConnection = (/** @type {string} */ mode) => {
      const text = mode === 'stale' ? t('buy.reconnecting') : '';
      if (!signal.aborted && this.#connectionNotice.textContent !== text) this.#connectionNotice.textContent = text;
    };
    const availability = new Availability(name, (/** @type {Set<number>} */ segments) => {
      this.#picker?.update(this.#picker.house.count(segments));
    }, showConnection, showSale, {base, signal});
    await availability.start();
    signal.throwIfAborted();
    const house = /** @type {House} */ (/** @type {unknown} */ (new StorefrontHouse(map, availability)));
    house.reprice(event.prices ?? []); // caches keep the map longer than the event
    showSale(availability.state || event.state);
    this.#eventMax = event.limits?.tid || event.limits?.account || defaultMax;
    this.#picker = new Picker(this.#body, house, {
      selection: this.#selection, max: () => this.max, disabled: () => this.disabled, report: () => this.#report(),
      signal,
    });
    this.#picker.update();
  }

  /** Dispatches a change event if the selection differs from that of the last one. */
  #report() {
    const items = JSON.stringify(this.#selection.items);
    if (items === this.#reported) return;
    this.#reported = items;
    this.dispatchEvent(new CustomEvent('change', {bubbles: true, detail: {items: this.items}}));
  }
}

if (!customElements.get('ticketrush-map')) customElements.define('ticketrush-map', MapElement);
