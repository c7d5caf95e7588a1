// The scanner screen. It connects the camera, the keyboard and the controls to the gate.
import {RequestError, asRequestError, request} from './api.js';
import {Camera} from './camera.js';
import {$, dialog, element, input, openDialog, setText} from './dom.js';
import {startFeedback} from './feedback.js';
import {formatNumber, language, languages, setLanguage, setTimeZone, t} from './i18n.js';
import {showConflicts, showRecent} from './lists.js';
import {Lookup} from './lookup.js';
import {load, save} from './saved.js';
import {Sync} from './sync.js';
import {announceVerdict, showVerdict} from './verdict.js';
import {listenForWedge} from './wedge.js';

/** @import {Decoder} from './decoder.js' */
/** @import {Gate} from './gate.js' */
/** @import {Direction, Input, Scan} from './types.js' */

export class Scanner {
  /** @type {Direction} */
  #direction = 'in';
  /** @type {Scan | null} the scan in the verdict panel */
  #shown = null;
  #gate;
  #sync;
  #camera;
  #lookup;

  /**
   * @param {Gate} gate
   * @param {Decoder} decoder
   */
  constructor(gate, decoder) {
    this.#gate = gate;
    this.#sync = new Sync(gate);
    this.#camera = new Camera(gate, decoder, (code) => this.#scan({code: code.trim()}));
    this.#lookup = new Lookup(gate, (input, direction) => this.#scan(input, direction));
  }

  /** Shows the scanner, and runs it until the gate's session ends. */
  start() {
    const gate = this.#gate;
    const {session} = gate;
    const running = new AbortController();
    gate.addEventListener('change', () => this.#showStatus());
    gate.addEventListener('end', () => {
      running.abort();
      this.#camera.stop();
    });
    setTimeZone(session.event.time_zone);
    document.title = `${session.gate} · ${session.event.name}`;
    $('gate').textContent = session.gate;
    $('event').textContent = session.event.name;
    $('rehearsal').hidden = !session.rehearsal;
    this.#bindControls();
    this.#bindSettings();
    this.#setDirection(load('direction') === `${session.link} out` ? 'out' : 'in');
    this.#showStatus();
    [$('notice').hidden, $('scanner').hidden] = [true, false];
    startFeedback(running.signal);
    listenForWedge((code) => this.#scan({code}));
    this.#sync.run();
  }

  #bindControls() {
    $('direction').onchange = (event) =>
      this.#setDirection(/** @type {HTMLInputElement} */ (event.target).value === 'out' ? 'out' : 'in');
    $('undo').onclick = () => this.#shown && this.#undo(this.#shown);
    $('recent-open').onclick = () => {
      showRecent(this.#gate, (scan) => this.#undo(scan));
      dialog('recent').showModal();
    };
    $('conflicts-open').onclick = () => {
      showConflicts(this.#gate.activity.conflicts);
      dialog('conflicts').showModal();
    };
    addEventListener('click', ({target}) => {
      if (target instanceof Element && target.matches('.close')) openDialog()?.close();
    });
  }

  #bindSettings() {
    $('settings-open').onclick = () => {
      $('settings-status').textContent = '';
      dialog('settings').showModal();
    };
    $('language').append(...languages.map(({code, name}) =>
      element('option', {value: code, lang: code, selected: code === language}, name)));
    $('language').onchange = () => {
      setLanguage(input('language').value);
      $('settings-status').textContent = '';
      this.#show(null);
      this.#showStatus();
    };
    input('sound').checked = load('sound') ?? true;
    $('sound').onchange = () => save('sound', input('sound').checked);
    $('sign-out').onclick = () => this.#signOut();
  }

  /** @param {Direction} direction */
  #setDirection(direction) {
    this.#direction = $('scanner').dataset.direction = direction;
    /** @type {HTMLInputElement} */ ($(`direction-${direction}`).firstElementChild).checked = true;
    save('direction', `${this.#gate.session.link} ${direction}`);
    this.#show(null);
  }

  /**
   * @param {Input} input
   * @param {Direction} direction
   */
  async #scan(input, direction = this.#direction) {
    if (this.#gate.ended) return;
    openDialog()?.close();
    this.#show(null, 'checking');
    const scan = await this.#gate.scan(input, direction);
    if (this.#gate.ended) return;
    this.#show(scan);
    if (scan.result === 'short-code' && 'code' in input) this.#lookup.open(input.code);
  }

  /** @param {Scan} scan */
  async #undo(scan) {
    openDialog()?.close();
    this.#show(null, 'checking');
    try {
      await this.#gate.undo(scan);
    } catch {
      return announceVerdict({result: 'storage'});
    }
    await this.#sync.flush();
    if (!this.#shown) showVerdict({result: 'undone', label: scan.label, type: scan.type});
  }

  /**
   * Shows a scan's verdict, or else a neutral state.
   * @param {Scan | null} scan
   * @param {string} state
   */
  #show(scan, state = 'ready') {
    this.#shown = scan;
    $('undo').hidden = !scan || !this.#gate.canUndo(scan);
    if (scan) announceVerdict(scan);
    else showVerdict({result: state});
  }

  #showStatus() {
    const {online, list, journal, activity} = this.#gate;
    const ability = !list || !this.#camera.decoder.local ? 'never' : list.rules && list.stored ? 'ready' : 'loading';
    const waiting = journal.unsynced.length;
    const state = online ? `online.${ability}` : ability === 'ready' ? 'offline.ready' : 'offline.never';
    setText('connection', t(state) + (waiting ? ` · ${t('waiting', {n: waiting})}` : ''));
    $('connection').dataset.online = String(online);
    setText('inside', activity.inside === null ? '–' : formatNumber(activity.inside));
    setText('conflicts-open', `${t('conflicts')}: ${formatNumber(activity.conflicts.length)}`);
    $('conflicts-open').hidden = activity.conflicts.length === 0;
    setText('foreign', t('foreign', {n: journal.foreign}));
    $('foreign').hidden = journal.foreign === 0;
  }

  async #signOut() {
    await this.#sync.flush();
    const unsynced = this.#gate.journal.unsynced.length > 0;
    const error = unsynced || await request('DELETE', 'session').then(() => null, asRequestError);
    if (error) $('settings-status').textContent = t('signOut.offline');
    else this.#gate.end(new RequestError(401, {type: 'door-link-invalid', reason: 'missing'}));
  }
}
