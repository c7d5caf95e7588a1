// This phone's scans and undos. A change is stored before its verdict shows, and is deleted only after the server has
// confirmed it and the ticket list reflects it.
import {readAll, transact} from './database.js';

/** @import {Change, SeatState} from './types.js' */

export class Journal {
  /** @type {Change[]} oldest first */
  #changes = [];
  /** The number of unsynced changes that belong to another event, and need one of its links. */
  foreign = 0;
  #scope;

  /** @param {string} scope */
  constructor(scope) {
    this.#scope = scope;
  }

  async restore() {
    /** @type {Change[]} */
    const all = await readAll('changes');
    this.#changes = all.filter((c) => c.scope === this.#scope);
    this.foreign = all.filter((c) => c.scope !== this.#scope && !c.synced).length;
    await this.remove(all.filter((c) => c.scope !== this.#scope && c.synced));
  }

  get unsynced() {
    return this.#changes.filter((c) => !c.synced);
  }

  get synced() {
    return this.#changes.filter((c) => c.synced);
  }

  /**
   * Stores a change. A storage failure is an error only if the server does not have the change either.
   * @param {Omit<Change, 'scope'>} fields
   */
  async add(fields) {
    /** @type {Change} */
    const change = {...fields, scope: this.#scope};
    try {
      const added = await transact('changes', (store) => store.add(change), change.synced ? 'relaxed' : 'strict');
      change.key = Number(added.result);
    } catch (error) {
      if (!change.synced) throw error;
    }
    this.#changes.push(change);
  }

  /**
   * Records the server's confirmation. If that cannot be stored, a reload uploads the changes again, which is harmless.
   * @param {Change[]} changes
   */
  async markSynced(changes) {
    for (const change of changes) change.synced = true;
    await transact('changes', (store) => changes.forEach((c) => store.put(c))).catch(console.warn);
  }

  /** @param {Change[]} changes */
  async remove(changes) {
    if (!changes.length) return;
    const removed = new Set(changes);
    this.#changes = this.#changes.filter((c) => !removed.has(c));
    await transact('changes', (store) => changes.forEach((c) => c.key && store.delete(c.key))).catch(console.warn);
  }

  /**
   * Returns a seat's state after this phone's changes, unless another gate has scanned it since.
   * @param {number} seat
   * @param {SeatState} listed the state in the ticket list
   */
  seatState(seat, listed) {
    const latest = this.#changes.filter((c) => c.seat === seat).pop();
    return latest && latest.at >= listed.at ? latest.state : listed;
  }
}

/** Returns the number of unsynced changes of all events. */
export const countUnsynced = async () => (await readAll('changes')).filter((c) => !c.synced).length;
