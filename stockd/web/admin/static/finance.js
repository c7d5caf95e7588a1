// The finance page: the books, all about an order or payment, and exports.
import {get, download} from './api.js';
import {lineChart} from './charts.js';
import {$, element, guarded} from './dom.js';

const breaks = ['settlement', 'orders', 'seats', 'invoices', 'elsewhere', 'unpaid'];
const numbers = /^-?\d+([.]\d+)?$/;

/** Divides the thousands of an amount. */
const grouped = (text) => text.replace(/^-?\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ','));

function table(t) {
  const right = t.columns.map((_, i) => t.rows.length > 0 && t.rows.every((r) => r[i] === '' || numbers.test(r[i])));
  const names = t.columns.map((c) => t.columns.indexOf(`${c} name`)); // a name stands below its number, not in a column of its own
  const shown = (_, i) => !names.includes(i);
  const cell = (name, text, i, below = '') => element(name, {className: right[i] ? 'amount' : ''},
    t.amounts?.includes(i) || t.columns[i] === 'postings' ? grouped(text) : text,
    below && element('span', {className: 'named', textContent: below}));
  const rows = t.rows.map((r, n) => element('tr', {}, ...r.map((text, i) => {
    if (i > 0 || !t.leads?.[n]) return cell('td', text, i, r[names[i]]);
    const lead = element('button', {type: 'button', className: 'lead', textContent: text});
    lead.addEventListener('click', () => show(t.leads[n]));
    return element('td', {}, lead);
  }).filter(shown)));
  const body = element('table', {}, element('thead', {}, element('tr', {}, ...t.columns.map((c, i) => element('th', {scope: 'col', textContent: c, className: right[i] ? 'amount' : ''})).filter(shown))), element('tbody', {}, ...rows));
  const scroll = element('div', {className: 'scroll', tabIndex: 0}, body);
  scroll.setAttribute('role', 'region');
  scroll.setAttribute('aria-label', `${t.title}, table`);
  return element('section', {}, element('h2', {textContent: t.title}), t.rows.length ? scroll : element('p', {className: 'nothing', textContent: 'None'}),
    t.more && element('p', {textContent: 'There are more; stockd reconcile and the views of docs/finance.md list them.'}));
}

function draw(overview) {
  $('when').textContent = `as of ${new Date(overview.at).toLocaleString()}`;
  const checks = overview.tables.filter((t) => breaks.includes(t.id));
  const broken = checks.reduce((n, t) => n + t.rows.length, 0);
  // An organiser sees their own figures: the checks are of all events together.
  $('verdict').textContent = !checks.length ? '' : broken ? `${broken} ${broken === 1 ? 'mismatch' : 'mismatches'}: see below.` : `${checks.length} checks, nothing open. For a full check run stockd reconcile.`;
  $('verdict').className = broken ? 'error' : 'good';
  const optional = [...breaks, 'external', 'till', 'owed', 'banked'];
  $('tables').replaceChildren(...overview.tables.filter((t) => t.rows.length || !optional.includes(t.id)).map(table));
  charts(overview);
}

/** A chart for each currency: what was sold and what went back, in each while, and what it came to. */
function charts(overview) {
  const width = overview.sales_width_s * 1000;
  const figures = [];
  for (const [currency, exponent] of Object.entries(overview.exponents)) {
    const sales = overview.sales.filter((s) => s.currency === currency);
    const scale = 10 ** exponent;
    const samples = [];
    let total = 0;
    for (const s of sales) {
      const t = Date.parse(s.at);
      const before = samples.at(-1);
      if (before && t - before.t > 2 * width) samples.push({t: before.t + width, sold: 0, refunded: 0, total});
      if (!before || t - before.t > width) samples.push({t: t - width, sold: 0, refunded: 0, total});
      total += (s.sold_minor - s.refunded_minor) / scale;
      samples.push({t, sold: s.sold_minor / scale, refunded: s.refunded_minor / scale, total});
    }
    const end = Date.parse(overview.at);
    if (samples.length && end > samples.at(-1).t) samples.push({t: Math.min(samples.at(-1).t + width, end), sold: 0, refunded: 0, total}, {t: end, sold: 0, refunded: 0, total});
    const each = width < 60_000 ? `${width / 1000} s` : width < 3_600_000 ? `${width / 60_000} min` : `${width / 3_600_000} h`;
    for (const [title, lines] of [
      [`Sold less refunded, ${currency}`, [['total', 'Since the beginning', 'sold', true]]],
      [`Each ${each}, ${currency}`, [['sold', 'Sold', 'sold', true], ['refunded', 'Refunded', 'paying', true]]],
    ]) {
      const host = element('div');
      figures.push([element('figure', {}, element('figcaption', {textContent: title}), host), () => lineChart(host, samples, lines, exponent)]);
    }
  }
  $('charts').replaceChildren(...figures.map(([f]) => f));
  for (const [, paint] of figures) paint(); // once they have a width
}

async function show(of) {
  $('detail-h').textContent = of;
  $('detail-tables').replaceChildren(element('p', {textContent: 'Reading'}));
  if (!$('detail').open) $('detail').showModal();
  try {
    const {tables} = await get('/admin/finance/detail', {of});
    $('detail-tables').replaceChildren(...tables.map(table));
  } catch (e) {
    $('detail-tables').replaceChildren(element('p', {className: 'error', textContent: e.message}));
  }
}

async function save() {
  const local = $('format').value === 'local';
  const [kind, from, to] = ['kind', 'from', 'to'].map((id) => $(id).value);
  const format = local ? 'csv' : $('format').value;
  const organiser = kind === 'statement' && $('export-organiser').value.trim();
  const period = kind === 'tax' && $('period').value;
  const mapping = kind === 'journal' ? $('mapping').files[0] : undefined;
  const error = $('export-error');
  error.textContent = '';
  try {
    await download(`${[kind, organiser, from, to].filter(Boolean).join('-')}.${format}`, `/admin/finance/exports/${kind}`,
      {format, from, to, organiser, period, locale: local && navigator.language}, mapping);
  } catch (e) {
    error.textContent = e.message;
  }
}

export async function financePage({put, signal}) {
  let overview = await get('/admin/finance/overview');
  put($('finance-page').content.cloneNode(true));
  draw(overview);
  $('find').onsubmit = (e) => { e.preventDefault(); show($('number').value); };
  $('export').onsubmit = (e) => { e.preventDefault(); save(); };
  $('kind').onchange = () => {
    for (const label of $('export').querySelectorAll('[data-kind]')) label.hidden = label.dataset.kind !== $('kind').value;
  };
  $('again').onclick = guarded(async () => {
    overview = await get('/admin/finance/overview');
    if (!signal.aborted) draw(overview);
  });
  addEventListener('resize', () => charts(overview), {signal});
}
