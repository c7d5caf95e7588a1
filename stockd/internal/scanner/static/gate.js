// Decides scans. The server decides whenever it responds in time; otherwise the phone does, and uploads the scan later.
import {Activity} from './activity.js';
import {asRequestError, newID, now, request} from './api.js';
import {bareID, parseShortCode} from './code.js';
import {Journal} from './journal.js';
import {currentState, isRecorded, judge} from './rules.js';
import {TicketList, scopeOf} from './tickets.js';

/** @import {RequestError} from './api.js' */
/** @import {Direction, Input, Match, Scan, SeatState, Session, Verdict} from './types.js' */

/** How long a scan waits for the server if the phone could decide itself. */
const fallbackMs = 1500;
/** How long a scan is retried while the server rejects it with 429 or 5xx, and the mean pause between the attempts. */
const retryMs = 3000;
const retryPauseMs = 500;
const maxCodeLength = 1000;

/** @type {SeatState} */
const neverScanned = {inside: false, at: 0, gate: ''};

/** A Gate dispatches "change" when its state changes, and "end" when its link stops working. */
export class Gate extends EventTarget {
  online = true;
  /** Whether scans skip the server until a request succeeds. A poll that the server rejects does not cause that. */
  #decidesLocally = false;
  /** @type {RequestError | null} the error that ended the session */
  ended = null;
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();
  /** The latest scan without a response. Repeating it reuses its ID, so that it cannot conflict with itself. */
  #unanswered = {id: '', request: ''};

  /**
   * @param {Session} session
   * @param {boolean} worksOffline whether the browser can decode and verify codes
   */
  constructor(session, worksOffline) {
    super();
    const scope = scopeOf(session.event.id, session.rehearsal);
    this.session = session;
    /** The fields with which the server rejects scans that are meant for another event. */
    this.guard = {event: session.event.id, rehearsal: session.rehearsal};
    this.list = worksOffline ? new TicketList(session) : null;
    this.journal = new Journal(scope);
    this.activity = new Activity(scope);
  }

  async restore() {
    await Promise.all([this.list?.restore(), this.journal.restore()]);
  }

  /**
   * Records the outcome of a request, and notifies the listeners.
   * @param {RequestError | null} error
   */
  report(error) {
    this.online = !error;
    if (!error?.transient) this.#decidesLocally = Boolean(error);
    if (error?.endsSession) this.end(error);
    this.dispatchEvent(new Event('change'));
  }

  /** @param {RequestError} error */
  end(error) {
    if (this.ended) return;
    this.ended = error;
    this.dispatchEvent(new Event('end'));
  }

