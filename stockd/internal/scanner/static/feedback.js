// Sound and vibration for verdicts, and the wake lock that keeps the screen on.
import {input} from './dom.js';

/**
 * Each colour has its own rhythm and pitch. A pattern alternates milliseconds of signal and pause.
 * @type {Record<string, {hertz: number, pattern: number[]}>}
 */
const signals = {
  green: {hertz: 1320, pattern: [110]},
  amber: {hertz: 660, pattern: [140, 90, 140]},
  red: {hertz: 220, pattern: [600]},
};

/** @type {AudioContext | null} */
let audio = null;

/** @param {string} colour */
export function signal(colour) {
  if (!audio) return;
  const {hertz, pattern} = signals[colour];
  if (navigator.userActivation?.hasBeenActive !== false) navigator.vibrate?.(pattern);
  if (!input('sound').checked) return;
  const volume = new GainNode(audio, {gain: 0.2});
  volume.connect(audio.destination);
  let time = audio.currentTime;
  for (const [i, ms] of pattern.entries()) {
    if (i % 2 === 0) {
      const tone = new OscillatorNode(audio, {type: 'square', frequency: hertz});
      tone.connect(volume);
      tone.start(time);
      tone.stop(time + ms / 1000);
    }
    time += ms / 1000;
  }
}

/** @type {Promise<WakeLockSentinel | null> | null} */
let wakeLock = null;

async function keepAwake() {
  const held = await wakeLock;
  if (document.hidden || (held && !held.released)) return;
  wakeLock = navigator.wakeLock?.request('screen').catch(() => null); // a phone that saves power may decline
}

/**
 * Enables sound at the first tap or key press, as browsers require, and keeps the screen on.
 * @param {AbortSignal} stop
 */
export function startFeedback(stop) {
  const unlock = () => {
    audio ??= new AudioContext();
    if (audio.state !== 'running') audio.resume().catch(console.warn);
  };
  for (const type of ['click', 'keydown']) addEventListener(type, unlock, {capture: true, signal: stop});
  addEventListener('click', keepAwake, {signal: stop});
  document.addEventListener('visibilitychange', keepAwake, {signal: stop});
  stop.addEventListener('abort', async () => (await wakeLock)?.release());
  keepAwake();
}
