package api

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"ticketrush/pass/account"
	"ticketrush/stockd/stock"

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"
)

// accountHeader carries the JWT of the organiser's site that says who is logged in there.
const accountHeader = "X-Account-Token"

// Limits of what a buyer may be called.
const (
	documentTextMax = 200 // letters, as it is typed
	documentMin     = 4   // letters and digits: less is no document, but a field that was filled in to get on
	documentMax     = 100 // likewise
)

// limitDefault is the most tickets per visitor of an event with a waiting room that was created without such a
// limit, so that one pass does not buy all of them.
const limitDefault = 8

// limitsBody are the limits of a new event as they are sent: 0 is none, nil was left out.
type limitsBody struct {
	Tid      *int32 `json:"tid,omitempty"`
	Account  *int32 `json:"account,omitempty"`
	Document *int32 `json:"document,omitempty"`
}

// dimensions are the words for what a limit counts by.
var dimensions = map[stock.Dimension]string{stock.DimensionTid: "tid", stock.DimensionAccount: "account",
	stock.DimensionDocument: "document", stock.DimensionCode: "code", stock.DimensionCodeBuyer: "code_buyer"}

// limitOwners begin the sentence that says how far a limit is used up.
var limitOwners = map[stock.Dimension]string{stock.DimensionTid: "You have", stock.DimensionAccount: "Your account has",
	stock.DimensionDocument: "One of the documents has", stock.DimensionCode: "This code was used for",
	stock.DimensionCodeBuyer: "With such codes you have"}

// limitUnits say what a limit is for, where nothing of it is used up.
var limitUnits = map[stock.Dimension]string{
	stock.DimensionTid: "tickets per visitor", stock.DimensionAccount: "tickets per account",
	stock.DimensionDocument: "tickets per document", stock.DimensionCode: "tickets with this code",
	stock.DimensionCodeBuyer: "tickets per buyer with such codes",
}

// limitsDoc are the limits of an event as the API tells them.
type limitsDoc struct {
	Tid      int32 `json:"tid"` // 0: none, as the others
	Account  int32 `json:"account"`
	Document int32 `json:"document"`
}

func limitsOf(ev *event) limitsDoc {
	return limitsDoc{ev.Limits[stock.DimensionTid], ev.Limits[stock.DimensionAccount], ev.Limits[stock.DimensionDocument]}
}

// all are the limits by their dimension.
func (b *limitsBody) all() map[stock.Dimension]*int32 {
	return map[stock.Dimension]*int32{stock.DimensionTid: b.Tid, stock.DimensionAccount: b.Account,
		stock.DimensionDocument: b.Document}
}

func (b *limitsBody) check(f *faults) {
	for d, n := range b.all() {
		if n != nil && (*n < 0 || *n > limitMax) {
			f.add("/limits/"+dimensions[d], "0 to %d; 0 is no limit.", limitMax)
		}
	}
}

// of returns the limits of a new event with this waiting room. A limit per account also counts per visitor, so it
// replaces the default, unless there is also a limit per document.
func (b *limitsBody) of(room string) (limits stock.Limits) {
	for d, n := range b.all() {
		limits[d] = valueOr(n, 0)
	}
	if b.Tid == nil && room != "" && (limits[stock.DimensionAccount] == 0 || limits[stock.DimensionDocument] > 0) {
		limits[stock.DimensionTid] = limitDefault
	}
	return limits
}

// allow reports whether a stored event has these limits. One that was left out may be anything: so the same request
// stays the same event, also where an earlier version stored it without a limit.
func (b *limitsBody) allow(ev *event) bool {
	for d, n := range b.all() {
		if n != nil && *n != ev.Limits[d] {
			return false
		}
	}
	return true
}

