// Package site is the demo's storefront: a landing page, the shop behind the waiting room, and the tickets page.
//
// It is also an example client of the public API. It therefore uses plain HTML, CSS and JavaScript modules without a
// build step, and makes only calls that any other site could make. Its parts are:
//
//	static/api.js           API requests: idempotency keys, problem documents, retries
//	static/availability.js  live counts and seat states, streamed or polled
//	static/map.js           the seat map; house.js holds its data, view.js pans and zooms, seats.js draws a section
//	static/choice.js        best available, chosen seats or standing; chips.js filters, bar.js shows the summary
//	static/party.js         quantities per ticket type
//	static/place.js         labels of seats and areas
//	static/kept.js          confirms wheelchair spaces that the visitor did not request
//	static/hold.js          hold, countdown, extend, release
//	static/again.js         retries a hold while all tickets are held
//	static/checkout.js      order, payment, redirect
//	static/order.js         an order after payment: its state, tickets and link for another device
//	static/unpaid.js        an order before payment; deadline.js shows the remaining time
//	static/offer.js         replacement seats for an order that was paid too late
//	static/ticket.js        one ticket; give.js, return.js and holder.js are its actions
//	static/t.js             accepts a ticket transfer
//	static/embed/           <ticketrush-map>, the seat map for other sites, which embed.go bundles
//	static/text.js          translations from static/locales, in the language that language.go selects
//	static/words.js         a message and remedy for every problem type
//	plain.go                checkout with HTML forms, for browsers without JavaScript
//	release.go              frees the buyer's waiting-room slot after payment
//	assets.go               bundles and minifies the modules at startup
//
// The waiting room protects only /buy/; the paths /, /tickets, /o/ and /t/ are public. The tickets page is unprotected
// because a buyer's pass may expire during the payment.
package site
