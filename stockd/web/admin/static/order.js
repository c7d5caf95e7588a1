// One order as support sees it: buyer, mail, seats and payments, and how to get the tickets to the buyer.
import {ask, get, post, may, keepFresh} from './api.js';
import {billingFields} from './billing.js';
import {consentCard} from './consent.js';
import {element, div, badge, button, card, hint, link, redraw, say, table, twoLines, warnings} from './dom.js';
import {field, check, dialog, copyDialog, withSite} from './form.js';
import {cost, money, placeOf, when, zoneOf} from './format.js';
import {hasRefundableLines, readOrder, refundObstacle, refundOrder} from './refund.js';
import {papers} from './till.js';

export const spoken = (number) => number.replace(/.{4}\B/g, '$& ');
export const stateOf = ({state}, goods) =>
  badge({pending_payment: 'unpaid', issued: goods ? 'paid' : 'tickets_issued'}[state] ?? state);

const mailStates = {queued: 'Waiting to be sent', sent: 'Sent', failed: 'Not delivered. Check the address.'};
const paymentStates = {created: 'started', captured: 'paid', voided: 'cancelled'};
const refundStates = {decided: 'pending'};
const languages = new Intl.DisplayNames('en', {type: 'language'});

const facts = (pairs) => element('dl', {className: 'facts'}, Object.entries(pairs).map(([name, value]) =>
  value && div('', element('dt', {}, name), element('dd', {}, element('bdi', {}, value)))));

function buyerCard({order, event, found, refresh}) {
  const {buyer} = found;
  const path = `/v1/orders/${order.id}`;
  const mails = event.mail && !event.goods && order.state === 'issued';
  const send = async () => {
    await post(`${path}/mails`, {});
    say(`The tickets are on their way to ${found.buyer.email}.`);
  };
  const save = async ({email, again}) => {
    found.buyer = await ask('PATCH', `${path}/buyer`, {body: {email}});
    say('The address is saved.');
    if (again) await send();
  };
  const title = buyer.email ? 'Correct the address' : 'Add an address';
  const correct = () => dialog({title, submit: 'Save', action: save},
    hint('Make sure that you are talking to the buyer: this address can get the ', event.goods ? 'order.' : 'tickets.'),
    field('E-mail address', 'email', {inputMode: 'email', spellcheck: false, required: true, value: buyer.email}),
    mails && check('Send the tickets to it', 'again', {checked: true}));
  const share = async () => {
    let made;
    const make = async (site) => { made = {site, ...await post(`${path}/links`, {})}; };
    if (!await withSite('A link to this order', 'Show the link', make)) return;
    await copyDialog('A link to this order', `It works until ${when(made.expires_at)}.`, made.site + made.url);
  };
  const bill = async () => {
    const {billing} = await get(`${path}/billing`);
    const action = async (body) => {
      await ask('PUT', `${path}/billing`, {body});
      say('The billing details are saved.');
    };
    await dialog({title: 'Billing details', submit: 'Save', action},
      hint('They can change until the invoice is issued. Opening the receipt issues it.'), billingFields('', billing));
  };
  const act = (text, action, className = 'quiet') =>
    button(text, () => action().then(refresh), {className, ariaLabel: text});
  return card('Buyer',
    !buyer.name && !buyer.email && hint(buyer.unreadable
      ? 'The key that encrypted name and address is no longer in the secrets file. Tell your operator.'
      : 'No name or address is stored for this order.'),
    facts({
      'Name': buyer.name, 'E-mail address': buyer.email, 'Language': buyer.language && languages.of(buyer.language),
      'Tickets by mail': !event.goods
        && (event.mail ? mailStates[order.mail?.state] ?? 'No recent mail' : 'This shop sends no mail'),
    }),
    order.mail?.reason && warnings([order.mail.reason]),
    div('buttons', mails && buyer.email && act('Send the tickets again', send, 'primary'), act(title, correct),
      act('Make a link', share), act('Billing details', bill)));
}

function refundNote(refund) {
  if (refund.paid_directly) return 'Paid directly';
  return refund.rejected ? 'The provider rejected it. Tell your operator.'
    : refund.state === 'failed' && 'The provider could not send it yet.';
}

function cards(shown) {
  const {order, event: {goods}, refresh} = shown;
  const obstacle = refundObstacle(order);
  const refund = button('Refund', () => refundOrder(order.id).finally(refresh),
    {className: 'quiet small', ariaLabel: 'Refund'});
  const title = goods ? 'Items' : 'Seats';
  const amount = (minor) => money(minor, order.currency);
  return [
    buyerCard(shown),
    order.consent && consentCard(order.consent, shown.event),
    (order.reference || order.metadata) && card('Reference and metadata', facts({'Reference': order.reference}),
      order.metadata && facts(order.metadata)),
    card([title, stateOf(order, goods),
      may('box_office') && order.state === 'issued' && papers(order.id, order.number, goods),
      hasRefundableLines(order) && !obstacle && refund], obstacle && warnings([obstacle]),
      table(title, [goods ? 'Item' : 'Place', '#Price'], order.lines.map((l) => [
        twoLines([placeOf(l), [l.state, l.checked_in && 'checked_in', l.transferred && 'transferred']
          .map((state) => state && [' ', badge(state)])],
          [l.category, l.type, l.space].filter(Boolean).join(' · ')),
        amount(cost(l.price)),
      ]), {total: ['Total', amount(order.total)]})),
    card('Payments', table('Payments', ['What', 'State', 'Id', '#Amount'], [
      ...order.payments.map((p) =>
        [twoLines('Payment', p.provider), badge(paymentStates[p.state] ?? p.state), twoLines(p.id, p.reference),
          amount(order.total)]),
      ...(order.refunds ?? []).map((r) => [twoLines('Refund', r.reason),
        twoLines(badge(refundStates[r.state] ?? r.state), refundNote(r)), r.id, amount(-r.amount || 0)]),
    ], {empty: 'Nobody has started to pay.'})),
  ];
}

export async function orderPage({put, query, signal}) {
  const id = query.get('order');
  const found = (await post('/v1/order-searches', {text: id})).orders.find((o) => o.id === id);
  if (!found) throw new Error('The events of your key have no such order.');
  const event = await get(`/v1/events/${found.event}`);
  const host = element('div', {id: 'order', className: 'stack'});
  const refresh = async () => {
    const order = await readOrder(id);
    if (document.querySelector('dialog[open]')) return; // it gives the focus back to its button
    redraw(host, [order.version, order.lines, order.mail, order.payments, order.refunds, found],
      () => cards({order, event, found, refresh}));
  };
  await refresh();
  put(div('heading', div('',
    element('h1', {}, 'Order ', element('span', {className: 'whole'}, spoken(found.number))),
    hint(`${event.name}`, !event.goods && `, ${when(event.starts_at, zoneOf(event))}`,
      ` · ordered ${when(found.created_at)}`)),
  div('links', link('All buyers', `/admin/events?event=${event.slug}&tab=buyers`),
    link('Back to the search', '/admin/orders'))), host);
  keepFresh(signal, refresh);
}