// pseudonym is a key of a counter: the same for the same person at the same event, and meaningless without the nodes'
// secret. A plain hash would not do: numbers of documents are few enough to try them all.
func (s *server) pseudonym(domain string, ev *event, name string) uuid.UUID {
	mac := hmac.New(sha256.New, s.Pseudonyms)
	for _, part := range [][]byte{[]byte("ticketrush/api/v1/" + domain), ev.ID[:], []byte(name)} {
		mac.Write([]byte{byte(len(part) >> 8), byte(len(part))})
		mac.Write(part)
	}
	var id uuid.UUID
	copy(id[:], mac.Sum(nil))
	return id
}

// account is the account that the request's token names, empty without one.
func (s *server) account(r *http.Request) (string, error) {
	values := r.Header.Values(accountHeader)
	switch {
	case len(values) == 0:
		return "", nil
	case len(values) > 1:
		return "", accountProblem("malformed", accountHeader+" is there several times.")
	case s.Accounts == nil:
		return "", accountProblem("not-configured",
			"The nodes have no keys to check account tokens with; whoever runs them sets account_keys_file. Without the "+
				"header limits count per visitor.")
	}
	name, err := s.Accounts.Account(values[0], s.Now())
	var fault *account.Fault
	if errors.As(err, &fault) {
		return "", accountProblem(fault.Reason, fault.Detail)
	}
	return name, err
}

func accountProblem(reason, detail string) *problem {
	return refuse(kindAccountToken, detail).with("reason", reason).set("WWW-Authenticate", accountHeader)
}

// normalizedDocuments reads numbers of documents as people write them: compatibility forms are made plain (NFKC),
// letters large, look-alikes ASCII, and everything that is neither letter nor digit is left out.
func normalizedDocuments(texts []string) (documents []string, f faults) {
	if len(texts) > stock.QuantityMax {
		f.add("/buyer/documents", "At most %d.", stock.QuantityMax)
		return nil, f
	}
	for i, text := range texts {
		plain := normalizedDocument(text)
		if n := utf8.RuneCountInString(plain); utf8.RuneCountInString(text) > documentTextMax ||
			n < documentMin || n > documentMax {
			f.add("/buyer/documents/"+strconv.Itoa(i), "%d to %d letters and digits, at most %d characters.", documentMin,
				documentMax, documentTextMax)
		}
		documents = append(documents, plain)
	}
	return documents, f
}

func normalizedDocument(text string) string {
	text = strings.ToValidUTF8(text, "\ufffd") // else NFKC leaves what follows a broken byte as it is
	return strings.Map(func(c rune) rune {
		switch {
		case unicode.IsDigit(c):
			return asciiDigit(c)
		case unicode.IsLetter(c):
			return cmp.Or(latinLookalikes[c], c)
		}
		return -1
	}, strings.ToUpper(norm.NFKC.String(text)))
}

// latinLookalikes maps Cyrillic and Greek capitals to the Latin letters of the same shape.
var latinLookalikes = map[rune]rune{
	// Cyrillic
	'Ѕ': 'S', 'І': 'I', 'Ј': 'J', 'А': 'A', 'В': 'B', 'Е': 'E', 'К': 'K', 'М': 'M', 'Н': 'H', 'О': 'O', 'Р': 'P',
	'С': 'C', 'Т': 'T', 'У': 'Y', 'Х': 'X', 'Ү': 'Y', 'Һ': 'H', 'Ӏ': 'I', 'Ԛ': 'Q', 'Ԝ': 'W',
	// Greek
	'Α': 'A', 'Β': 'B', 'Ε': 'E', 'Ζ': 'Z', 'Η': 'H', 'Ι': 'I', 'Κ': 'K', 'Μ': 'M', 'Ν': 'N', 'Ο': 'O', 'Ρ': 'P',
	'Τ': 'T', 'Υ': 'Y', 'Χ': 'X', 'Ϳ': 'J', 'Ϝ': 'F',
}

// asciiDigit converts a decimal digit of any script. Unicode encodes each set of digits as a run from 0 to 9, and
// some runs are adjacent.
func asciiDigit(digit rune) rune {
	zero := digit
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return '0' + (digit-zero)%10
}
