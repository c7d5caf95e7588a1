package ledger

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// About holds the information about an event that is shown to visitors.
type About struct {
	Description string
	Picture     string        // digest of the image; empty if there is none
	DoorsBefore time.Duration // how long before the start the doors open; 0 if unknown
}

// EventSettings holds an event's options for a shop with its own checkout.
type EventSettings struct {
	Goods                          bool // it sells SKUs, without a start or tickets; fixed at its creation
	KeyHolds                       bool // only API keys may create holds
	ExternalInvoices, ExternalMail bool // externally paid orders get invoices, and mail
}

// FormerTerms holds the prices and the refund deadline that an event had before a change. They still apply to holds
// that were created before that change.
type FormerTerms struct {
	Tiers        []Tier
	RefundsUntil time.Time
}

// Difference shows one field of an event before and after a change, formatted for display.
type Difference struct {
	Member string `json:"member"`
	From   string `json:"from"`
	To     string `json:"to"`
}

// EventChange records who changed an event, and which fields.
type EventChange struct {
	Request     uuid.UUID // the same for each retry
	Actor       string
	Differences []Difference
	// NewTerms makes EventUpdate archive the current terms, which existing holds keep, and store the event's prices.
	NewTerms bool
	Picture  []byte // new image for EventUpdate; nil keeps the current one
}

// EventUpdate writes the mutable fields of an event and returns its new version. It returns ErrStale if the stored
// version is not e.Ver.
func (l *DB) EventUpdate(ctx context.Context, e Event, change EventChange) (newVer int32, err error) {
	differences, err := json.Marshal(change.Differences)
	if err != nil {
		return 0, err
	}
	err = l.inTx(ctx, func(tx *db.Queries) error {
		if change.NewTerms {
			if err := tx.TermsEnd(ctx, int32(e.ID), e.Ver); err != nil {
				return err
			}
		}
		newVer, err = tx.EventUpdate(ctx, e.updateParams())
		if errors.Is(err, sql.ErrNoRows) {
			return ErrStale
		}
		if err == nil && change.NewTerms {
			err = insertTiers(ctx, tx, e.ID, e.Tiers)
		}
		if err == nil && change.Picture != nil {
			err = tx.PictureSet(ctx, e.ID, change.Picture)
		}
		if err == nil {
			err = tx.EventChangeInsert(ctx, e.ID, newVer, change.Request, change.Actor, differences)
		}
		if err != nil {
			return err
		}
		return tx.CatalogBump(ctx)
	})
	return newVer, err
}

func (e *Event) updateParams() db.EventUpdateParams {
	return db.EventUpdateParams{
		ID: e.ID, Ver: e.Ver, State: e.State, Name: e.Name, Venue: e.Venue, Description: e.About.Description,
		Picture: e.About.Picture, DoorsBeforeS: int32(e.About.DoorsBefore / time.Second), TimeZone: e.TimeZone,
		OpensAt: nullTime(e.OpensAt), EndsAt: nullTime(e.EndsAt), SalesUntil: nullTime(e.SalesUntil),
		RefundsUntil: nullTime(e.RefundsUntil), TypeAccess: e.TypeAccess, KeyHolds: e.Settings.KeyHolds,
		ExternalInvoices: e.Settings.ExternalInvoices, ExternalMail: e.Settings.ExternalMail, TypeDays: e.TypeDays,
		HoldTtlS: int32(e.HoldTTL / time.Second), MaxHoldTtlS: int32(e.MaxHoldTTL / time.Second),
		LimitTid: e.Limits[stock.DimensionTid], LimitAccount: e.Limits[stock.DimensionAccount],
		LimitDocument: e.Limits[stock.DimensionDocument], MoreLimits: e.Limits[firstExtraLimit:],
	}
}

// EventChanges returns the changes that EventUpdate made after the given version, oldest first.
func (l *DB) EventChanges(ctx context.Context, event stock.EventID, after int32) ([]EventChange, error) {
	rows, err := l.EventChangeList(ctx, event, after)
	if err != nil {
		return nil, err
	}
	changes := make([]EventChange, len(rows))
	for i, r := range rows {
		changes[i] = EventChange{Request: r.Request, Actor: r.Actor}
		if err := json.Unmarshal(r.Differences, &changes[i].Differences); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// addFormerTerms loads the earlier prices and refund deadlines of events. It also repairs a race: the caller reads an
// event's row before its prices, so the prices may be newer. If so, addFormerTerms replaces them with the prices that
// match the row's version.
func (l *DB) addFormerTerms(ctx context.Context, numbers []int32, of func(stock.EventID) *Event) error {
	rows, err := l.FormerTermsList(ctx, numbers)
	if err != nil {
		return err
	}
	for _, r := range rows {
		e, terms := of(r.Event), FormerTerms{RefundsUntil: r.RefundsUntil.Time}
		if err := json.Unmarshal(r.Prices, &terms.Tiers); err != nil {
			return err
		}
		if r.Terms < e.Terms {
			e.Former = append(e.Former, terms)
		} else if r.Terms == e.Terms {
			e.Tiers = terms.Tiers
		}
	}
	return nil
}

// HoldTerms returns the price list version and the discount that apply to a hold, even if the hold has ended.
func (l *DB) HoldTerms(ctx context.Context, hold uuid.UUID) (stock.Terms, error) {
	r, err := l.HoldGet(ctx, hold)
	if err != nil {
		return stock.Terms{}, err
	}
	return stock.TermsOf(storedHold(r.LedgerHold).Quotas), nil
}
