// Package till records the money that moves between the box office and the bank: deposits of takings, and payments of
// sales on invoice. The API and `stockd till` share it. The limits are enforced in ledger/functions/till.sql.
package till

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger/db"
	"ticketrush/ledger/money"
)

// Ledger lists the queries that this package runs.
type Ledger interface {
	TillDeposit(ctx context.Context, arg db.TillDepositParams) (db.TillDepositRow, error)
	TillInvoicePay(ctx context.Context, arg db.TillInvoicePayParams) (db.TillInvoicePayRow, error)
	TillReverse(ctx context.Context, id, original uuid.UUID, audit string, now time.Time) (db.TillReverseRow, error)
	TillBankEntries(ctx context.Context, begins, ends time.Time, id uuid.UUID) ([]db.TillBankEntriesRow, error)
	TillBalances(ctx context.Context, begins, ends time.Time) ([]db.TillBalancesRow, error)
	TillOpenInvoices(ctx context.Context, organiser string) ([]db.TillOpenInvoicesRow, error)
}

// Cause classifies an Error.
type Cause int

// The causes of an Error.
const (
	Invalid Cause = iota
	NotFound
	ReferenceTaken
	NotAllowed // the balance or the state of the entry forbids it
)

// Error is a rejected entry. Nothing was written.
type Error struct {
	Cause   Cause
	Field   string // if Invalid: amount, currency, method, reference or reason
	Message string
}

func (e *Error) Error() string { return e.Message }

func invalid(field, message string) error { return &Error{Invalid, field, message} }

func reject(cause Cause, format string, args ...any) error {
	return &Error{Cause: cause, Message: fmt.Sprintf(format, args...)}
}

// The result codes of the SQL functions.
const (
	codeRecorded = iota
	codeReplayed
	codeReferenceTaken
	codeTooLarge
	codeNotFound
	codeReversed
	codeWrongCurrency
	codeIsReversal
	codeRepaid
)

const (
	textMax = 200 // characters of a reference or a reason

	entryPrefix = "till_"
	orderPrefix = "ord_"
)

// Transfer is an amount that has reached or left the bank account.
type Transfer struct {
	Amount    int64 // minor units
	Currency  string
	Reference string
}

// Recorder writes entries in the name of a staff member. Each entry commits with its posting and its audit record. The
// methods' replay result is true if the entry already existed.
type Recorder struct {
	Ledger  Ledger
	Now     time.Time
	Actor   string
	KeyName string     // optional
	From    netip.Addr // optional
}

// Deposit records that takings have reached the bank. The method is cash or card.
func (r Recorder) Deposit(ctx context.Context, method string, t Transfer) (e Entry, replay bool, err error) {
	if method != "cash" && method != "card" {
		return e, false, invalid("method", "the method must be cash or card")
	}
	if t.Amount <= 0 {
		return e, false, invalid("amount", "the amount must be positive")
	}
	if err := t.normalize(); err != nil {
		return e, false, err
	}
	row, err := r.Ledger.TillDeposit(ctx, db.TillDepositParams{ID: uuid.New(), Method: method, Currency: t.Currency,
		Amount: t.Amount, Reference: t.Reference, Audit: r.audit(method + ", " + t.describe()), Now: r.Now})
	switch {
	case err != nil:
		return e, false, err
	case row.Code == codeTooLarge:
		return e, false, reject(NotAllowed, "the amount exceeds the %s takings that are not yet deposited, which are %s",
			method, formatAmount(row.Available, t.Currency))
	}
	return r.result(ctx, row.Code, row.Entry)
}

