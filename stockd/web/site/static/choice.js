// The visitor's choice: seats picked on the map together with general admission tickets, or the best available seats.
import {AreaList} from './areas.js';
import {showBar} from './bar.js';
import {Best} from './best.js';
import {$, make} from './dom.js';
import {swatch} from './draw.js';
import {summary} from './groups.js';
import {notice} from './notice.js';
import {dotted, placeLines, placeText} from './place.js';
import {priceNodes} from './price.js';
import {t} from './text.js';
import {explain, saleOf, typeName} from './words.js';

function onSubmit(form, action) {
  $(form).addEventListener('submit', (e) => { e.preventDefault(); action(); });
}

export class Choice {
  #picked = new Map(); // label → {seat, type}

  constructor(shop) {
    const {house} = shop;
    Object.assign(this, {shop, house, best: new Best(shop, () => this.#edited())});
    this.list = new AreaList($('areas'), {
      house, event: () => shop.sale, mayAdd: () => shop.mayAdd(this.size), changed: () => this.#quantityChanged(),
    });
    const seated = this.best.seated.length > 0;
    $('best').hidden = !seated;
    $('standing').hidden = !this.list.areas.length;
    $('standing-title').classList.toggle('unseen', !seated);
    $('areas').classList.toggle('titled', seated);
    $('choose').addEventListener('change', () => this.#edited());
    onSubmit('best', () => this.best.find());
    onSubmit('picked', () => this.#hold());
    this.draw();
  }

  get #items() { return [...this.#picked.values()]; }

  /** The number of picked seats and general admission tickets. */
  get size() { return this.#picked.size + this.list.count(); }

  /** Shows the prices of the house again in all forms. */
  pricesChanged() {
    this.best.party.showPrices();
    this.#drawPicked();
  }

  /** Stops waiting for returned tickets, because the retries would request the previous choice. */
  #edited() {
    this.shop.again.stop();
    this.draw();
  }

  #quantityChanged() {
    this.shop.clearNotice();
    this.#edited();
    this.shop.redraw();
  }

  has = (label) => this.#picked.has(label);

  labels = () => [...this.#picked.keys()];

  /** In how many sections or segments the seats are. */
  spread = (part = 'section') => new Set(this.#items.map(({seat}) => seat[part])).size;

  /** Whether a refused hold may have taken some of the picked seats for a moment. */
  get spansSegments() { return this.#picked.size > 0 && this.spread('segment') + this.list.selected.length > 1; }

  toggle(seat) {
    const {shop} = this;
    if (saleOf(shop.sale ?? {}).over) return;
    if (shop.held.active) return notice(t('buy.release_first'));
    if (this.has(seat.id)) this.#picked.delete(seat.id);
    else if (!shop.mayAdd(this.size)) return;
    else this.#picked.set(seat.id, {seat, type: this.house.typesOf(seat.category)[0]});
    notice('');
    shop.again.stop();
    this.#drawPicked();
  }

  /**
   * Removes seats that somebody else has: those with these labels, and all that the map shows as taken. Returns the
   * removed labels.
   */
  drop(labels) {
    const gone = this.labels().filter((label) => labels.includes(label) || this.#isLost(this.#picked.get(label)));
    gone.forEach((label) => this.#picked.delete(label));
    this.#drawPicked();
    return gone;
  }

  #isLost = ({seat}) => !this.house.isFree(seat) && !this.shop.held.has(seat.id);

  clear() { this.drop(this.labels()); }

  /** Tells the visitor at once when somebody else takes a chosen seat. */
  availabilityChanged() {
    if (this.shop.taking) return;
    if (this.shop.again.active || !this.#items.some(this.#isLost)) return this.draw();
    const gone = this.drop([]).map((label) => placeText(this.house.seats.get(label)));
    notice(explain({kind: 'seat-taken', body: {gone}}));
  }

  /** Scrolls to general admission if only it has the wanted prices. */
  filterChanged() {
    this.#edited();
    this.shop.redraw();
    if (!this.best.filtered.length) $('standing').scrollIntoView({block: 'nearest'});
  }

  /** Adds a general admission area that was chosen on the map. */
  openArea(area) {
    if (this.shop.held.active) notice(t('buy.release_first'));
    else this.list.select(area);
  }

  /** Shows the forms and the bar for the choice. */
  draw() {
    if (this.shop.held.active) return;
    const {best, house, list} = this;
    const items = this.#items;
    const units = list.count();
    // The API cannot combine the best seats with other tickets.
    const canFind = !units && best.filtered.length > 0;
    $('best').inert = !canFind;
    $('find').hidden = !canFind || (best.mustWait && this.size > 0);
    $('standing-note').hidden = !units || items.length > 0 || !best.seated.length;
    $('picked').hidden = !items.length;
    best.draw();
    list.update();
    // With nothing to hold, the list's own buttons lead to the waitlist.
    $('bar').hidden = !canFind && !this.size && !list.areas.some((area) => area.zones[0].free);
    this.#label($('find'), t('buy.best'), best.mustWait);
    const hold = units || !items.length ? t('buy.hold_tickets') : t('buy.hold_seats', {n: items.length});
    this.#label($('picked-hold'), hold, list.exceedsSupply);
    if (canFind && !this.size) return showBar('best', t('buy.tickets', {n: best.party.size}), best.total || '–');
    const places = list.selected.map(({area, quantity}) => ({area: area.id, section_name: area.title, quantity}));
    const costs = [...items.map(this.#cost), ...list.selected.map((row) => row.cost)];
    showBar(items.length ? 'picked' : 'standing', summary([...items.map((item) => item.seat), ...places]),
      house.money(costs.reduce((sum, cost) => sum + cost, 0)));
  }

  #label(button, text, mustWait) {
    const label = mustWait ? t('sale.wait') : text;
    if (button.textContent !== label) button.textContent = label;
    button.classList.toggle('wait', mustWait);
  }

  #hold() {
    const items = [
      ...this.#items.map(({seat, type}) => ({seat: seat.id, type: type.name})),
      ...this.list.selected.map(({area, quantity, type}) => ({area: area.id, quantity, type: type.name})),
    ];
    if (items.length) this.shop.hold({items, on_conflict: 'fail'}, this.list.exceedsSupply);
    else notice(t('buy.need_ticket'));
  }

  #cost = ({seat, type}) => this.house.price(seat.category, type);

  #drawPicked() {
    $('picked-items').replaceChildren(...this.#items.map((item) => this.#line(item)));
    $('picked-note').hidden = this.spread() < 2;
    this.draw();
    this.shop.redraw();
  }

  #line(item) {
    const {house} = this;
    const {seat} = item;
    const types = house.typesOf(seat.category);
    const price = () => priceNodes(house.money(this.#cost(item)), house.listPriceText(seat.category, item.type));
    const cost = make('span', 'cost', ...price());
    const select = make('select', {ariaLabel: dotted(t('buy.type'), placeText(seat)), hidden: types.length < 2},
      ...types.map((type) => new Option(typeName(type.name), type.index, false, type === item.type)));
    select.addEventListener('change', () => {
      item.type = types[select.selectedIndex];
      cost.replaceChildren(...price());
    });
    const remove = make('button', {type: 'button', ariaLabel: t('buy.remove', {place: placeText(seat)})}, '×');
    remove.addEventListener('click', () => {
      this.toggle(seat);
      $('panel').focus({preventScroll: true});
    });
    const what = make('span', 'what', ...placeLines(seat, seat.restricted && t('buy.restricted')));
    return make('li', {}, swatch(house.categories[seat.category]), what,
      make('span', 'fare', select, cost), remove);
  }
}
