package problem

import "fmt"

// MaxFieldErrors is the maximum number of field errors in one response.
const MaxFieldErrors = 20

// FieldErrors collects the validation errors of a request.
type FieldErrors []FieldError

// Add appends a field error, unless the list already has MaxFieldErrors entries.
func (f *FieldErrors) Add(pointer, format string, args ...any) {
	if len(*f) < MaxFieldErrors {
		*f = append(*f, FieldError{pointer, fmt.Sprintf(format, args...)})
	}
}

// FieldError describes one invalid field. Pointer is a JSON pointer or the name of a query parameter.
type FieldError struct {
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`
}

// Validation returns the problem for a well-formed request with invalid fields.
func Validation(errs ...FieldError) *Problem {
	p := New(Invalid, "")
	if len(errs) > 0 {
		p.Detail = errs[0].Detail
	}
	return p.With("errors", errs)
}

// InvalidField returns a validation problem for one field or query parameter.
func InvalidField(pointer, detail string) *Problem {
	return Validation(FieldError{Pointer: pointer, Detail: detail})
}
