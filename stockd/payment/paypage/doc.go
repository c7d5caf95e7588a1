// Package paypage renders the payment page of the sandbox provider. Its buttons simulate a bank: success, decline, slow
// or late authorisation, duplicate or lost webhooks, disputes and failing refunds. The page uses only HTML forms, so
// that any test or browser can pay. Package sandbox implements the actions.
package paypage
