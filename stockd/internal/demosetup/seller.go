package demosetup

import (
	"context"
	"net/http"

	"ticketrush/client/shop"
)

const (
	sampleTerms = `These are sample terms. The demo sells no real tickets and takes no real money.

1. Contract
Your order is binding once the payment is confirmed. Prices include fees and tax.

2. Admission
Each ticket admits one person. Keep its code to yourself, because the first scan counts.

3. Cancellation
If the event is cancelled, we refund the full price to your means of payment.`

	samplePrivacy = `This is a sample privacy notice.

We store your name and e-mail address to deliver your tickets and to answer your questions. The demo deletes them ` +
		`with its database.`

	sampleImprint = `Demo Arena Ltd
1 Example Street
VAT ID XX000000000

This company does not exist. See https://example.org for its imaginary site.`
)

// addSeller gives the demo's events a seller. It does not require consent, so that the manual's API examples work.
func addSeller(ctx context.Context, api *shop.Client) error {
	type page map[string]string
	_, _, err := api.Do(ctx, shop.Call{Method: http.MethodPut, Path: "/v1/sellers/house",
		Header: map[string]string{"If-Match": `"0"`},
		Body: map[string]any{"name": "Demo Arena Ltd", "address": "1 Example Street", "email": "tickets@example.org",
			"sender_name": "Harbour Arena", "terms": page{"text": sampleTerms}, "privacy": page{"text": samplePrivacy},
			"imprint": page{"text": sampleImprint}}})
	if shop.Is(err, "stale-version") { // the ledger of an earlier run has a seller
		return nil
	}
	return err
}
