// The recent scans, the number inside and the conflicts. They are saved, so that they survive a reload.
import {load, save} from './saved.js';

/** @import {Conflict, Scan} from './types.js' */

const maxRecent = 30;
const maxConflicts = 200;
/** The server caches its count for up to five seconds. */
const statusAgeMs = 5500;
/** How long a busy gate relies on its own count. */
const maxOwnCountMs = 10_000;

export class Activity {
  /** @type {Scan[]} newest first */
  recent = [];
  /** @type {Conflict[]} newest first */
  conflicts = [];
  /** @type {number | null} */
  inside = null;
  #adjustedAt = -Infinity;
  #countedAt = -Infinity;
  #scope;

  /** @param {string} scope */
  constructor(scope) {
    this.#scope = scope;
    const saved = load('activity');
    if (saved?.scope === scope) ({recent: this.recent, conflicts: this.conflicts, inside: this.inside} = saved);
  }

  /** @param {Scan} scan */
  addScan(scan) {
    this.recent = [scan, ...this.recent].slice(0, maxRecent);
    this.#adjustCount(scan, 1);
  }

  /** @param {Scan} scan */
  markUndone(scan) {
    scan.undone = true;
    this.conflicts = this.conflicts.filter((c) => c.scan.id !== scan.id);
    this.#adjustCount(scan, -1);
  }

  /** @param {Conflict[]} conflicts */
  addConflicts(conflicts) {
    const undone = new Set(this.recent.filter((scan) => scan.undone).map((scan) => scan.id));
    const unique = new Map([...this.conflicts, ...conflicts].map((c) => [c.kind + c.scan.id, c]));
    this.conflicts = [...unique.values()].filter((c) => !undone.has(c.scan.id))
      .sort((a, b) => Date.parse(b.scan.at) - Date.parse(a.scan.at)).slice(0, maxConflicts);
    this.#save();
  }

  /**
   * Adopts the server's count, unless it may lack this phone's latest scan.
   * @param {number} inside
   */
  setCount(inside) {
    const time = performance.now();
    if (time - this.#adjustedAt < statusAgeMs && time - this.#countedAt < maxOwnCountMs) return;
    [this.inside, this.#countedAt] = [inside, time];
    this.#save();
  }

  /**
   * @param {Scan} scan
   * @param {1 | -1} sign
   */
  #adjustCount(scan, sign) {
    if (scan.result === 'ok' && this.inside !== null) {
      this.inside = Math.max(0, this.inside + (scan.direction === 'in' ? sign : -sign));
      this.#adjustedAt = performance.now();
    }
    this.#save();
  }

  #save() {
    const recent = this.recent.map((scan) => ({...scan, holder: undefined})); // names are never stored in clear
    save('activity', {scope: this.#scope, recent, conflicts: this.conflicts, inside: this.inside});
  }
}
