package order_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/order"
)

var company = contact.Billing{Name: "Noether GmbH", Address: "Ringweg 1\n37073 Göttingen", VATID: "DE123456789"}

func TestBillingKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, open := w.emmysOrder()
	w.mustSucceed(open())
	if got, err := w.service.Billing(t.Context(), id); got != nil || err != nil {
		t.Errorf("an order without billing details has %v, %v", got, err)
	}
	w.mustSucceed(w.service.SetBilling(t.Context(), id, company))
	w.wantNotInDump("Ringweg", "DE123456789")
	sealed, err := w.ledger.BillingGet(t.Context(), id)
	w.mustSucceed(err)
	rotated := contact.NewBook(w.ledger, contact.Key("next"), pseudonyms)
	if got, err := rotated.OpenBilling(id, sealed); got != company || err != nil {
		t.Errorf("after a rotation: %v, %v", got, err)
	}
	lost := contact.NewBook(w.ledger, contact.Key("next"))
	if _, err := lost.OpenBilling(id, sealed); !errors.Is(err, contact.ErrNoKey) {
		t.Errorf("without the key: %v", err)
	}
	if got, err := rotated.OpenBilling(uuid.New(), sealed); err == nil {
		t.Errorf("the details can be decrypted for another order: %v", got)
	}
	w.mustExec("UPDATE ledger.billing SET sealed = (SELECT sealed FROM ledger.contacts WHERE order_id = $1)", id)
	if got, err := w.service.Billing(t.Context(), id); !errors.Is(err, contact.ErrNoKey) {
		t.Errorf("a contact passes for billing details: %v, %v", got, err)
	}
}

func TestBillingRetention(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	w := newWorld(t)
	paid := w.namedOrder()
	unpaid, open := w.emmysOrder()
	w.mustSucceed(open(), w.service.SetBilling(t.Context(), paid, company),
		w.service.SetBilling(t.Context(), unpaid, company))
	w.mustExec("UPDATE ledger.events SET starts_at = now() + '2400 hours', ends_at = now() + '2640 hours'")
	for _, tc := range []struct {
		days, keepBilling time.Duration
		paid, unpaid      error
	}{
		{6, 0, nil, nil}, {7, 365, nil, order.ErrBillingErased}, {199, 1, nil, order.ErrBillingErased},
		{474, 365, nil, order.ErrBillingErased}, {200, 0, order.ErrBillingErased, order.ErrBillingErased},
	} {
		_, err := w.ledger.Retain(t.Context(), ledger.Retention{Names: 90 * day, Billing: tc.keepBilling * day}, 10,
			w.now().Add(tc.days*day+time.Hour))
		w.mustSucceed(err)
		_, ofPaid := w.service.Billing(t.Context(), paid)
		_, ofUnpaid := w.service.Billing(t.Context(), unpaid)
		if !errors.Is(ofPaid, tc.paid) || !errors.Is(ofUnpaid, tc.unpaid) {
			t.Errorf("after %d days: paid %v, unpaid %v", tc.days, ofPaid, ofUnpaid)
		}
	}
}

// Details that were erased on request do not count again as those of an unpaid order.
func TestErasedBillingIsCountedOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.namedOrder()
	w.mustSucceed(w.service.SetBilling(t.Context(), id, company))
	erased, err := w.ledger.Erase(t.Context(), id, "tester", true, w.now())
	w.mustSucceed(err)
	ended, err := w.ledger.Retain(t.Context(), ledger.Retention{Names: time.Hour}, 10, w.now().Add(2*time.Hour))
	w.mustSucceed(err)
	if erased["billing"] != 1 || ended["billing"]+ended["unpaid_billing"] != 0 {
		t.Errorf("erased %v, then expired %v", erased, ended)
	}
}
