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

// Limits of bodies.
const (
	BodyMax      = 64 << 10
	ChartBodyMax = chart.BodyMax
	depthMax     = 16
)

// ReadBody reads at most limit bytes of a body of one of the types; JSON is the first of them. One that BufferBody has
// read may be read again.
func ReadBody(w http.ResponseWriter, r *http.Request, limit int64,
	types ...string) (body []byte, contentType string, err error) {
	if taken, ok := r.Body.(*bufferedBody); ok {
		body = taken.text
	} else if body, err = io.ReadAll(http.MaxBytesReader(w, r.Body, limit)); err != nil {
		var tooLarge *http.MaxBytesError
		if errors.As(err, &tooLarge) {
			return nil, "", problem.New(problem.TooLarge, fmt.Sprintf("At most %d bytes are read here.", limit))
		}
		return nil, "", problem.New(problem.Malformed, "The body ended before its end.").WithCause(err)
	}
	if bytes.HasPrefix(body, []byte("\x1f\x8b")) && r.Header.Get("Content-Encoding") != "" {
		return nil, "", problem.New(problem.UnsupportedMediaType,
			"Compressed bodies are not read. Send the body without Content-Encoding.")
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

// DecodeBody reads a JSON body into to, a pointer to a struct. Only an optional body may be left out; then to stays as
// it is.
func DecodeBody(w http.ResponseWriter, r *http.Request, to any, optional bool) error {
	body, _, err := ReadBody(w, r, BodyMax, "application/json")
	if err != nil {
		return err
	}
	if len(bytes.TrimSpace(body)) == 0 {
		if optional {
			return nil
		}
		return problem.New(problem.Malformed, "The body is empty.")
	}
	return DecodeJSON(body, to)
}

// DecodeJSON is stricter than encoding/json: names are exact, known and not repeated, and nothing follows the value.
// Its errors name each fault by a JSON pointer. With a *InvalidTextError error the body was read all the same; with
// others to has any value.
func DecodeJSON(body []byte, to any) error {
	if err := checkShape(body); err != nil {
		return err
	}
	if v, ok := to.(VenueBody); ok {
		return v.decode(body)
	}
	err := json.Unmarshal(body, to)
	if _, broken := errors.AsType[*json.SyntaxError](err); broken {
		return notJSON(body)
	}
	c := checker{rest: body}
	if err := c.value(c.token(), reflect.TypeOf(to).Elem(), "", 0); err != nil {
		return err
	}
	if len(c.faults) > 0 {
		return problem.Validation(c.faults...)
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return problem.InvalidField("/"+strings.ReplaceAll(wrong.Field, ".", "/"),
			"This does not fit here: "+wrong.Value+".")
	}
	if err != nil {
		return problem.InvalidField("", err.Error())
	}
	if len(c.texts) > 0 {
		return &InvalidTextError{problem.Validation(c.texts...)}
	}
	return nil
}

// notJSON says where a body is not JSON.
func notJSON(body []byte) *problem.Problem {
	d := json.NewDecoder(bytes.NewReader(body))
	for depth := 0; ; {
		token, err := d.Token()
		if err != nil {
			return problem.New(problem.Malformed, fmt.Sprintf("This is not JSON, near byte %d.", d.InputOffset())).WithCause(err)
		}
		switch token {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		if depth == 0 {
			return problem.New(problem.Malformed, "Something follows the JSON value.")
		}
		if depth > depthMax+1 {
			return tooDeep()
		}
	}
}

func tooDeep() *problem.Problem {
	return problem.New(problem.Malformed, fmt.Sprintf("The JSON is nested deeper than %d.", depthMax))
}

// checker compares JSON, which has to be valid, with a type.
type checker struct {
	rest   []byte // of the JSON, after the last token
	faults problem.FieldErrors
	texts  problem.FieldErrors // strings that cannot be stored

	local []localTime // times without an offset from UTC
}

func (c *checker) fault(pointer, detail string) { c.faults.Add(pointer, "%s", detail) }

// token returns the next string with its quotes, number, word or bracket. It skips what separates tokens.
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

// unquoted is the text of a JSON string.
func unquoted(token []byte) (text string) {
	if inside := token[1 : len(token)-1]; bytes.IndexByte(inside, '\\') < 0 && utf8.Valid(inside) {
		return string(inside)
	}
	_ = json.Unmarshal(token, &text) // it is valid
	return text
}

// value checks the value that begins with a token. A nil type takes anything: what is inside an unknown member is only
// read.
func (c *checker) value(token []byte, t reflect.Type, pointer string, depth int) error {
	if depth > depthMax {
		return tooDeep()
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
			c.fault(pointer, "null is not a value here; leave the member out.")
		}
	case '"':
		text := unquoted(token)
		if wrong := CheckText(text, token); wrong != "" {
			c.texts.Add(pointer, "%s", wrong)
		}
		if (t == timeType || t == timeOrNoneType) && venuetime.IsLocal(text) {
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
			c.fault(pointer, "An array does not fit here.")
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
	if t != nil {
		if t.Kind() == reflect.Struct && t != timeType {
			known = fieldsOf(t)
		} else {
			c.fault(pointer, "An object does not fit here.")
			t = nil
		}
	}
	seen := map[string]bool{}
	for token := c.token(); token[0] != '}'; token = c.token() {
		name := unquoted(token)
		at := pointer + "/" + pointerEscape.Replace(name)
		field, ok := known[name]
		if t != nil && !ok {
			c.fault(at, "There is no such member.")
		}
		if seen[name] {
			c.fault(at, "The member is there twice.")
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
			c.fault(pointer, "This is not a time with its offset from UTC. Write it as 2026-12-24T20:00:00+01:00, or as "+
				"2026-12-24T19:00:00Z.")
		}
	case t.Kind() != reflect.String:
		c.fault(pointer, "A string does not fit here.")
	}
}

// scalar checks a number, true or false.
func (c *checker) scalar(token []byte, t reflect.Type, pointer string) {
	switch {
	case t == nil:
	case token[0] == 't' || token[0] == 'f':
		if t.Kind() != reflect.Bool {
			c.fault(pointer, "true and false do not fit here.")
		}
	case t == amountType: // amount.minor checks it: that takes the currency
	case t.Kind() == reflect.Float64:
		if _, err := strconv.ParseFloat(string(token), 64); err != nil {
			c.fault(pointer, "Such a large number does not fit here.")
		}
	case t.Kind() < reflect.Int || t.Kind() > reflect.Int64: // bodies have no unsigned members
		c.fault(pointer, "A number does not fit here.")
	default:
		if _, err := strconv.ParseInt(string(token), 10, t.Bits()); err != nil {
			c.fault(pointer, "Only a whole number, and not such a large one, fits here.")
		}
	}
}

var amountType = reflect.TypeFor[Amount]()

var pointerEscape = strings.NewReplacer("~", "~0", "/", "~1")

// membersOf has the JSON members of the structs of bodies: a map[string]reflect.Type for each reflect.Type.
var membersOf sync.Map

// fieldsOf is the JSON members of a struct.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	if found, ok := membersOf.Load(t); ok {
		return found.(map[string]reflect.Type)
	}
	members := make(map[string]reflect.Type, t.NumField())
	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" && name != "-" {
			members[name] = f.Type
		}
	}
	membersOf.Store(t, members)
	return members
}
