package rest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"ticketrush/internal/venuetime"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest/problem"
)

// Limits on the size and nesting depth of request bodies.
const (
	BodyMax      = 64 << 10
	ChartBodyMax = chart.BodyMax
	depthMax     = 16
)

// ReadBody reads a request body of at most limit bytes and checks that it has one of the given media types. A body that
// BufferBody has buffered can be read repeatedly.
func ReadBody(w http.ResponseWriter, r *http.Request, limit int64,
	types ...string) (body []byte, contentType string, err error) {
	if taken, ok := r.Body.(*bufferedBody); ok {
		body = taken.text
	} else if body, err = io.ReadAll(http.MaxBytesReader(w, r.Body, limit)); err != nil {
		var tooLarge *http.MaxBytesError
		if errors.As(err, &tooLarge) {
			return nil, "", problem.New(problem.TooLarge, fmt.Sprintf("The request body exceeds the limit of %d bytes.", limit))
		}
		return nil, "", problem.New(problem.Malformed, "The request body is truncated.").WithCause(err)
	}
	if bytes.HasPrefix(body, []byte("\x1f\x8b")) && r.Header.Get("Content-Encoding") != "" {
		return nil, "", problem.New(problem.UnsupportedMediaType,
			"Compressed bodies are not supported. Send the body without Content-Encoding.")
	}
	text := r.Header.Get("Content-Type")
	if text == "" && len(body) == 0 || slices.Contains(types, text) {
		return body, text, nil
	}
	contentType, parameters, err := mime.ParseMediaType(text)
	if err == nil {
		for _, t := range types {
			charset := parameters["charset"]
			if contentType == t && (charset == "" || strings.EqualFold(charset, "utf-8")) {
				return body, contentType, nil
			}
		}
	}
	return nil, "", problem.New(problem.UnsupportedMediaType, "Send "+strings.Join(types, " or ")+" in UTF-8.").
		WithHeader("Accept",
			strings.Join(types, ", "))
}

// DecodeBody decodes a JSON request body into the struct that the "to" parameter points to. If the body is optional, an
// empty body is accepted and leaves the struct unchanged.
func DecodeBody(w http.ResponseWriter, r *http.Request, to any, optional bool) error {
	body, _, err := ReadBody(w, r, BodyMax, "application/json")
	if err != nil {
		return err
	}
	if len(bytes.TrimSpace(body)) == 0 {
		if optional {
			return nil
		}
		return problem.New(problem.Malformed, "The request body is empty.")
	}
	return DecodeJSON(body, to)
}

// DecodeJSON decodes body into the value that the "to" parameter points to. Unlike encoding/json, it rejects unknown
// and duplicate fields and matches names case-sensitively. Its errors identify each invalid field by a JSON pointer.
// After an *InvalidTextError, the value is fully decoded; after any other error its contents are undefined.
func DecodeJSON(body []byte, to any) error {
	if err := checkShape(body); err != nil {
		return err
	}
	if v, ok := to.(VenueBody); ok {
		return v.decode(body)
	}
	err := json.Unmarshal(body, to)
	if _, broken := errors.AsType[*json.SyntaxError](err); broken {
		return syntaxProblem(body)
	}
	c := checker{rest: body}
	if err := c.value(c.token(), reflect.TypeOf(to).Elem(), "", 0); err != nil {
		return err
	}
	if len(c.errs) > 0 {
		return problem.Validation(c.errs...)
	}
	if msg, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return problem.InvalidField("/"+strings.ReplaceAll(msg.Field, ".", "/"),
			"Invalid value for this field: "+msg.Value+".")
	}
	if err != nil {
		return problem.InvalidField("", err.Error())
	}
	if len(c.textErrs) > 0 {
		return &InvalidTextError{problem.Validation(c.textErrs...)}
	}
	return nil
}

