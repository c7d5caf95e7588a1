// The visitor's sale code. It comes from the field or from a link that ends with #code=…, and stays in this browser.
// Importing this module checks the code first, so that all later calls have it.
import {always, get, post} from './api.js';
import {$} from './dom.js';
import {buyPath} from './paths.js';
import {locale, t} from './text.js';
import {explain, list, money, typeName} from './words.js';

const {event} = document.body.dataset;
const storeKey = `code_of_${event}`;
let usesLeft = Infinity;
let perBuyer = Infinity;
const linked = () => new URLSearchParams(location.hash.slice(1)).get('code');

/** Headers take ASCII only; mail programs make long dashes of short ones. */
const header = (code) => ({'X-Sale-Code': code.normalize('NFKC').replace(/[\s\p{Dash}\p{Cf}]/gu, '').replace(/[^!-~]/g, '?')});
const check = async (code) => (await get(`/v1/events/${event}/code`, {headers: header(code)})).body;

/** Keeps a code, or forgets it. Without storage the address keeps it. */
function keep(code) {
  let hash = '';
  try {
    if (code) localStorage.setItem(storeKey, code);
    else localStorage.removeItem(storeKey);
  } catch { hash = code && `#code=${encodeURIComponent(code)}`; }
  history.replaceState(null, '', location.pathname + location.search + hash);
}

function kept() {
  try { return localStorage.getItem(storeKey); } catch { return null; }
}

function say(text) {
  $('sale-code').open = true;
  $('sale-code-says').textContent = text;
}

function opensText({terms, currency, left}) {
  const off = terms.discount;
  const names = (types = []) => list(types.map(typeName));
  const percent = (n) => (n / 100).toLocaleString(locale, {style: 'percent', maximumFractionDigits: 2});
  const amount = off && (off.percent ? percent(off.percent) : money(off.amount, currency));
  const gives = [
    off && t(off.types ? 'code.off_types' : 'code.off', {amount, types: names(off.types)}),
    terms.types && t('code.types', {types: names(terms.types)}), terms.allocations && t('code.reserved'),
    terms.presale && t('code.presale'), terms.places && t('code.skip'),
  ].filter(Boolean);
  const rest = left === 0 ? t('code.used') : left ? t('code.left', {n: left}) : '';
  return `${gives.length ? t('code.gives', {what: list(gives)}) : t('code.nothing')} ${rest}`;
}

/** The waiting page takes the access code from its address. */
async function skipLine(click) {
  click.preventDefault();
  try {
    const {body} = await post(`/v1/events/${event}/code/place`);
    location.assign(`${buyPath()}#place=${body.access_code}`);
  } catch (problem) {
    say(explain(problem));
    if (problem.kind === 'code-refused') $('buy').removeEventListener('click', skipLine);
  }
}

/** The most tickets that the code allows in one hold; Infinity without a code. */
export const codeLimit = () => Math.min(usesLeft, perBuyer);

function show(opens) {
  usesLeft = opens.left ?? Infinity;
  perBuyer = opens.terms.per_buyer || Infinity;
  say(opensText(opens));
}

/** Reloads the code's remaining uses, which include those of the visitor's own hold. */
export async function refreshCode() {
  if (usesLeft < Infinity) await check(always['X-Sale-Code']).then(show, () => {});
}

async function use(code) {
  $('sale-code-text').value = code;
  $('sale-code-remove').hidden = false;
  try {
    const opens = await check(code);
    Object.assign(always, header(code));
    show(opens);
    if (opens.terms.places) $('buy')?.addEventListener('click', skipLine);
  } catch (problem) {
    say(`${explain(problem)} ${t('code.without')}`);
  }
}

$('sale-code').hidden = false;
$('sale-code').addEventListener('submit', async (e) => {
  e.preventDefault();
  const code = $('sale-code-text').value.trim();
  try {
    await check(code);
    keep(code);
    location.reload();
  } catch (problem) { say(explain(problem)); }
});
$('sale-code-remove').addEventListener('click', () => { keep(''); location.reload(); });
addEventListener('hashchange', () => { if (linked()) location.reload(); });

const code = linked() || kept();
if (linked()) keep(code);
if (code) await use(code);
