// The recent scans, the number inside and the conflicts. They are saved, so that they survive a reload.
import {load, save} from './saved.js';

/** @import {Conflict, Scan} from './types.js' */

const maxRecent = 30;
const maxConflicts = 200;
/** The server's status lists the conflicts of at most this many entries, the newest first. */
const maxStatusEntries = 100;
/** The server caches its status for up to five seconds. */
const statusAgeMs = 5500;
/** How long a busy gate relies on its own count. */
const maxOwnCountMs = 10_000;

/** @param {Conflict} conflict */
const keyOf = ({kind, scan}) => kind + scan.id;

export class Activity {
  /** @type {Scan[]} newest first */
  recent = [];
  /** @type {Conflict[]} newest first */
  conflicts = [];
  /** @type {number | null} */
  inside = null;
  #adjustedAt = -Infinity;
  #countedAt = -Infinity;
  #uploadConflictAt = -Infinity;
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
    const unique = new Map([...this.conflicts, ...conflicts].map((c) => [keyOf(c), c]));
    this.conflicts = [...unique.values()].filter((c) => !undone.has(c.scan.id))
      .sort((a, b) => Date.parse(b.scan.at) - Date.parse(a.scan.at)).slice(0, maxConflicts);
    this.#save();
  }

  /** @param {Conflict[]} conflicts the response to an upload, which the server's status may still lack */
  addUploadConflicts(conflicts) {
    if (conflicts.length) this.#uploadConflictAt = performance.now();
    this.addConflicts(conflicts);
  }

  /**
   * Removes the conflicts that an undo or a late exit has resolved. It keeps those that a status cannot contain:
   * unknown tickets, whose scans are not recorded, and entries before the oldest of a full list.
   * @param {Conflict[]} current the conflicts of all gates in the server's status
   */
  removeResolved(current) {
    if (performance.now() - this.#uploadConflictAt < statusAgeMs) return;
    const listed = new Set(current.map(keyOf));
    const oldest = current.length < maxStatusEntries ? -Infinity : Date.parse(current[current.length - 1].scan.at);
    this.conflicts = this.conflicts
      .filter((c) => listed.has(keyOf(c)) || c.kind === 'unlisted' || Date.parse(c.scan.at) <= oldest);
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
