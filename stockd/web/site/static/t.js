// Accepts a ticket that somebody gives away, by a link or a code. The code is after the #, so that it never reaches a
// server's log; the script removes it from the address at once. After a reload or a sign-in, the API finds it in an
// HttpOnly cookie.
import {accountHeader, signInAt} from './account.js';
import {needCookies, post} from './api.js';
import {watchCancellation} from './cancellation.js';
import {$, make} from './dom.js';
import {ticketText} from './face.js';
import {buttons, eventOf, fail, say, toEvent} from './page.js';
import {takingKey} from './received.js';
import {sentences, t} from './text.js';
import {day, explain} from './words.js';

// Messengers make long dashes of short ones, and Japanese keyboards type wide letters.
const plain = (code) => code.normalize('NFKC').replace(/[\s\p{Dash}\p{Cf}ー]/gu, '').toUpperCase();

const decline = () => [t('accept.decline'), toEvent[1]];
const refusals = {
  'offer-accepted': ['accept.used', 'accept.used_lead'],
  'offer-over': ['accept.over', 'accept.over_lead'],
  void: ['ticket.void', 'ticket.void_lead'],
  'checked-in': ['accept.over', 'problem.ticket-refused.checked-in'],
  order: ['site.failed', 'accept.blocked'],
};

function showCancelled() {
  $('tickets').replaceChildren();
  $('form').hidden = true;
  say(t('sale.cancelled_title'), t('sale.refund_all'));
  buttons([]);
}

/** Says why there is no ticket, and asks for another code. */
function refuse(problem) {
  if (problem.body?.cancelled_at) return showCancelled();
  $('tickets').replaceChildren();
  const words = refusals[problem.body?.reason];
  $('form').hidden = true;
  if (words) {
    fail(...words.map((key) => t(key)));
    buttons([[t('site.find'), '/tickets'], [t('find.code'), ask], toEvent]);
  } else if (problem.status === 404 || problem.kind === 'invalid') {
    ask();
    fail(t('accept.unknown'), t('accept.unknown_lead'));
  } else {
    fail(t('site.failed'), explain(problem));
    buttons([[t('order.retry'), () => look($('code').value)]]);
  }
}

/** Asks for a code. */
function ask() {
  say(t('accept.title'), t('accept.ask'));
  $('form').hidden = false;
  buttons([]);
  $('code').focus();
}

/** Shows the ticket of a code; without one, the last ticket that this browser has seen. */
async function look(text) {
  let code = plain(text) || undefined;
  $('code').value = code ?? '';
  let offered;
  try {
    ({body: offered} = await post('/v1/ticket-offers', {code}));
  } catch (problem) {
    // This browser may have accepted it, and the answer was lost: the same request returns the ticket.
    if (problem.body?.reason === 'offer-accepted') return take(code, problem);
    return code || problem.kind !== 'invalid' ? refuse(problem) : ask();
  }
  code ??= offered.offer.code;
  $('form').hidden = true;
  const event = await eventOf(offered.event);
  if (event.cancelled_at) return showCancelled();
  watchCancellation(offered.event, showCancelled);
  $('tickets').replaceChildren(make('li', 'ticket', ticketText(offered, event)));
  const lead = t('accept.lead', {date: day(offered.offer.expires_at, event)});
  say(t('accept.title'), sentences(lead, offered.names === 'required' && t('accept.name')));
  const account = offered.needs_account ? await accountHeader() : {};
  if (offered.needs_account && !account['X-Account-Token']) return signIn();
  return buttons([[t('accept.accept'), () => take(code)], decline()]);
}

/** Moves a ticket from one account to another. */
function signIn() {
  say(t('accept.title'), t('accept.account'));
  buttons([signInAt() && [t('accept.sign_in'), signInAt()], decline()]);
}

/** Accepts the ticket, always with the same key. `refused` means that somebody has accepted it, perhaps from here. */
async function take(code, refused) {
  try {
    needCookies();
    const {body} = await post('/v1/ticket-transfers', {code}, {key: takingKey(), headers: await accountHeader()});
    location.replace(`/tickets?ticket=${body.id}`);
  } catch (problem) {
    if (problem.kind === 'account-token' && !refused) return signIn();
    return refuse(refused ?? problem);
  }
}

$('form').addEventListener('submit', (e) => {
  e.preventDefault();
  look($('code').value);
});

eventOf(); // until the ticket's event is known
const given = location.hash.slice(1).replaceAll('%20', ' ');
history.replaceState(null, '', location.pathname);
addEventListener('hashchange', () => location.reload()); // another link in the same tab
look(given);
