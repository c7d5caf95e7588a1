package order

import (
	"context"
	"encoding/json"

	"github.com/google/uuid"
)

// Annotations is a shop's own data on a hold or an order. An order copies its hold's when it is opened.
type Annotations struct {
	Reference string          `json:"reference,omitempty"`
	Metadata  json.RawMessage `json:"metadata,omitempty"` // an object of strings
}

// IsZero reports whether there is neither a reference nor metadata.
func (a Annotations) IsZero() bool { return a.Reference == "" && a.Metadata == nil }

type holdAnnotations struct {
	hold uuid.UUID
	Annotations
}

// AnnotateHold stores the fields of a that are set, unless the hold already has an order.
func (s *Service) AnnotateHold(ctx context.Context, hold uuid.UUID, a Annotations) error {
	_, err := s.annotations.Do(ctx, holdAnnotations{hold, a})
	return err
}

func (s *Service) annotateHolds(ctx context.Context, all []holdAnnotations) ([]struct{}, error) {
	ids, references, metadata := make([]uuid.UUID, len(all)), make([]string, len(all)), make([]string, len(all))
	for i, a := range all {
		ids[i], references[i], metadata[i] = a.hold, a.Reference, string(a.Metadata)
	}
	return make([]struct{}, len(all)), s.ledger.HoldsAnnotate(ctx, ids, references, metadata)
}

// HoldAnnotations returns the annotations of an existing hold.
func (s *Service) HoldAnnotations(ctx context.Context, hold uuid.UUID) (Annotations, error) {
	row, err := s.ledger.HoldGet(ctx, hold)
	return Annotations{row.LedgerHold.Reference.String, row.LedgerHold.Metadata.RawMessage}, err
}
