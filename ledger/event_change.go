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

// About is what an event tells its visitors.
type About struct {
	Description string
	Picture     string        // the picture's digest; "": none
	DoorsBefore time.Duration // before the start; 0: not known
}

// FormerTerms are the prices and the right to a refund that an event had.
type FormerTerms struct {
	Tiers        []Tier
	RefundsUntil time.Time
}

// Difference is one member of an event before and after a change, for people.
type Difference struct {
	Member string `json:"member"`
	From   string `json:"from"`
	To     string `json:"to"`
}

// EventChange says who changed what of an event.
type EventChange struct {
	Request     uuid.UUID // the same for each repetition
	Actor       string
	Differences []Difference
	// NewTerms makes EventUpdate keep the stored terms for the holds that have them, and write the event's prices.
	NewTerms bool
	Picture  []byte // for EventUpdate; nil: it stays
}

// EventUpdate writes what may change of an event if its version is still e.Ver; ErrStale if not.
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
		newVer, err = tx.EventUpdate(ctx, e.update())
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

func (e *Event) update() db.EventUpdateParams {
	return db.EventUpdateParams{
		ID: e.ID, Ver: e.Ver, State: e.State, Name: e.Name, Venue: e.Venue, Description: e.About.Description,
		Picture: e.About.Picture, DoorsBeforeS: int32(e.About.DoorsBefore / time.Second), TimeZone: e.TimeZone,
		OpensAt: nullTime(e.OpensAt), EndsAt: nullTime(e.EndsAt), SalesUntil: nullTime(e.SalesUntil),
		RefundsUntil: nullTime(e.RefundsUntil), TypeAccess: e.TypeAccess,
		HoldTtlS: int32(e.HoldTTL / time.Second), MaxHoldTtlS: int32(e.MaxHoldTTL / time.Second),
		LimitTid: e.Limits[stock.DimensionTid], LimitAccount: e.Limits[stock.DimensionAccount],
		LimitDocument: e.Limits[stock.DimensionDocument], MoreLimits: e.Limits[ownLimits:],
	}
}

// EventChanges reads what EventUpdate has changed after a version, the oldest first.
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

// addFormerTerms completes events whose rows and prices were read, in this order. Prices that changed between the two
// readings are replaced by those of the row's version.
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

// HoldTerms reads the terms of a hold, also of one that has ended.
func (l *DB) HoldTerms(ctx context.Context, hold uuid.UUID) (stock.Terms, error) {
	r, err := l.HoldGet(ctx, hold)
	if err != nil {
		return stock.Terms{}, err
	}
	return stock.TermsOf(storedHold(r.LedgerHold).Quotas), nil
}
