// Package stripe implements the Stripe payment provider with direct HTTP calls to version 1 of Stripe's API.
//
// A payment is a Checkout Session whose PaymentIntent uses manual capture. The buyer authorises the payment on Stripe's
// page, the seats are sold, and only then is the money captured. With Config.ImmediateMethods, methods such as iDEAL
// capture immediately; the seats are already pinned by then, and a payment that cannot be applied to its order is
// refunded.
//
//	Create   POST /v1/checkout/sessions           returns the pay URL; the session ID is the payment's ref
//	Capture  POST /v1/payment_intents/ID/capture
//	Void     POST /v1/checkout/sessions/ID/expire if unpaid, otherwise POST /v1/payment_intents/ID/cancel
//	Refund   POST /v1/refunds                     full or partial
//	Status   GET  /v1/checkout/sessions/ID        expands the PaymentIntent and its charge
//
// Stripe creates the PaymentIntent only when the buyer starts to pay, and most events identify a payment by the
// PaymentIntent's ID. Every object therefore carries our IDs as metadata, and session events report the PaymentIntent's
// ID as a second reference, which the order service stores.
//
// Other systems may share the account. Events with another cluster's metadata are ignored, and those without our
// metadata are marked order.Message.Shared.
//
// Only a permanent rejection of a create, capture or refund request is final (order.ErrDeclined). After any other
// error, such as a timeout, a rate limit, a server error or an authentication failure, the outcome is unknown. Every
// POST has an Idempotency-Key.
//
// Sources: docs.stripe.com/api, /webhooks, /currencies, /error-low-level, /payments/place-a-hold-on-a-payment-method.
package stripe
