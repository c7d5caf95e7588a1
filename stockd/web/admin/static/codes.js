// Sale codes: batches, their terms and uses.
import {ask, get, post, pathOf} from './api.js';
import {element, card, hint, rowButton, say, sheetButtons, table, twoLines, warnings} from './dom.js';
import {form, field, choice, check, grid, group, more, dialog, reasonField, wrong} from './form.js';
import {count, howToWrite, minorOf, money, number, slugOf, when, wordFor, zoneOf} from './format.js';
import {timeField, timeIn} from './times.js';

const shownMax = 50;

function termsOf(event, v, all) {
  let discount;
  if (v['terms/discount']) {
    const percent = v.unit === 'percent';
    const n = percent ? Number(v['terms/discount']) : minorOf(v['terms/discount'], event.currency);
    if (!Number.isInteger(n)) {
      throw wrong('terms/discount', percent ? 'Write a whole number from 1 to 100.' : howToWrite(event.currency));
    }
    discount = {[v.unit]: n, types: v.lowers ? [v.lowers] : undefined};
  }
  return {
    uses: Number(v['terms/uses']), per_buyer: Number(v['terms/per_buyer']), places: Number(v['terms/places'] ?? 0),
    valid_from: timeIn(v, 'terms/valid_from', zoneOf(event)),
    valid_until: timeIn(v, 'terms/valid_until', zoneOf(event)),
    allocations: all('terms/allocations'), types: all('terms/types'), presale: Boolean(v['terms/presale']), discount,
  };
}

/** The terms of a batch in two lines of words. */
export function describe(event, t) {
  const {percent, amount} = t.discount ?? {};
  const opens = [...t.allocations ?? [], ...t.types ?? []];
  return [[
    opens.length && `Opens ${opens.join(', ')}`, t.presale && 'Presale', t.places && 'Skips the line',
    t.discount && `${percent ? `${percent} %` : money(amount, event.currency)} off ${t.discount.types ?? ''}`,
  ].filter(Boolean).join(' · '), [
    t.uses ? `${count(t.uses, wordFor(event, 'ticket'))} a code` : wordFor(event, 'any number of tickets'),
    t.per_buyer && `${t.per_buyer} a buyer`,
    t.valid_from && `from ${when(t.valid_from, zoneOf(event))}`,
    t.valid_until && `until ${when(t.valid_until, zoneOf(event))}`,
  ].filter(Boolean).join(', ')];
}

function maker(event, allocations, made) {
  const opens = [
    ...allocations.filter((a) => a.access === 'code')
      .map((a) => check(`The allocation ${a.name}`, 'terms/allocations', {value: a.name})),
    ...(event.access ?? []).filter((a) => a.access === 'code')
      .map((a) => check(`The ticket type ${a.type}`, 'terms/types', {value: a.type}))];
  const action = async (v, all) => {
    const codes = v.codes.split(/[\n,;\t]/).map((code) => code.trim()).filter(Boolean);
    await made(await post(pathOf(event, '/codes'), {name: slugOf(v.name), terms: termsOf(event, v, all),
      reason: v.reason, ...(codes.length ? {codes} : {count: Number(v.count)})}));
  };
  return form({id: 'make-codes', submit: 'Make the codes', action},
    grid(field('Name of the batch', 'name', {required: true, maxLength: 63, help: 'For example members'}),
      field('Number of codes', 'count', {type: 'number', min: 1, max: 50_000, value: 100}),
      field(wordFor(event, 'Tickets per code'), 'terms/uses',
        {type: 'number', min: 0, value: 2, help: 'Empty: no limit'})),
    group('A code opens', opens, check('The sale before it starts for everybody', 'terms/presale'),
      !opens.length && hint(event.goods ? 'Allocations' : 'Allocations and ticket types',
        ' appear here once you set them to “With a code”.')),
    grid(field('Discount', 'terms/discount',
      {inputMode: 'decimal', help: wordFor(event, 'Off each ticket. Empty: none')}),
      choice('Discount in', 'unit', [['percent', 'Percent'], ['amount', event.currency]]),
      choice('Discount on', 'lowers', [['', wordFor(event, 'All ticket types')], ...event.types])),
    grid(timeField('Valid from', 'terms/valid_from', {help: 'Empty: now'}),
      timeField('Valid until', 'terms/valid_until', {help: 'Empty: the end of sales'}), reasonField()),
    more('Your own codes, and more limits', grid(
      field('Your own codes', 'codes', {rows: 3, help: 'One a line, 10 to 40 letters and digits. Empty: random ones'}),
      field(wordFor(event, 'Tickets per buyer'), 'terms/per_buyer', {type: 'number', min: 0, help: 'Empty: no limit'}),
      event.room && field('People per code who skip the line', 'terms/places', {type: 'number', min: 0, max: 255}))));
}

export async function codesTab({event, again}) {
  const [{batches}, {allocations}] = await Promise.all(['/codes', '/allocations'].map((p) => get(pathOf(event, p))));
  const path = (b) => pathOf(event, `/codes/${b.name}`);
  const used = wordFor(event, '#Tickets');
  const show = (b) => dialog({title: `${count(b.count, 'code')} in ${b.name}`, submit: 'Close', cancel: false},
    warnings(b.warnings), table('Codes', ['Code', used], b.codes.slice(0, shownMax)
      .map((c) => [twoLines(element('code', {}, c.code), c.revoked_at && 'revoked'), c.used])),
    b.count > shownMax && hint(`These are the first ${shownMax}. The batch's spreadsheet has all of them.`));
  const revoke = async (b) => {
    const action = async (query) => say(`${count((await ask('DELETE', path(b), {query})).revoked, 'code')} revoked.`);
    const done = await dialog({title: `Revoke codes of ${b.name}?`, submit: 'Revoke', action},
      hint('They stop working at once. ', !event.goods && 'Tickets that were bought with them stay valid.'),
      field('Only this code', 'code', {help: 'Empty: the whole batch'}), reasonField());
    if (done) await again();
  };
  return [
    card('Codes', table('Batches of codes', ['Batch', 'Terms', '#Codes', used, ''], batches.map((b) => [
      b.name, twoLines(...describe(event, b.terms)),
      twoLines(number(b.count), b.revoked > 0 && `${number(b.revoked)} revoked`), b.used,
      [rowButton('Show', b.name, async () => show(await get(path(b)))), sheetButtons(`codes-${b.name}`, path(b)),
        b.revoked < b.count && rowButton('Revoke', b.name, () => revoke(b))],
    ]), {empty: `No codes yet. A code opens a presale${
      event.goods ? ' or held-back stock' : ', held-back seats or a ticket type'}, or lowers a price.`})),
    card('Make codes', maker(event, allocations, async (batch) => { await again(); await show(batch); })),
  ];
}
