// Keeps a gate in sync with the server: it uploads the journal, then downloads the changes and the status.
import {RequestError, asRequestError, now, request} from './api.js';

/** @import {Gate} from './gate.js' */
/** @import {Change, Conflict} from './types.js' */

const intervalMs = 3000;
const maxBatch = 200;

/** @param {number} time */
const iso = (time) => new Date(time).toISOString();

export class Sync {
  #gate;
  #wake = () => {};
  /** @type {Promise<unknown>} */
  #upload = Promise.resolve();
  /** @type {Change[] | null} the changes that the server had confirmed when the list's current download began */
  #confirmed = null;

  /** @param {Gate} gate */
  constructor(gate) {
    this.#gate = gate;
  }

  /** Syncs every few seconds until the gate's session ends. */
  async run() {
    const gate = this.#gate;
    addEventListener('online', () => this.#wake());
    addEventListener('offline', () => gate.report(new RequestError(0)));
    document.addEventListener('visibilitychange', () => this.#wake());
    while (!gate.ended) {
      const next = new Promise((resolve) => {
        this.#wake = () => resolve(null);
        setTimeout(resolve, intervalMs);
      });
      await this.#syncOnce().catch((error) => {
        if (error instanceof RequestError) gate.report(error.rateLimited ? null : error);
        else console.error(error);
      });
      await next;
    }
  }

  /** Uploads the journal now, if there is a connection. */
  async flush() {
    const gate = this.#gate;
    if (gate.online) gate.report(await this.#uploadAll().then(() => null, asRequestError));
  }

  async #syncOnce() {
    const gate = this.#gate;
    await this.#uploadAll();
    // A failure of the count alone does not stop the download of the list.
    const failure = await this.#pullStatus().then(() => null, asRequestError);
    if (!failure) gate.report(null);
    else if (!gate.list || !failure.status || failure.endsSession) throw failure;
    // All pages of a download may predate a change that is confirmed after its first page.
    this.#confirmed ??= gate.journal.synced;
    for (let current = false; !current;) {
      if (gate.ended) return;
      current = await gate.list?.pull() ?? true;
    }
    await gate.journal.remove(this.#confirmed);
    this.#confirmed = null;
    if (failure) gate.report(null);
    else gate.dispatchEvent(new Event('change'));
  }

  async #pullStatus() {
    const {activity, journal, session} = this.#gate;
    /** @type {{inside: number, conflicts: Conflict[]}} */
    const status = await request('GET', 'status');
    if (!journal.unsynced.length) activity.setCount(status.inside);
    activity.removeResolved(status.conflicts);
    activity.addConflicts(status.conflicts.filter((c) => [c.scan.gate, c.previous?.gate].includes(session.gate)));
  }

  /** Uploads the unsynced changes in their order, after any upload in flight. */
  #uploadAll() {
    const done = this.#upload.then(async () => {
      const {journal} = this.#gate;
      while (journal.unsynced.length && !this.#gate.ended) {
        const next = journal.unsynced.slice(0, maxBatch);
        const undo = next.findIndex((change) => change.action === 'undo');
        const batch = undo < 0 ? next : next.slice(0, Math.max(undo, 1));
        await (undo === 0 ? this.#uploadUndo(batch[0]) : this.#uploadScans(batch));
        await journal.markSynced(batch);
      }
    });
    this.#upload = Promise.allSettled([done]);
    return done;
  }

  /** @param {Change[]} batch */
  async #uploadScans(batch) {
    const scans = batch.map(({id, ticket, action, at}) => ({id, ticket, direction: action, at: iso(at)}));
    const {conflicts} = await request('POST', 'scans',
      {body: {...this.#gate.guard, sent_at: iso(now()), scans}, timeoutMs: 20_000});
    this.#gate.activity.addUploadConflicts(conflicts);
  }

  /** @param {Change} change */
  async #uploadUndo(change) {
    await request('POST', `scans/${change.id}/undo`).catch((error) => {
      if (asRequestError(error).type !== 'not-found') throw error; // the server has no scan to undo
    });
  }
}
