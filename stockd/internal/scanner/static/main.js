// Starts the scanner, or explains why it cannot start.
import {RequestError, asRequestError} from './api.js';
import {canVerify} from './code.js';
import {chooseDecoder} from './decoder.js';
import {Gate} from './gate.js';
import {translatePage} from './i18n.js';
import {noticeFor, showNotice} from './notice.js';
import {Scanner} from './scanner.js';
import {claimBrowser, forgetSession, openSession} from './session.js';

async function start() {
  translatePage();
  showNotice('loading');
  addEventListener('hashchange', () => location.reload()); // another link was opened in this tab
  const [session, decoder, verifies] = await Promise.all([openSession(), chooseDecoder(), canVerify()]);
  const gate = new Gate(session, decoder.local && verifies);
  gate.addEventListener('end', async () => {
    const error = /** @type {RequestError} */ (gate.ended);
    if (error.type === 'door-link-invalid') await forgetSession();
    showNotice(noticeFor(error));
  });
  await claimBrowser(() => gate.end(new RequestError(409, {type: 'door-mismatch'})));
  await gate.restore();
  if (gate.ended) return;
  new Scanner(gate, decoder).start();
  if (!gate.list) return;
  // Scanning works without these two, so their failure is only logged.
  navigator.serviceWorker?.register('worker.js').catch(console.warn);
  navigator.storage?.persist?.().catch(console.warn);
}

start().catch((error) => showNotice(noticeFor(asRequestError(error))));
