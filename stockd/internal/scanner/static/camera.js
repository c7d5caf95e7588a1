// The rear camera and its torch. It reports each code once while the code stays in view.
import {RequestError} from './api.js';
import {isTicketCode} from './code.js';
import {serverDecoder} from './decoder.js';
import {$, openDialog} from './dom.js';
import {t} from './i18n.js';

/** @import {Decoder} from './decoder.js' */
/** @import {Gate} from './gate.js' */

// A code has left the view when it is missing for this long and from this many frames. Single frames are often blurred.
const goneMs = 1500;
const goneFrames = 4;
/** After this many consecutive failures of the browser's decoder, the server takes over. */
const maxDecoderFailures = 5;

/** @type {Record<string, string>} */
const helpByError = {NotAllowedError: 'camera.denied', SecurityError: 'camera.denied', NotFoundError: 'camera.missing',
  OverconstrainedError: 'camera.missing'};

const video = /** @type {HTMLVideoElement} */ ($('video'));

export class Camera {
  /** @type {MediaStream | null} */
  #stream = null;
  /** @type {Map<string, {seenAt: number, missed: number}>} */
  #inView = new Map();
  #wanted = false;
  #failures = 0;
  #gate;
  #onCode;

  /**
   * @param {Gate} gate
   * @param {Decoder} decoder
   * @param {(code: string) => Promise<void>} onCode
   */
  constructor(gate, decoder, onCode) {
    this.decoder = decoder;
    this.#gate = gate;
    this.#onCode = onCode;
    $('camera-start').onclick = () => this.start();
    $('torch').onclick = () => this.#setTorch($('torch').getAttribute('aria-pressed') !== 'true');
    // Phones take the camera away from a hidden page.
    document.addEventListener('visibilitychange', () => {
      if (document.hidden) this.#release();
      else if (this.#wanted) this.start();
    });
    if (!navigator.mediaDevices) this.#showHelp(isSecureContext ? 'camera.missing' : 'camera.insecure');
    $('camera-start').hidden = !navigator.mediaDevices;
  }

  async start() {
    this.#wanted = true;
    try {
      const stream = await navigator.mediaDevices.getUserMedia(
        {video: {facingMode: 'environment', width: {ideal: 1280}, height: {ideal: 720}}});
      this.#release();
      this.#stream = video.srcObject = stream;
      if (!this.#wanted) return this.#release();
      const [track] = stream.getVideoTracks();
      track.onended = () => this.#showHelp('camera.busy');
      $('torch').hidden = !(/** @type {{torch?: boolean}} */ (track.getCapabilities?.())?.torch);
      [video.hidden, $('camera-off').hidden] = [false, true];
      await video.play();
      this.#watch(stream);
    } catch (error) {
      const {name} = /** @type {Error} */ (error);
      if (name !== 'AbortError' || !this.#stream) this.#showHelp(helpByError[name] ?? 'camera.busy');
    }
  }

  stop() {
    this.#wanted = false;
    this.#release();
  }

  #release() {
    this.#stream?.getTracks().forEach((track) => track.stop());
    this.#stream = null;
    $('torch').setAttribute('aria-pressed', 'false');
    [video.hidden, $('torch').hidden, $('camera-off').hidden] = [true, true, false];
  }

  /** @param {string} key */
  #showHelp(key) {
    this.#release();
    $('camera-help').dataset.t = key;
    $('camera-help').textContent = t(key);
  }

  /** @param {boolean} torch */
  async #setTorch(torch) {
    const constraints = /** @type {MediaTrackConstraintSet} */ ({torch});
    await this.#stream?.getVideoTracks()[0].applyConstraints({advanced: [constraints]})
      .then(() => $('torch').setAttribute('aria-pressed', String(torch)), () => { $('torch').hidden = true; });
  }

  /** @param {MediaStream} stream */
  async #watch(stream) {
    delete $('camera-help').dataset.t;
    $('camera-help').textContent = '';
    while (this.#stream === stream) {
      const pause = new Promise((resolve) => { setTimeout(resolve, this.decoder.intervalMs); });
      // A dialog would hide the verdict.
      const codes = video.videoWidth && !openDialog() && await this.#decode();
      const code = codes && this.#stream === stream && !openDialog() && this.#pickNewCode(codes);
      if (code) await this.#onCode(code);
      await pause;
    }
  }

  /** Returns the codes in the current frame, or null if it could not be decoded. */
  async #decode() {
    try {
      const codes = await this.decoder.decode(video);
      this.#failures = 0;
      return codes;
    } catch (error) {
      if (error instanceof RequestError) {
        if (!error.status || error.endsSession) this.#gate.report(error);
      } else if (++this.#failures >= maxDecoderFailures) {
        this.decoder = serverDecoder;
      }
      return null;
    }
  }

  /**
   * Updates the codes in view, and returns one that has just appeared.
   * @param {string[]} codes
   */
  #pickNewCode(codes) {
    const seenAt = performance.now();
    for (const [code, sighting] of this.#inView) {
      if (codes.includes(code)) this.#inView.set(code, {seenAt, missed: 0});
      else if (++sighting.missed >= goneFrames && seenAt - sighting.seenAt >= goneMs) this.#inView.delete(code);
    }
    // One ticket at a time: a second one on the same sheet waits until the first has left the frame.
    const tickets = codes.filter(isTicketCode);
    const candidates = tickets.length ? tickets : codes;
    const fresh = candidates.some((code) => this.#inView.has(code)) ? undefined : candidates[0];
    if (fresh) this.#inView.set(fresh, {seenAt, missed: 0});
    $('viewfinder').dataset.code = String(this.#inView.size > 0);
    return fresh;
  }
}
