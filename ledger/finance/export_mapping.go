package finance

import (
	"cmp"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lib/pq"
	"golang.org/x/text/width"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/table"
)

// AccountMapBytesMax is the maximum file size of an account mapping.
const AccountMapBytesMax = 2 << 20

// Limits of a row of an account mapping, in characters.
const (
	targetMax     = 100
	targetNameMax = 200
)

// accountFamilies lists the first four digits of all accounts, as in docs/finance/accounts.md.
var accountFamilies = []string{"1000", "1100", "1200", "1300", "1400", "2200", "2300", "2400", "2410", "2500", "2900",
	"4000", "4100", "5100", "5200", "5300"}

var accountMapLayout = table.Layout{Name: "account mapping", LeadingZeros: true, Columns: []table.Column{
	{Name: "account", Also: []string{"ledger account", "ticketrush account", "source account"}},
	{Name: "target", Also: []string{"target account", "maps to", "GL account"}},
	{Name: "target_name", Also: []string{"name"}, Optional: true},
}}

// AccountMap maps the ledger's accounts to a user's chart of accounts.
type AccountMap struct {
	targets map[string]string // by account or family
	names   map[string]string // by target
	lines   map[string]int    // by account or family
	sha256  string            // of the file
}

// target returns the target of an account, or else of its family. It returns "" if neither is mapped.
func (m *AccountMap) target(account string) string {
	family, _, _ := strings.Cut(account, ":")
	return cmp.Or(m.targets[account], m.targets[family])
}

// ReadAccountMap parses a table with the columns account, target and, optionally, target_name. The warnings list the
// skipped lines. Invalid rows are reported as a *table.Error.
func ReadAccountMap(src table.Source) (m *AccountMap, warnings []string, err error) {
	if src.Size() > AccountMapBytesMax {
		return nil, nil, fmt.Errorf("the file is larger than %d MB: save only the sheet with the mapping",
			AccountMapBytesMax>>20)
	}
	m = &AccountMap{targets: map[string]string{}, names: map[string]string{}, lines: map[string]int{}}
	hasTarget := false
	limits := table.Limits{Unpacked: 32 << 20, Text: 4 << 20}
	notes, err := limits.Read(src, []table.Layout{accountMapLayout}, func(row *table.Row) {
		hasTarget = hasTarget || identifier(row, "target") != ""
		account, why := parseAccount(identifier(row, "account"))
		switch {
		case why != "":
			row.Fail("account", "%s", why)
		case m.lines[account] != 0:
			row.Fail("account", "is already mapped in line %d: delete one of the rows", m.lines[account])
		default:
			m.lines[account] = row.Line()
			m.addTarget(row, account)
		}
	})
	if len(m.lines) > 1 && !hasTarget {
		return nil, nil, errors.New("the column target is empty: enter your account in each row, and delete the rows " +
			"that you do not need")
	}
	if err != nil {
		return nil, nil, err
	}
	if len(m.targets) == 0 {
		return nil, nil, errors.New("the table has a header and no rows")
	}
	for _, note := range notes {
		warnings = append(warnings, note.String())
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(src, 0, src.Size())); err != nil {
		return nil, nil, err
	}
	m.sha256 = hex.EncodeToString(sum.Sum(nil))
	return m, warnings, nil
}

// UnknownAccounts returns a warning for each row of a mapping whose account the ledger does not have, in the order of
// the lines. It returns none if m is nil, or if the service is restricted to an organiser.
func (d *Service) UnknownAccounts(ctx context.Context, m *AccountMap) (warnings []string, err error) {
	if m == nil || d.organiser != "" {
		return nil, nil
	}
	unknown := maps.Clone(m.lines)
	template, err := ExportOptions{Kind: "accounts", Format: "csv"}.plan()
	if err != nil {
		return nil, err
	}
	err = d.inTx(ctx, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error {
		events, err := db.New(tx).EventStamps(ctx) // the template omits the accounts of events
		if err != nil {
			return err
		}
		for i := range events {
			delete(unknown, fmt.Sprint("2400:", events[i].ID))
			delete(unknown, fmt.Sprint("2410:", events[i].ID))
		}
		_, err = template.stream(ctx, tx, []any{pq.Array(accountFamilies)}, func(cells [][]byte) error {
			delete(unknown, string(cells[0]))
			return nil
		})
		return err
	})
	if err != nil {
		return nil, err
	}
	byLine := func(a, b string) int { return cmp.Compare(unknown[a], unknown[b]) }
	for _, account := range slices.SortedFunc(maps.Keys(unknown), byLine) {
		warnings = append(warnings, fmt.Sprintf("line %d: the ledger has no account %s, so the row is not used; check "+
			"its spelling", unknown[account], account))
	}
	return warnings, nil
}

// addTarget records the target of a row. If several rows name one target differently, the first name applies.
func (m *AccountMap) addTarget(row *table.Row, account string) {
	target, name := identifier(row, "target"), row.Text("target_name")
	switch {
	case target == "":
		row.Fail("target", "is empty: enter your account for %s, or delete the row", account)
	case utf8.RuneCountInString(target) > targetMax || strings.ContainsFunc(target, unicode.IsControl):
		row.Fail("target", "must be one line of at most %d characters", targetMax)
	case utf8.RuneCountInString(name) > targetNameMax:
		row.Fail("target_name", "must have at most %d characters", targetNameMax)
	default:
		m.targets[account], m.names[target] = target, cmp.Or(m.names[target], name)
	}
}

// identifier returns a cell with an account, without the apostrophe that marks it as text in a spreadsheet.
func identifier(row *table.Row, column string) string {
	return strings.TrimPrefix(width.Fold.String(row.Label(column)), "'")
}

var (
	// A spreadsheet takes 2300:7 for hours and minutes, and saves it as 2300:07:00.
	durationAccount = regexp.MustCompile(`^(\d{4}:\d\d):00$`)
	ownerPattern    = regexp.MustCompile(`^[a-z0-9][a-z0-9_.-]{0,62}$`)
)

// parseAccount returns an account or family as the ledger spells it, or the reason why it is invalid.
func parseAccount(text string) (account, why string) {
	family, suffix, exact := strings.Cut(durationAccount.ReplaceAllString(text, "$1"), ":")
	family, suffix = strings.TrimSpace(family), strings.ToLower(strings.TrimSpace(suffix))
	switch {
	case text == "":
		return "", "is empty: enter an account of the ledger, or delete the row"
	case !slices.Contains(accountFamilies, family):
		return "", "is not an account of the ledger; these begin with " + strings.Join(accountFamilies, ", ")
	case !exact:
		return family, ""
	}
	switch family {
	case "1100", "2200":
		if !ownerPattern.MatchString(suffix) {
			return "", "must end with the name of a provider or organiser, as in 1100:stripe"
		}
	case "2300":
		rate, err := stock.ParseTaxRate(suffix)
		if err != nil {
			return "", "must end with a tax rate from 0 to 100 with at most three decimals, as in 2300:19"
		}
		suffix = rate.String()
	case "2400", "2410":
		event, err := strconv.ParseUint(suffix, 10, 31)
		if err != nil || event == 0 {
			return "", "must end with the number of an event, as in " + family + ":12"
		}
		suffix = strconv.FormatUint(event, 10)
	default:
		return "", "has no subaccounts: write " + family
	}
	return family + ":" + suffix, ""
}
