package api

import (
	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/admin"
)

// Key is an API key.
type Key ledger.APIKey

// OperatorSeries is the invoice series of events without an organiser.
const OperatorSeries = rest.OperatorSeries

// Roles returns the names of the roles that an API key can have.
func Roles() []string { return admin.Roles() }

// IsSlug reports whether text is a valid slug: 1 to 63 lowercase letters, digits and dashes, without a leading dash.
func IsSlug(text string) bool { return rest.IsSlug(text) }

// EventID parses an event ID with the prefix evt_.
func EventID(name string) (uuid.UUID, bool) { return rest.EventID(name) }