// syntaxProblem returns the problem for a body that is not valid JSON, with the offset of the error.
func syntaxProblem(body []byte) *problem.Problem {
	d := json.NewDecoder(bytes.NewReader(body))
	for depth := 0; ; {
		token, err := d.Token()
		if err != nil {
			return problem.New(problem.Malformed, fmt.Sprintf("Invalid JSON near byte %d.", d.InputOffset())).WithCause(err)
		}
		switch token {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if depth == 0 {
			return problem.New(problem.Malformed, "Unexpected data after the JSON value.")
		}
		if depth > depthMax+1 {
			return depthProblem()
		}
	}
}

func depthProblem() *problem.Problem {
	return problem.New(problem.Malformed, fmt.Sprintf("The JSON is nested deeper than %d levels.", depthMax))
}

// checker validates syntactically valid JSON against a Go type.
type checker struct {
	rest     []byte // unread input
	errs     problem.FieldErrors
	textErrs problem.FieldErrors // strings that cannot be stored

	local []localTime // times without a UTC offset
}

func (c *checker) addError(pointer, detail string) { c.errs.Add(pointer, "%s", detail) }

// token returns the next quoted string, number, literal or bracket. It skips white space, commas and colons.
func (c *checker) token() []byte {
	text := bytes.TrimLeft(c.rest, " \t\r\n,:")
	end := 1
	switch text[0] {
	case '{', '}', '[', ']':
	case '"':
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		end++
	default:
		if end = bytes.IndexAny(text, " \t\r\n,]}"); end < 0 {
			end = len(text)
		}
	}
	c.rest = text[end:]
	return text[:end]
}

// unquoted decodes a JSON string token.
func unquoted(token []byte) (text string) {
	if inside := token[1 : len(token)-1]; bytes.IndexByte(inside, '\\') < 0 && utf8.Valid(inside) {
		return string(inside)
	}
	_ = json.Unmarshal(token, &text) // the syntax was already checked
	return text
}

// value checks that the JSON value starting at the given token fits the Go type t. A nil type accepts any value; this
// is used to skip the contents of an unknown field.
func (c *checker) value(token []byte, t reflect.Type, pointer string, depth int) error {
	if depth > depthMax {
		return depthProblem()
	}
	for t != nil && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch token[0] {
	case '[':
		return c.array(t, pointer, depth)
	case '{':
		return c.object(t, pointer, depth)
	case 'n':
		if t != nil {
			c.addError(pointer, "null is not allowed; omit the field instead.")
		}
	case '"':
		text := unquoted(token)
		if msg := CheckText(text, token); msg != "" {
			c.textErrs.Add(pointer, "%s", msg)
		}
		if (t == timeType || t == optionalTimeType) && venuetime.IsLocal(text) {
			c.local = append(c.local, localTime{text: text, pointer: pointer, size: len(token), rest: len(c.rest)})
		}
		c.text(text, t, pointer)
	default:
		c.scalar(token, t, pointer)
	}
	return nil
}

func (c *checker) array(t reflect.Type, pointer string, depth int) error {
	var element reflect.Type
	if t != nil {
		if t.Kind() == reflect.Slice {
			element = t.Elem()
		} else {
			c.addError(pointer, "An array is not allowed here.")
		}
	}
	i := 0
	for token := c.token(); token[0] != ']'; token = c.token() {
		if err := c.value(token, element, pointer+"/"+strconv.Itoa(i), depth+1); err != nil {
			return err
		}
		i++
	}
	return nil
}

func (c *checker) object(t reflect.Type, pointer string, depth int) error {
	var known map[string]reflect.Type
	switch {
	case t == nil, t.Kind() == reflect.Map:
	case t.Kind() == reflect.Struct && t != timeType:
		known = fieldsOf(t)
	default:
		c.addError(pointer, "An object is not allowed here.")
		t = nil
	}
	seen := map[string]bool{}
	for token := c.token(); token[0] != '}'; token = c.token() {
		name := unquoted(token)
		at := pointer + "/" + pointerEscape.Replace(name)
		field, ok := known[name]
		if t != nil && t.Kind() == reflect.Map {
			field = t.Elem()
			if msg := CheckText(name, token); msg != "" {
				c.textErrs.Add(at, "%s", msg)
			}
		} else if t != nil && !ok {
			c.addError(at, "Unknown field.")
		}
		if seen[name] {
			c.addError(at, "Duplicate field.")
		}
		seen[name] = true
		if err := c.value(c.token(), field, at, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) text(text string, t reflect.Type, pointer string) {
	switch {
	case t == nil:
	case t == timeType:
		if _, err := time.Parse(time.RFC3339, text); err != nil {
			c.addError(pointer, "Must be a time with a UTC offset, such as 2026-12-24T20:00:00+01:00 or 2026-12-24T19:00:00Z.")
		}
	case t.Kind() != reflect.String:
		c.addError(pointer, "A string is not allowed here.")
	}
}

// scalar checks a number or boolean against t.
func (c *checker) scalar(token []byte, t reflect.Type, pointer string) {
	switch {
	case t == nil:
	case token[0] == 't' || token[0] == 'f':
		if t.Kind() != reflect.Bool {
			c.addError(pointer, "A boolean is not allowed here.")
		}
	case t == amountType: // validated by Amount.MinorUnits, which needs the currency
	case t == percentType: // validated by Percent.Or
	case t.Kind() == reflect.Float64:
		if _, err := strconv.ParseFloat(string(token), 64); err != nil {
			c.addError(pointer, "The number is too large.")
		}
	case t.Kind() < reflect.Int || t.Kind() > reflect.Int64: // bodies have no unsigned fields
		c.addError(pointer, "A number is not allowed here.")
	default:
		if _, err := strconv.ParseInt(string(token), 10, t.Bits()); err != nil {
			c.addError(pointer, "Must be a whole number within the field's range.")
		}
	}
}

var amountType, percentType = reflect.TypeFor[Amount](), reflect.TypeFor[Percent]()

var pointerEscape = strings.NewReplacer("~", "~0", "/", "~1")

// fieldCache caches the results of fieldsOf. It maps reflect.Type to map[string]reflect.Type.
var fieldCache sync.Map

// fieldsOf returns the types of a struct's fields by JSON name.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	if found, ok := fieldCache.Load(t); ok {
		return found.(map[string]reflect.Type)
	}
	members := make(map[string]reflect.Type, t.NumField())
	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			members[name] = f.Type
		}
	}
	fieldCache.Store(t, members)
	return members
}
