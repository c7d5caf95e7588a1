// Package fake is an in-memory Stripe API for tests. It implements Checkout Sessions, manually captured PaymentIntents
// and refunds as Stripe documents them, including idempotency keys, error responses and signed events. It supports
// fault injection.
//
// It imports nothing from this module, so that it shares no assumptions with the provider under test. Production code
// must not use it.
package fake
