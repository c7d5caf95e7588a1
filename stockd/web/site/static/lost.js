// Mails the orders of an address again. The answer is the same for each address, so nobody learns who has bought.
import {post} from './api.js';
import {$} from './dom.js';
import {run, write} from './page.js';
import {t} from './text.js';

/** Shows the form if the event's tickets are mailed; returns whether it does. */
export function offerMail(event) {
  $('lost').hidden = !event.mail;
  $('lost').onsubmit = (e) => {
    e.preventDefault();
    run($('lost-send'), $('lost-says'), async () => {
      const email = $('lost-email').value.trim();
      await post(`/v1/events/${event.id}/lost-tickets`, {email});
      write($('lost-says'), t('find.sent', {email}));
    });
  };
  return Boolean(event.mail);
}
