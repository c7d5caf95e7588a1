// The full-page notices that replace the scanner while it has no usable link.
import {$, openDialog} from './dom.js';
import {has, t} from './i18n.js';
import {countUnsynced} from './journal.js';

/** @import {RequestError} from './api.js' */

/**
 * Returns the name of the notice for an error that prevents scanning.
 * @param {RequestError} error
 */
export function noticeFor(error) {
  if (error.type === 'door-mismatch') return 'elsewhere';
  if (error.type === 'invalid') return 'unknown';
  if (!error.endsSession) return 'unreachable';
  return has(`notice.${error.reason}`) ? String(error.reason) : 'unknown';
}

/** @param {string} name */
export async function showNotice(name) {
  openDialog()?.close();
  [$('notice').hidden, $('scanner').hidden] = [false, true];
  document.title = $('notice-title').textContent = t(`notice.${name}`);
  $('notice-text').textContent = t(has(`notice.${name}.text`) ? `notice.${name}.text` : 'notice.newLink');
  $('notice-retry').hidden = name !== 'unreachable' && name !== 'elsewhere';
  $('notice-retry').onclick = () => location.reload();
  const n = name === 'loading' || name === 'elsewhere' ? 0 : await countUnsynced();
  $('notice-waiting').textContent = t('notice.waiting', {n});
  $('notice-waiting').hidden = n === 0;
}
