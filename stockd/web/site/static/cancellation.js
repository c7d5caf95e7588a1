// Detects the cancellation of an event while a page is open.
import {get} from './api.js';

const pollInterval = 30_000; // milliseconds

/**
 * Polls an event while the page is visible, until it is cancelled.
 * @param {string} id the event's ID or slug
 * @param {(cancelledAt: string) => void} onCancelled is called at most once
 * @returns {() => Promise<void>} a function that checks at once
 */
export function watchCancellation(id, onCancelled) {
  let cancelled = false;
  const check = async () => {
    if (cancelled || document.hidden) return;
    // The query avoids the cached response from which the page was built.
    const {body} = await get(`/v1/events/${id}?cancelled`).catch(() => ({body: {}}));
    if (cancelled || !body.cancelled_at) return;
    cancelled = true;
    onCancelled(body.cancelled_at);
  };
  setInterval(check, pollInterval);
  document.addEventListener('visibilitychange', check);
  return check;
}

/**
 * Returns a ticket as it will be once the cancellation has reached its order, which can take minutes.
 * @template {{state: string}} Ticket
 * @param {Ticket} ticket
 * @param {{cancelled_at?: string}} event
 */
export const voidIfCancelled = (ticket, event) => (event.cancelled_at && ticket.state === 'valid'
  ? {...ticket, state: 'void', void_reason: 'cancelled', offer: undefined} : ticket);
