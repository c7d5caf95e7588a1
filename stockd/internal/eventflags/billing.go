package eventflags

import "strings"

// Billing holds the flags that name the recipient of an invoice.
type Billing struct {
	BillingName    string   `placeholder:"NAME" help:"Recipient of the invoice. Required with the other billing flags."`
	BillingAddress []string `placeholder:"LINE" sep:"none" help:"The recipient's address. Repeat for each line."`
	BillingCountry string   `placeholder:"COUNTRY" help:"The recipient's country."`
	BillingVATID   string   `name:"billing-vat-id" placeholder:"ID" help:"The recipient's VAT ID."`
}

// OrderRequest returns the body of the request that opens an order, or nil if no billing flag is set.
func (b *Billing) OrderRequest() any {
	address := strings.Join(b.BillingAddress, "\n")
	if b.BillingName+address+b.BillingCountry+b.BillingVATID == "" {
		return nil
	}
	return map[string]any{"buyer": map[string]any{"billing": map[string]string{
		"name": b.BillingName, "address": address, "country": b.BillingCountry, "vat_id": b.BillingVATID}}}
}
