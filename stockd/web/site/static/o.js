// Opens an order on this device by its link. The secret is after the #, so that it never reaches a server's log; the
// script removes it from the address at once.
import {needCookies, post, Problem} from './api.js';
import {buttons, eventOf, fail, toEvent} from './page.js';
import {t} from './text.js';
import {explain} from './words.js';

const link = location.hash.slice(1);
history.replaceState(null, '', location.pathname);
addEventListener('hashchange', () => location.reload()); // another link in the same tab

async function openOrder() {
  try {
    if (!link) throw new Problem(403);
    needCookies();
    const {body} = await post('/v1/order-links', {link});
    location.replace(`/tickets?order=${body.id}`);
  } catch (problem) {
    eventOf(); // for the page's header
    const [expired, broken] = [problem.status === 410, [400, 403, 404, 422].includes(problem.status)];
    if (expired) fail(t('link.expired'), t('link.expired_lead'));
    else if (broken) fail(t('link.broken'), t('link.broken_lead'));
    else fail(t('site.failed'), explain(problem));
    buttons([expired || broken ? [t('site.find'), '/tickets?all'] : [t('order.retry'), openOrder], toEvent]);
  }
}

openOrder();
