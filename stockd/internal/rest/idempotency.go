package rest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// Length limits of an Idempotency-Key.
const (
	keyLengthMin = 8
	keyLengthMax = 200
)

// IdempotencyKey parses the Idempotency-Key header. A UUID is used as is, so that operators can find it in the ledger;
// any other value is hashed. The value may be quoted, as in the IETF draft.
func IdempotencyKey(r *http.Request) (uuid.UUID, error) {
	values := r.Header.Values("Idempotency-Key")
	if len(values) == 0 {
		return uuid.UUID{}, problem.New(problem.KeyMissing,
			"Send Idempotency-Key: a new random UUID for each operation, and the same one for each retry.")
	}
	text := values[0]
	if len(values) > 1 || len(text) < keyLengthMin || len(text) > keyLengthMax ||
		strings.ContainsFunc(text, func(c rune) bool { return c < '!' || c > '~' }) {
		return uuid.UUID{}, problem.New(problem.KeyMissing,
			fmt.Sprintf("Idempotency-Key must be one value of %d to %d visible ASCII characters, preferably a UUID.",
				keyLengthMin, keyLengthMax))
	}
	if len(text) > 2 && text[0] == '"' && text[len(text)-1] == '"' {
		text = text[1 : len(text)-1]
	}
	if id, err := uuid.Parse(text); err == nil && len(text) == 36 && id != (uuid.UUID{}) {
		return id, nil
	}
	return HashID("key", []byte(text)), nil
}

// fingerprint hashes a request's operation, target and decoded body. White space and field order in the original JSON
// do not affect it.
func fingerprint(operation, target string, body any) (uuid.UUID, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return uuid.UUID{}, err
	}
	return HashID("fingerprint", []byte(operation), []byte(target), text), nil
}

// IdempotentRequest returns the scope, key and fingerprint that identify a write in the ledger.
func IdempotentRequest(r *http.Request, scope uuid.UUID, operation, target string, body any) (stock.Request, error) {
	key, err := IdempotencyKey(r)
	if err != nil {
		return stock.Request{}, err
	}
	sum, err := fingerprint(operation, target, body)
	return stock.Request{Scope: scope, Key: key, Fingerprint: sum}, err
}

// RequestID derives a UUID from a request's idempotency key and the key's scope (namespace). Retries get the same UUID,
// so it can identify the request, or the resource that it creates, in the ledger.
func RequestID(r stock.Request) uuid.UUID {
	h := sha256.New()
	h.Write(r.Scope[:])
	h.Write(r.Key[:])
	return uuid.UUID(h.Sum(nil)[:16])
}
