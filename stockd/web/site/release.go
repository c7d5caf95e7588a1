package site

import "net/http"

// checkoutCookie names the cookie with the ID of the order that a browser without JavaScript is paying for. Only that
// order frees the visitor's waiting room slot, so that viewing an earlier order does not end the current visit. With
// JavaScript, the hold stored in the browser serves this purpose.
const checkoutCookie = "checkout"

// releaseSlot sets a response header that makes the edge free the visitor's waiting room slot. The edge ignores the
// header if the request has no pass. The visitor keeps their place in the queue, and with it their purchase limit.
// If the shop is behind several rooms, the room parameter selects one.
func releaseSlot(w http.ResponseWriter, room string) {
	w.Header().Set("Wr-Command", "release")
	if room != "" {
		w.Header().Set("Wr-Room", room)
	}
}

// releaseHandler handles POST /release?room=, which the tickets page calls to free the visitor's waiting room slot.
// It rejects cross-origin requests (CSRF), because browsers send the pass cookie with those too.
func releaseHandler() http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		releaseSlot(w, r.URL.Query().Get("room"))
		w.WriteHeader(http.StatusNoContent)
	}))
}

// beginCheckout records the order that the visitor is about to pay.
func beginCheckout(w http.ResponseWriter, order string) {
	http.SetCookie(w, &http.Cookie{Name: checkoutCookie, Value: order, Path: "/", HttpOnly: true,
		SameSite: http.SameSiteLaxMode})
}

// completeCheckout frees the visitor's waiting room slot if the paid order is the one that beginCheckout recorded. It
// does so only once per checkout.
func (s *shop) completeCheckout(w http.ResponseWriter, r *http.Request, o *orderDoc) {
	if c, err := r.Cookie(checkoutCookie); err != nil || c.Value != o.ID {
		return
	}
	clearCheckout(w, r)
	if !s.cfg.AllEvents {
		releaseSlot(w, "")
	} else if room := s.eventOrNone(r.Context(), o.Event).Room; room != "" {
		releaseSlot(w, room)
	}
}

// clearCheckout deletes the checkout cookie, if the request has one.
func clearCheckout(w http.ResponseWriter, r *http.Request) {
	if _, err := r.Cookie(checkoutCookie); err == nil {
		http.SetCookie(w, &http.Cookie{Name: checkoutCookie, Path: "/", MaxAge: -1})
	}
}
