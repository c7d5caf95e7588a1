// Finds the codes in a camera frame, with the browser's BarcodeDetector or on the server.
import {request} from './api.js';

/** @typedef {{local: boolean, intervalMs: number, decode(video: HTMLVideoElement): Promise<string[]>}} Decoder */

const formats = ['qr_code', 'aztec'];
const frameSide = 720;
const canvas = document.createElement('canvas');

/** @type {Decoder} */
export const serverDecoder = {
  local: false,
  intervalMs: 200,
  async decode(video) {
    // The viewfinder shows the centre of the image, so only that square is sent.
    const {videoWidth: width, videoHeight: height} = video;
    const side = Math.min(width, height);
    canvas.width = canvas.height = Math.min(side, frameSide);
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
    context.filter = 'grayscale(1)';
    context.drawImage(video, (width - side) / 2, (height - side) / 2, side, side, 0, 0, canvas.width, canvas.height);
    const body = await new Promise((resolve) => { canvas.toBlob(resolve, 'image/jpeg', 0.7); });
    const {code} = await request('POST', 'frames', {body, timeoutMs: 5000});
    return code ? [code] : [];
  },
};

/**
 * Returns the browser's own decoder if it reads both kinds of ticket codes, or else the server's.
 * @returns {Promise<Decoder>}
 */
export async function chooseDecoder() {
  const {BarcodeDetector} = /** @type {any} */ (window);
  const supported = await BarcodeDetector?.getSupportedFormats().catch(() => null) ?? [];
  if (!formats.every((format) => supported.includes(format))) return serverDecoder;
  const detector = new BarcodeDetector({formats});
  return {
    local: true,
    intervalMs: 60,
    decode: async (video) => (await detector.detect(video)).map((/** @type {{rawValue: string}} */ c) => c.rawValue),
  };
}
