// The visitor's selection, stored as the items of a hold.
/** @import {House, Item} from './types.js' */

/** @param {Item} item */
const sizeOf = (item) => ('seat' in item ? 1 : item.quantity);

export class Selection {
  /** @type {Item[]} In the order of selection. */
  items = [];

  /** The number of tickets. */
  get size() { return this.items.reduce((sum, item) => sum + sizeOf(item), 0); }

  get seats() { return this.items.filter((item) => 'seat' in item); }

  /** @param {string} label */
  findSeat(label) { return this.seats.find((item) => item.seat === label); }

  /**
   * @param {string} area
   * @param {string} type
   */
  findUnits(area, type) {
    return this.items.filter((item) => 'area' in item).find((item) => item.area === area && item.type === type);
  }

  /**
   * Counts the selected units of an area, of all ticket types.
   * @param {string} area
   */
  countUnits(area) {
    return this.items.reduce((sum, item) => sum + ('area' in item && item.area === area ? item.quantity : 0), 0);
  }

  /**
   * Removes a seat, or one unit of an area.
   * @param {Item} item
   */
  removeOne(item) {
    if ('area' in item && item.quantity > 1) item.quantity -= 1;
    else this.items = this.items.filter((other) => other !== item);
  }

  /**
   * Removes the most recently selected tickets until at most max remain.
   * @param {number} max
   */
  trim(max) {
    while (this.size > max) this.removeOne(this.items[this.items.length - 1]);
  }

  /**
   * Removes the tickets that are no longer available.
   * @param {House} house
   * @returns {Item[]} the items that were removed or reduced
   */
  removeUnavailable(house) {
    /** @param {Item} item */
    const isUnavailable = (item) => {
      if ('area' in item) {
        return this.countUnits(item.area) > (house.areas.find((area) => area.id === item.area)?.zones[0].free ?? 0);
      }
      const seat = house.seats.get(item.seat);
      return !seat || !house.isFree(seat);
    };
    /** @type {Set<Item>} */
    const lost = new Set();
    for (let item; (item = this.items.filter(isUnavailable).pop());) {
      lost.add(item);
      this.removeOne(item);
    }
    return [...lost];
  }
}
