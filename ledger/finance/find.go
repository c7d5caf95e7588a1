package finance

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
)

// searchKey is a parsed identifier that a user copied from a page, a receipt or a provider's list.
type searchKey struct {
	text   string // in lower case, trimmed
	hex    string // an id without prefix and dashes, or its end; "": no id
	series string // of an invoice; "": any
	no     int64  // of an invoice; 0: no invoice
}

// hexMin is the minimum number of hex digits in a search for part of an ID. The shop shows the last 12 digits.
const hexMin = 6

var (
	labelPrefix = regexp.MustCompile(`^(?:order|ticket|payment|refund|invoice|credit note|receipt)[ :#]+`)
	idText      = regexp.MustCompile(`^(?:[a-z]{3,4}_)?([0-9a-f]+)$`)
	invoiceText = regexp.MustCompile(`^(?:([a-z0-9-]*[a-z0-9])[ -]+)?([0-9]{1,18})$`)
)

// parseSearchKey parses a search string. It accepts an order number as the shop shows it; an order ID (ord_…); the ID
// of a ticket, payment or refund, with or without its prefix; a provider's payment reference; or an invoice number. It
// ignores case, spaces and a leading label word.
func parseSearchKey(typed string) searchKey {
	typed = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsPrint(r): // copied text often includes invisible characters
			return -1
		}
		return unicode.ToLower(r)
	}, typed)
	n := searchKey{text: strings.Trim(typed, " #")}
	n.text = strings.TrimSpace(labelPrefix.ReplaceAllString(n.text, ""))
	if id := idText.FindStringSubmatch(strings.NewReplacer("-", "", " ", "").Replace(n.text)); id != nil &&
		len(id[1]) >= hexMin && len(id[1]) <= 32 {
		n.hex = id[1]
	}
	if i := invoiceText.FindStringSubmatch(n.text); i != nil {
		n.series = i[1]
		n.no, _ = strconv.ParseInt(i[2], 10, 64) // at most 18 digits
	}
	return n
}

// find returns a table of all records that match an identifier, or nil if there are none.
func (d *Service) find(ctx context.Context, tx *sql.Tx, typed string) (*Table, error) {
	n, verbatim := parseSearchKey(typed), strings.TrimSpace(typed)
	if verbatim == "" {
		return nil, nil
	}
	found, err := readTable(ctx, tx, "found", "What has this number", db.FinanceFind, n.hex, cmp.Or(n.text, verbatim),
		verbatim, n.no, n.series, d.organiser, pageRows+1)
	if err != nil || len(found.Rows) == 0 {
		return nil, err
	}
	return found, nil
}

// ErrManyOrders means that an identifier matches several orders.
var ErrManyOrders = errors.New("several orders have this number")

// Order returns the ID of the order that matches an identifier. It accepts the same identifiers as Detail. It returns
// ErrNoDetail if no order matches. If several match, it returns an ErrManyOrders that lists them.
func (d *Service) Order(ctx context.Context, typed string) (uuid.UUID, error) {
	if !utf8.ValidString(typed) || strings.ContainsRune(typed, 0) {
		return uuid.Nil, fmt.Errorf("%q: %w", typed, ErrNoDetail)
	}
	var ids []string
	err := d.onSnapshot(ctx, func(tx *sql.Tx) error {
		found, err := d.find(ctx, tx, typed)
		if found != nil {
			for _, lead := range found.Leads {
				if id, ok := strings.CutPrefix(lead, "order "); ok && !strings.Contains(strings.Join(ids, " "), id) {
					ids = append(ids, id)
				}
			}
		}
		return err
	})
	switch {
	case err != nil:
		return uuid.Nil, err
	case len(ids) == 0:
		return uuid.Nil, fmt.Errorf("%q: %w", typed, ErrNoDetail)
	case len(ids) > 1:
		return uuid.Nil, fmt.Errorf("%q: %w: %s", typed, ErrManyOrders, strings.Join(ids, ", "))
	}
	return uuid.Parse(ids[0])
}