  /**
   * Decides and records a scan. Its result is "offline" or "storage" if it could not be checked or stored.
   * @param {Input} input
   * @param {Direction} direction
   * @returns {Promise<Scan>}
   */
  scan(input, direction) {
    return this.#serialise(async () => {
      const key = JSON.stringify([input, direction]);
      const id = this.#unanswered.request === key ? this.#unanswered.id : newID();
      const scan = await this.#decide(id, input, direction);
      const unanswered = !this.online && !isRecorded(scan);
      this.#unanswered = {id, request: unanswered ? key : ''};
      this.activity.addScan(scan);
      return scan;
    });
  }

  /**
   * Reports whether a scan is the latest recorded one of its seat on this phone.
   * @param {Scan} scan
   */
  canUndo(scan) {
    return scan === this.activity.recent.find((s) => s.seat === scan.seat && isRecorded(s) && !s.undone);
  }

  /**
   * Queues the undo of a scan. An offline scan is still uploaded first, so that the audit log has both.
   * @param {Scan} scan
   */
  undo(scan) {
    return this.#serialise(async () => {
      if (!this.canUndo(scan)) return;
      const {id, ticket = '', seat = 0, before = neverScanned} = scan;
      await this.journal.add({id, action: 'undo', ticket, seat, at: Math.max(now(), scan.at + 1), state: before,
        synced: false});
      this.activity.markUndone(scan);
    });
  }

  /**
   * Finds tickets by name or short code. Without a network, it finds only short codes.
   * @param {string} query
   * @returns {Promise<{tickets: Match[], more?: boolean}>}
   */
  async lookUp(query) {
    const wanted = parseShortCode(query);
    const context = wanted && this.#context();
    if (!context) return request('POST', 'lookups', {body: {query}});
    const found = this.online && await request('POST', 'lookups', {body: {query}, timeoutMs: fallbackMs})
      .catch((error) => this.report(asRequestError(error).rateLimited ? null : error));
    if (found) return found;
    const rows = [...context.tickets.values()].filter((row) => row[1] === wanted);
    return {tickets: rows.map(([ticket, short, seat, label, type, voidReason]) => ({
      ticket, short, label, type: context.rules.types[type]?.name, void: voidReason,
      inside: currentState({seat, type}, context).inside,
    }))};
  }

  /**
   * Runs scans and undos one at a time, so that each sees the previous one's effect.
   * @template T
   * @param {() => Promise<T>} work
   */
  #serialise(work) {
    const done = this.#queue.then(work).finally(() => this.dispatchEvent(new Event('change')));
    this.#queue = Promise.allSettled([done]);
    return done;
  }

  /** Returns the data for offline verdicts, or null if the phone has no ticket list. */
  #context() {
    const {list, journal} = this;
    if (!list?.rules) return null;
    return {rules: list.rules, tickets: list.tickets, rehearsal: this.session.rehearsal, now: now(),
      seatState: (/** @type {number} */ seat) => journal.seatState(seat, list.seatState(seat))};
  }

  /**
   * @param {string} id
   * @param {Input} input
   * @param {Direction} direction
   * @returns {Promise<Scan>}
   */
  async #decide(id, input, direction) {
    if ('code' in input && input.code.length > maxCodeLength) return {id, direction, at: now(), result: 'unreadable'};
    // The local verdict comes first: a later sync could already contain this scan, although its response was lost.
    const context = this.#context();
    const local = context && await judge(input, direction, context);
    const before = local?.seat === undefined ? undefined : context?.seatState(local.seat);
    const serverIsBehind = this.journal.unsynced.some((change) => change.seat === local?.seat);
    const skipServer = local && (this.#decidesLocally || serverIsBehind);
    const remote = !skipServer && await this.#askServer(id, input, direction, local);
    const verdict = remote || (!this.ended && local && {...local, offline: true}) || {result: 'offline'};
    const scan = {...verdict, id, direction, before, at: Math.max(now(), (before?.at ?? 0) + 1)};
    if (!isRecorded(scan) || !this.list) return scan;
    const state = {inside: direction === 'in', at: scan.at, gate: this.session.gate};
    return this.journal.add({id, action: direction, ticket: bareID(scan.ticket ?? ''), seat: scan.seat ?? 0,
      at: scan.at, state, synced: Boolean(remote)}).then(() => scan, () => ({...scan, result: 'storage'}));
  }

  /**
   * Returns the server's verdict, or null if the request fails. Retries keep the scan's ID, so it is recorded once.
   * @param {string} id
   * @param {Input} input
   * @param {Direction} direction
   * @param {Verdict | null} fallback
   * @returns {Promise<Verdict | null>}
   */
  async #askServer(id, input, direction, fallback) {
    for (const deadline = performance.now() + retryMs; ;) {
      try {
        const verdict = await request('POST', 'scans',
          {body: {id, direction, ...input, ...this.guard}, timeoutMs: fallback ? fallbackMs : undefined});
        this.report(null);
        return verdict;
      } catch (caught) {
        const error = asRequestError(caught);
        if (!error.transient || performance.now() >= deadline) {
          this.#decidesLocally = true;
          this.report(error);
          return null;
        }
      }
      await new Promise((resolve) => { setTimeout(resolve, retryPauseMs * (0.5 + Math.random())); });
    }
  }
}
