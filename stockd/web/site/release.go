package site

import "net/http"

// checkoutCookie names the cookie with the ID of the order that a browser without JavaScript is paying for. Only that
// order frees the visitor's waiting room slot, so that viewing an earlier order does not end the current visit. With
// JavaScript, the hold stored in the browser serves this purpose.
const checkoutCookie = "checkout"

// releaseSlot sets a response header that makes the edge free the visitor's waiting room slot. The edge ignores the
// header if the request has no pass. The visitor keeps their place in the queue, and with it their purchase limit.
func releaseSlot(w http.ResponseWriter) { w.Header().Set("Wr-Command", "release") }

// releaseHandler handles POST /release, which the tickets page calls to free the visitor's waiting room slot. It
// rejects cross-origin requests (CSRF), because browsers send the pass cookie with those too.
func releaseHandler() http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		releaseSlot(w)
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
func completeCheckout(w http.ResponseWriter, r *http.Request, order string) {
	if c, err := r.Cookie(checkoutCookie); err == nil && c.Value == order {
		releaseSlot(w)
		clearCheckout(w, r)
	}
}

// clearCheckout deletes the checkout cookie, if the request has one.
func clearCheckout(w http.ResponseWriter, r *http.Request) {
	if _, err := r.Cookie(checkoutCookie); err == nil {
		http.SetCookie(w, &http.Cookie{Name: checkoutCookie, Path: "/", MaxAge: -1})
	}
}
