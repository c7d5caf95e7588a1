// Ticket codes. stockd/order/ticketcode.go defines their layout, and stockd/ticket/gate/holder.go the sealed names.

const bodyBytes = 62;

/** @param {string} text */
const utf8 = (text) => new TextEncoder().encode(text);

/** @param {string} text base64 or base64url */
const decodeBase64 = (text) =>
  Uint8Array.from(atob(text.replace(/-/g, '+').replace(/_/g, '/')), (c) => c.charCodeAt(0));

/** @param {Uint8Array} bytes */
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');

/** @param {string} text */
export const sha256 = async (text) => new Uint8Array(await crypto.subtle.digest('SHA-256', utf8(text)));

/**
 * Returns the 32 hex digits of an ID such as tkt_UUID.
 * @param {string} id
 */
export const bareID = (id) => id.replace(/^[a-z]+_|-/g, '');

/** @param {string} text */
export const isTicketCode = (text) => /^[\w-]{168}$/.test(text);

/**
 * Returns text as the order number that is printed on a ticket, or "" if it is not one.
 * @param {string} text
 */
export const parseShortCode = (text) =>
  text.normalize('NFKC').toLowerCase().replace(/[\s#\p{Pd}]/gu, '').match(/^[0-9a-f]{12}$/)?.[0] ?? '';

/**
 * Decodes a code without verifying it. It returns null if the text is not a ticket code.
 * @param {string} text
 */
export function parseCode(text) {
  if (!isTicketCode(text)) return null;
  const bytes = decodeBase64(text);
  if (bytes[0] !== 1) return null;
  const view = new DataView(bytes.buffer);
  return {
    event: hex(bytes.subarray(2, 18)), ticket: hex(bytes.subarray(18, 34)), seat: Number(view.getBigUint64(34)),
    type: view.getInt16(42), named: bytes.subarray(54, bodyBytes).some(Boolean),
  };
}

/** @param {string} key */
const importKey = (key) => crypto.subtle.importKey('raw', decodeBase64(key), 'Ed25519', false, ['verify']);

/** Reports whether the browser can verify Ed25519 signatures. */
export async function canVerify() {
  try {
    await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify']);
    return true;
  } catch {
    return false;
  }
}

/**
 * Reports whether one of the keys has signed a code.
 * @param {string} text
 * @param {string[]} keys
 */
export async function isSignedBy(text, keys) {
  const bytes = decodeBase64(text);
  const message = new Uint8Array([...utf8('ticketrush/ticket/v1'), ...bytes.subarray(0, bodyBytes)]);
  for (const key of keys) {
    if (await crypto.subtle.verify('Ed25519', await importKey(key), bytes.subarray(bodyBytes), message)) return true;
  }
  return false;
}

/**
 * Reports whether a code has the truncated hash that the ticket list gives for it.
 * @param {string} text
 * @param {string} hash
 */
export const hasHash = async (text, hash) => hex((await sha256(text)).subarray(0, 16)) === hex(decodeBase64(hash));

/**
 * Decrypts the name of a ticket's holder with the ticket's code. It returns "" if the name belongs to another code.
 * @param {string} text
 * @param {string} sealed
 */
export async function openHolder(text, sealed) {
  const secret = await sha256(`ticketrush/gate/holder/v1\0${text}`);
  const key = await crypto.subtle.importKey('raw', secret, 'AES-GCM', false, ['decrypt']);
  return crypto.subtle.decrypt({name: 'AES-GCM', iv: new Uint8Array(12)}, key, decodeBase64(sealed)).then((buffer) => {
    const plain = new Uint8Array(buffer);
    return new TextDecoder().decode(plain.subarray(2 + plain[0] + plain[1]));
  }, () => '');
}
