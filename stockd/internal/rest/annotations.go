package rest

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// Limits of a reference and of metadata. Lengths are in characters, and the size is that of all keys and values.
const (
	ReferenceMax     = 200
	metadataKeysMax  = 50
	metadataKeyMax   = 40
	metadataValueMax = 500
	metadataBytesMax = 4096
)

// CheckReference adds an error to f unless a reference is one line of 1 to ReferenceMax characters. References are
// identifiers of another system, so they are stored and compared exactly as sent.
func CheckReference(f *problem.FieldErrors, pointer, reference string) {
	if reference == "" || utf8.RuneCountInString(reference) > ReferenceMax ||
		strings.ContainsFunc(reference, unicode.IsControl) || strings.TrimSpace(reference) != reference {
		f.Add(pointer, "Must be one line of 1 to %d characters, without leading or trailing spaces.", ReferenceMax)
	}
}

// CheckAnnotations validates the optional reference and metadata of the object at a JSON pointer, and returns them in
// their stored form. It adds errors to f.
func CheckAnnotations(f *problem.FieldErrors, at string, reference *string,
	metadata map[string]string) order.Annotations {
	if reference != nil {
		CheckReference(f, at+"/reference", *reference)
	}
	doc, size := order.Annotations{Reference: StringValue(reference)}, 0
	if len(metadata) > metadataKeysMax {
		f.Add(at+"/metadata", "Must have at most %d keys, but has %d.", metadataKeysMax, len(metadata))
		return doc
	}
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		size += len(key) + len(metadata[key])
		if key == "" || utf8.RuneCountInString(key) > metadataKeyMax {
			f.Add(at+"/metadata", "Each key must have 1 to %d characters, unlike %.50q.", metadataKeyMax, key)
		} else if utf8.RuneCountInString(metadata[key]) > metadataValueMax {
			f.Add(at+"/metadata/"+pointerEscape.Replace(key), "Must have at most %d characters.", metadataValueMax)
		}
	}
	if size > metadataBytesMax {
		f.Add(at+"/metadata", "Keys and values must have at most %d bytes in total, but have %d.", metadataBytesMax, size)
	}
	if metadata != nil {
		doc.Metadata, _ = json.Marshal(metadata) // strings always encode
	}
	return doc
}

// MayAnnotate reports whether a request may set and see the reference and metadata of an event's holds and orders. That
// takes an API key with the role sell or support. key is the key that authorized the request, or nil if a token did.
func (s *Shared) MayAnnotate(r *http.Request, key *Key, ev *Event) (bool, error) {
	if key != nil {
		return true, nil
	}
	sent, ok, err := s.LookupKey(r)
	return ok && err == nil && sent.HasScope(ScopeSell, ScopeSupport) && sent.CoversEvent(ev), err
}

// AnnotationsNeedKey returns the problem for a reference or metadata in a request without an API key.
func AnnotationsNeedKey() error {
	return problem.New(problem.Forbidden, "reference and metadata require an API key with the role sell.")
}
