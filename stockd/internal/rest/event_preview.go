package rest

import (
	"net/http"
	"time"

	"ticketrush/stockd/order"
)

const purposePreview = "preview"

// PreviewToken returns a token that lets its holder read the event's description and image, even of a draft. It is
// valid until the given time, and only while the key is.
func (s *Shared) PreviewToken(ev *Event, key Key, until time.Time) string {
	return s.Tokens.Bind(purposePreview, order.BoundToken{ID: ev.ID, Key: key.ID, Until: until})
}

// hasPreviewToken reports whether the query parameter "preview" is a valid token for the event.
func (s *Shared) hasPreviewToken(r *http.Request, ev *Event) (bool, error) {
	token, ok := s.Tokens.OpenBound(purposePreview, r.URL.Query().Get("preview"))
	if !ok || token.ID != ev.ID || !s.Now().Before(token.Until) {
		return false, nil
	}
	key, err := s.validKey(r.Context(), token.Key)
	return key != nil, err
}
