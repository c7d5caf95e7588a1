// One sign-in and one navigation for all pages.
import {me, may, signOut} from './api.js';
import {counterPage} from './counter.js';
import {$, element, fill, button, link, say} from './dom.js';
import {eventsPage} from './events.js';
import {financePage} from './finance.js';
import {keysPage} from './keys.js';
import {livePage} from './live.js';
import {ordersPage} from './orders.js';
import {sellerPage} from './seller.js';
import {endSession, forgetSession, onSessionChange, resumeSession, startSession} from './session.js';

const pages = [
  {path: '/admin', title: 'Live', roles: ['ops'], open: livePage},
  {path: '/admin/events', title: 'Events', roles: ['support', 'gate', 'finance'], open: eventsPage},
  {path: '/admin/orders', title: 'Orders', roles: ['support'], open: ordersPage},
  {path: '/admin/counter', title: 'Counter', roles: ['box_office'], open: counterPage},
  {path: '/admin/finance', title: 'Finance', roles: ['finance'], open: financePage},
  {path: '/admin/seller', title: 'Seller', roles: ['organiser'], open: sellerPage},
  {path: '/admin/keys', title: 'Keys', roles: ['organiser'], open: keysPage},
];
let shown = new AbortController();

function leave() {
  shown.abort();
  shown = new AbortController();
  for (const dialog of document.querySelectorAll('dialog[open]')) dialog.close();
}

const mayLeave = () => !document.querySelector('[data-unsaved]') || confirm('Leave without saving your changes?');

function go(address) {
  history.pushState(null, '', address);
  scrollTo(0, 0);
  say('');
  return show();
}

/** Shows the page of the address. A page gets put for its content, and a signal that ends when it is left. */
async function show() {
  if (!me) return;
  leave();
  const {signal} = shown;
  const mine = pages.filter((p) => may(...p.roles));
  let page = mine.find((p) => p.path === location.pathname);
  if (!mine.length) {
    endSession();
    return door('This key is for a program: its role has no page.');
  }
  if (!page) {
    page = may('organiser') ? mine[0] : mine.at(-1);
    history.replaceState(null, '', page.path);
  }
  fill($('pages'), mine.map((p) => link(p.title, p.path, p === page)));
  const put = (...content) => {
    signal.throwIfAborted();
    fill($('board'), content);
    $('board').ariaBusy = null;
    const heading = $('board').querySelector('h1');
    document.title = `${heading.textContent} · ticketrush`;
    heading.tabIndex = -1;
    ([...$('board').querySelectorAll('nav [aria-current]')].at(-1) ?? heading).focus({preventScroll: true});
  };
  $('board').ariaBusy = 'true';
  try {
    await page.open({put, signal, go, again: show, query: new URLSearchParams(location.search)});
  } catch (e) {
    if (signal.aborted) return;
    if (e.name !== 'Error') reportError(e);
    put(element('div', {className: 'card'}, element('h1', {}, 'This page did not load'),
      element('p', {role: 'alert'}, e.message), element('p', {}, button('Try again', show))));
  }
}

function frame() {
  $('sign-in').hidden = Boolean(me);
  for (const id of ['board', 'sign-out', 'pages']) $(id).hidden = !me;
  $('who').textContent = [me?.person, me?.organiser].filter(Boolean).join(' · ');
}

/** Shows the sign-in form, and leaves nothing of the person on the page. */
function door(error = '') {
  leave();
  signOut();
  frame();
  fill($('board'));
  say('');
  document.title = 'Sign in · ticketrush';
  $('sign-error').textContent = error;
  $('key').focus();
}

/** Opens the pages of the stored session. If the server is unavailable, the session stays for the next reload. */
async function resume() {
  try {
    await resumeSession();
  } catch (problem) {
    return door(problem.message);
  }
  if (!me) return door();
  frame();
  return show();
}

$('sign-in').onsubmit = (e) => {
  e.preventDefault();
  startSession($('key').value.trim()).then((lasting) => {
    frame();
    if (!lasting) say('You are signed in only in this tab, until you reload it.');
    show();
  }, (problem) => door(problem.message));
  $('key').value = '';
};
$('sign-out').onclick = () => {
  if (!mayLeave()) return;
  endSession();
  door();
};
addEventListener('refused', (e) => {
  forgetSession();
  door(e.detail);
});
onSessionChange(() => {
  door();
  resume();
});
addEventListener('popstate', show);
addEventListener('click', (e) => {
  const a = e.target.closest('a[href^="/admin"]');
  if (!a || e.ctrlKey || e.metaKey || e.shiftKey) return;
  e.preventDefault();
  if (mayLeave()) go(a.href);
});
resume();
