// Renews the visitor's pass while they use the page, and warns before their turn ends.
import {notice} from './notice.js';
import {buyPath} from './paths.js';
import {t} from './text.js';
import {explain} from './words.js';

const quiet = 4 * 60_000;
const warning = 120; // seconds before the end of a turn

/** Starts the renewals for a room; does nothing without one. `onTurn` gets the seconds left of the turn. */
export function keepPass(room, onTurn) {
  if (!room) return;
  let active = Date.now();
  for (const kind of ['pointerdown', 'keydown', 'wheel', 'touchstart']) addEventListener(kind, () => { active = Date.now(); }, {passive: true});
  const turn = new Turn(() => ask({more_time: true}));
  const ask = async (body) => {
    const answer = await fetch(`/.wr/v1/${room}/renew`, {method: 'POST', headers: {'Content-Type': 'application/json', Accept: 'application/json'}, body: JSON.stringify(body)});
    const pass = await answer.json();
    if (!answer.ok) return {};
    turn.ends(pass.turn_s);
    onTurn?.(pass.turn_s);
    return pass;
  };
  const renew = async () => {
    let next = 120;
    if (Date.now() - active < quiet && !document.hidden) {
      try {
        const pass = await ask({});
        if (pass.expires_in_s) next = pass.expires_in_s * 0.66;
      } catch { /* the next try is soon enough; a hold does not need the pass any more */ }
    } else {
      next = 20;
    }
    setTimeout(renew, Math.max(next, 15) * 1000);
  };
  setTimeout(renew, 90_000);
}

/** Warns once, two minutes before the end of a turn, if others are waiting. A button gives more time. */
class Turn {
  #more;
  #timer;
  #said = '';
  #asked = false;

  constructor(more) { this.#more = more; }

  /** Takes the seconds until the turn ends; undefined if nobody waits. */
  ends(seconds) {
    clearTimeout(this.#timer);
    if (seconds <= warning) return this.#warn();
    this.#say('');
    if (seconds) this.#timer = setTimeout(() => this.#warn(), (seconds - warning) * 1000);
  }

  #warn() { this.#say(this.#asked ? 'turn-over' : 'turn-ends'); }

  /** Shows a text once, because screen readers read each change. */
  #say(kind) {
    if (kind === this.#said) return;
    this.#said = kind;
    const ways = ['turn-ends', 'offline'].includes(kind) ? [[t('buy.longer_turn'), () => this.#longer()]] : [];
    notice(kind && explain({kind}), {box: 'turn', ways});
  }

  async #longer() {
    this.#asked = true;
    try {
      const pass = await this.#more();
      this.#say(pass.pass && !(pass.turn_s <= warning) ? 'turn-longer' : 'turn-over');
    } catch {
      this.#asked = false;
      this.#say('offline');
    }
  }
}

/** Goes back to the room, which admits the visitor again or gives them a place. */
export function backToLine() {
  location.assign(buyPath());
}
