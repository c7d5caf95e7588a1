package finance

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"ticketrush/ledger/db"
)

// DayEnd is a setting for the time at which business days end. It applies from the day in the From field onwards.
type DayEnd struct {
	From  time.Time `json:"from"`      // midnight UTC of its first day; zero: the open day
	Zone  string    `json:"time_zone"` // IANA
	At    string    `json:"ends_at"`   // for example 04:00; before noon it means the next morning
	By    string    `json:"set_by"`
	SetAt time.Time `json:"set_at"`
}

// OpenDay is the open business day.
type OpenDay struct {
	Day  string    `json:"day"`
	Ends time.Time `json:"ends"` // in the time zone of the business
}

// DayEnds returns the end-of-day settings, sorted by the day on which they take effect, and the open business day.
// Without a setting, days end at midnight UTC.
func (d *Service) DayEnds(ctx context.Context) ([]DayEnd, OpenDay, error) {
	rows, err := d.ledger.BusinessDayEnds(ctx)
	if err != nil {
		return nil, OpenDay{}, err
	}
	all := make([]DayEnd, len(rows))
	zone := time.UTC
	open, ends, err := d.openDay(ctx, d.pool)
	if err != nil {
		return nil, OpenDay{}, err
	}
	for i, r := range rows {
		all[i] = DayEnd{From: r.FirstDay, Zone: r.TimeZone, At: r.EndsAt, By: r.SetBy, SetAt: r.SetAt.UTC()}
		if !r.FirstDay.After(open) {
			if zone, err = time.LoadLocation(r.TimeZone); err != nil {
				return nil, OpenDay{}, err
			}
		}
	}
	return all, OpenDay{Day: open.Format(day), Ends: ends.In(zone)}, nil
}

func (d *Service) openDay(ctx context.Context, tx db.DBTX) (open, ends time.Time, err error) {
	days, err := db.New(tx).BusinessDays(ctx)
	for _, b := range days {
		if !b.ClosedAt.Valid {
			return b.Day, b.EndsAt, err
		}
	}
	return open, ends, errors.Join(err, errors.New("the ledger has no open business day"))
}

// SetDayEnd changes the time at which business days end, starting with a day that is not closed. The previous day keeps
// its end time, so the first affected day is longer or shorter and the days stay contiguous. It returns ErrDay for an
// invalid setting.
func (d *Service) SetDayEnd(ctx context.Context, e DayEnd) error {
	at, err := time.Parse("15:04", e.At)
	if err != nil && e.At != "24:00" {
		return fmt.Errorf("%w: %q is not a time of day; write it as 04:00", ErrDay, e.At)
	}
	if _, err := time.LoadLocation(e.Zone); err != nil || e.Zone == "" || e.Zone == "Local" {
		return fmt.Errorf("%w: there is no time zone %q; write it as Europe/Berlin", ErrDay, e.Zone)
	}
	return d.inTx(ctx, nil, func(tx *sql.Tx) error {
		open, _, err := d.openDay(ctx, tx)
		if err != nil {
			return err
		}
		if e.From.IsZero() {
			e.From = open
		}
		code, err := db.New(tx).BusinessDaySet(ctx, e.From, e.Zone, at.Format("15:04"), e.By)
		switch {
		case err != nil:
			return err
		case code == 1:
			return fmt.Errorf("%w: %s is closed and stays as it is; %s is open", ErrDay, e.From.Format(day), open.Format(day))
		case code != 0:
			return fmt.Errorf("%w: %s would end before it begins; choose another time", ErrDay, e.From.Format(day))
		}
		return nil
	})
}

// Zone returns the business's time zone as of the given time, or UTC if none is set.
func (d *Service) Zone(ctx context.Context, at time.Time) (*time.Location, error) {
	return d.zone(ctx, d.pool, at)
}

func (d *Service) zone(ctx context.Context, tx db.DBTX, at time.Time) (*time.Location, error) {
	name, err := db.New(tx).BusinessZone(ctx, at)
	if err != nil {
		return nil, err
	}
	return time.LoadLocation(name)
}
