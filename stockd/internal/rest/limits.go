package rest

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

	"github.com/google/uuid"
	"golang.org/x/text/unicode/norm"

	"ticketrush/pass/account"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// AccountHeader carries a JWT from the organiser's site that identifies the logged-in buyer.
const AccountHeader = "X-Account-Token"

// Length limits of identity document numbers.
const (
	documentTextMax = 200 // characters before normalization
	documentMin     = 4   // letters and digits; a shorter value is a placeholder
	DocumentMax     = 100 // letters and digits
)

// DimensionNames maps each kind of purchase limit (per visitor, account, identity document, sale code, or buyer within
// a batch of codes) to its name in the API. "tid" is the visitor ID.
var DimensionNames = map[stock.Dimension]string{stock.DimensionTid: "tid", stock.DimensionAccount: "account",
	stock.DimensionDocument: "document", stock.DimensionCode: "code", stock.DimensionCodeBuyer: "code_buyer"}

// limitSubjects holds the opening words, such as "Your account has", of the error message that reports how much of a
// purchase limit a buyer has already used. It is keyed by the kind of limit.
var limitSubjects = map[stock.Dimension]string{stock.DimensionTid: "You have",
	stock.DimensionAccount:  "Your account has",
	stock.DimensionDocument: "One of the documents has", stock.DimensionCode: "This code was used for",
	stock.DimensionCodeBuyer: "With such codes you have"}

// limitUnits holds the words that follow the number when an error message states a purchase limit, as in "8 tickets per
// visitor". It is keyed by the kind of limit.
var limitUnits = map[stock.Dimension]string{
	stock.DimensionTid: "tickets per visitor", stock.DimensionAccount: "tickets per account",
	stock.DimensionDocument: "tickets per document", stock.DimensionCode: "tickets with this code",
	stock.DimensionCodeBuyer: "tickets per buyer with such codes",
}

// Pseudonym returns the key under which a purchase limit counts an account or identity document. The same name at the
// same event always yields the same key. The key is an HMAC under the nodes' secret, because a plain hash of a document
// number could be reversed by brute force.
func (s *Shared) Pseudonym(domain string, ev *Event, name string) uuid.UUID {
	mac := hmac.New(sha256.New, s.Pseudonyms)
	for _, part := range [][]byte{[]byte("ticketrush/api/v1/" + domain), ev.ID[:], []byte(name)} {
		mac.Write([]byte{byte(len(part) >> 8), byte(len(part))})
		mac.Write(part)
	}
	var id uuid.UUID
	copy(id[:], mac.Sum(nil))
	return id
}

// AccountName verifies the request's account token and returns its account, or "" if there is no token.
func (s *Shared) AccountName(r *http.Request) (string, error) {
	values := r.Header.Values(AccountHeader)
	switch {
	case len(values) == 0:
		return "", nil
	case len(values) > 1:
		return "", AccountProblem("malformed", AccountHeader+" was sent more than once.")
	case s.Accounts == nil:
		return "", AccountProblem("not-configured",
			"Account tokens cannot be verified: the operator must set account_keys_file. Without the header, limits apply "+
				"per visitor.")
	}
	name, err := s.Accounts.Account(values[0], s.Now())
	var fault *account.Fault
	if errors.As(err, &fault) {
		return "", AccountProblem(fault.Reason, fault.Detail)
	}
	return name, err
}

// AccountProblem returns the problem for an account token that is missing or not accepted.
func AccountProblem(reason, detail string) *problem.Problem {
	return problem.New(problem.AccountToken, detail).With("reason", reason).WithHeader("WWW-Authenticate", AccountHeader)
}

// NormalizeDocuments converts identity document numbers to a canonical form and validates their length. It applies
// NFKC, converts to upper case, maps look-alike characters to ASCII, and drops everything except letters and digits.
func NormalizeDocuments(texts []string) (documents []string, f problem.FieldErrors) {
	if len(texts) > stock.QuantityMax {
		f.Add("/buyer/documents", "At most %d documents are allowed.", stock.QuantityMax)
		return nil, f
	}
	for i, text := range texts {
		plain := normalizedDocument(text)
		if n := utf8.RuneCountInString(plain); utf8.RuneCountInString(text) > documentTextMax ||
			n < documentMin || n > DocumentMax {
			f.Add("/buyer/documents/"+strconv.Itoa(i),
				"Must have %d to %d letters and digits, and at most %d characters.", documentMin,
				DocumentMax, documentTextMax)
		}
		documents = append(documents, plain)
	}
	return documents, f
}

func normalizedDocument(text string) string {
	text = strings.ToValidUTF8(text, "\ufffd") // otherwise NFKC skips the text after an invalid byte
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

// asciiDigit converts a decimal digit of any script to its ASCII equivalent. It relies on Unicode encoding each
// script's digits as ten consecutive code points from 0 to 9. Some of these ranges directly follow each other.
func asciiDigit(digit rune) rune {
	zero := digit
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return '0' + (digit-zero)%10
}