// PayInvoice records a payment of an order that the box office sold on invoice. A negative amount is a repayment of
// what the buyer has overpaid since a refund.
func (r Recorder) PayInvoice(ctx context.Context, order string, t Transfer) (e Entry, replay bool, err error) {
	if t.Amount == 0 {
		return e, false, invalid("amount", "the amount must not be zero")
	}
	if err := t.normalize(); err != nil {
		return e, false, err
	}
	row, err := r.Ledger.TillInvoicePay(ctx, db.TillInvoicePayParams{ID: uuid.New(), OrderID: parseID(order, orderPrefix),
		Currency: t.Currency, Amount: t.Amount, Reference: t.Reference, Audit: r.audit(t.describe()), Now: r.Now})
	switch {
	case err != nil:
		return e, false, err
	case row.Code == codeNotFound:
		return e, false, reject(NotFound, "no sale on invoice has this order ID; take it from the list of open invoices")
	case row.Code == codeWrongCurrency:
		return e, false, invalid("currency", "the currency must be that of the order")
	case row.Code == codeTooLarge && t.Amount > 0:
		return e, false, reject(NotAllowed, "the amount exceeds what the buyer owes, which is %s",
			formatAmount(row.Available, t.Currency))
	case row.Code == codeTooLarge:
		return e, false, reject(NotAllowed, "the amount exceeds what the buyer has overpaid, which is %s",
			formatAmount(row.Available, t.Currency))
	}
	return r.result(ctx, row.Code, row.Entry)
}

// Reverse cancels a mistaken deposit or invoice payment with an entry of the opposite amount, and returns that entry.
func (r Recorder) Reverse(ctx context.Context, entry, reason string) (e Entry, replay bool, err error) {
	if reason, err = normalizeLine("reason", reason); err != nil {
		return e, false, err
	}
	id := parseID(entry, entryPrefix)
	row, err := r.Ledger.TillReverse(ctx, uuid.New(), id, r.audit(entryPrefix+id.String()+": "+reason), r.Now)
	if err != nil {
		return e, false, err
	}
	return r.result(ctx, row.Code, row.Entry)
}

// result converts the remaining result codes to an entry or an error.
func (r Recorder) result(ctx context.Context, code int32, id uuid.UUID) (e Entry, replay bool, err error) {
	switch code {
	case codeRecorded, codeReplayed:
	case codeReferenceTaken:
		return e, false, reject(ReferenceTaken, "the reference belongs to the different entry %s%s; use another "+
			"reference, or reverse that entry first", entryPrefix, id)
	case codeReversed:
		return e, false, reject(ReferenceTaken, "the same entry, %s%s, was reversed; to record it again, use another "+
			"reference", entryPrefix, id)
	case codeNotFound:
		return e, false, reject(NotFound, "no deposit or invoice payment has this ID")
	case codeIsReversal:
		return e, false, reject(NotAllowed, "a reversal cannot be reversed; record the entry again with another reference")
	case codeRepaid:
		return e, false, reject(NotAllowed, "the payment was repaid to the buyer; reverse the repayment first")
	default:
		return e, false, fmt.Errorf("till entry %s: unknown result code %d", id, code)
	}
	rows, err := r.Ledger.TillBankEntries(ctx, r.Now, r.Now, id)
	if err != nil {
		return e, false, err
	}
	if len(rows) != 1 {
		return e, false, fmt.Errorf("till entry %s is missing from the ledger", id)
	}
	return newEntry(rows[0]), code == codeReplayed, nil
}

// audit returns the p_audit argument of the SQL functions.
func (r Recorder) audit(detail string) string {
	fields := map[string]string{"actor": r.Actor, "key": r.KeyName, "detail": detail}
	if r.From.IsValid() {
		fields["from"] = r.From.Unmap().WithZone("").String()
	}
	text, _ := json.Marshal(fields) // a map of strings always encodes
	return string(text)
}

func (t *Transfer) normalize() (err error) {
	if _, err := money.Exponent(t.Currency); err != nil {
		return invalid("currency", "the currency must be an ISO 4217 code, such as EUR")
	}
	t.Reference, err = normalizeLine("reference", t.Reference)
	return err
}

func (t *Transfer) describe() string { return formatAmount(t.Amount, t.Currency) + ": " + t.Reference }

func normalizeLine(field, text string) (string, error) {
	text = norm.NFC.String(strings.TrimSpace(text))
	if n := utf8.RuneCountInString(text); n == 0 || n > textMax || strings.ContainsFunc(text, unicode.IsControl) {
		return "", invalid(field, fmt.Sprintf("the %s must be one line of 1 to %d characters", field, textMax))
	}
	return text, nil
}

// parseID returns the zero UUID, which no row has, for an invalid ID.
func parseID(text, prefix string) uuid.UUID {
	id, err := uuid.Parse(strings.TrimPrefix(text, prefix))
	if err != nil {
		return uuid.Nil
	}
	return id
}

func formatAmount(minor int64, currency string) string {
	return money.Format(minor, currency) + " " + currency
}
