// Package jsonscan inspects JSON without decoding it. Decoded JSON can take fifty times the memory of its text, so
// readers of large documents check the shape first, or decode one element at a time.
package jsonscan

import (
	"errors"
	"fmt"
	"iter"
)

// nameMax is the size of the longest field name in bytes.
const nameMax = 1 << 10

// Limits bound the shape of a document. A zero field means no limit.
type Limits struct {
	Depth      int // nested arrays and objects
	Containers int // arrays and objects in total
	Fields     int // of one object
	Token      int // bytes of one string or number
	Values     int // array elements and object fields in total
}

// ErrDepth is wrapped by the error for a document that exceeds Limits.Depth.
var ErrDepth = errors.New("the JSON is nested too deeply")

// Check returns an error with the cause and the remedy if a UTF-8 document exceeds a limit. It leaves syntax errors to
// the decoder.
func (l Limits) Check(text []byte) error {
	var fields []int // of each open container
	var previous []byte
	containers, values := 0, 0
	for token, rest := next(text); len(token) > 0; token, rest = next(rest) {
		switch token[0] {
		case '{', '[':
			fields = append(fields, 0)
			containers++
			values++
		case '}', ']':
			fields = fields[:max(len(fields)-1, 0)]
		case ',':
			values++
		case ':':
			if len(fields) > 0 {
				fields[len(fields)-1]++
			}
		}
		switch {
		case l.Depth > 0 && len(fields) > l.Depth:
			return fmt.Errorf("%w: at most %d levels are read; remove the deeper ones", ErrDepth, l.Depth)
		case l.Containers > 0 && containers > l.Containers:
			return fmt.Errorf("the JSON has more than %d objects and arrays: divide it", l.Containers)
		case l.Values > 0 && values > l.Values:
			return fmt.Errorf("the JSON has more than %d values: divide it", l.Values)
		case l.Fields > 0 && len(fields) > 0 && fields[len(fields)-1] > l.Fields:
			return fmt.Errorf("a JSON object has more than %d fields: remove the unknown ones", l.Fields)
		case token[0] == ':' && len(previous) > nameMax:
			return fmt.Errorf("a JSON field name has more than %d bytes: remove the field", nameMax)
		case l.Token > 0 && len(token) > l.Token:
			return fmt.Errorf("a JSON string or number has more than %d MB: shorten or remove it", l.Token>>20)
		}
		previous = token
	}
	return nil
}

// Children yields the text of each element of a valid array, or alternately the names and values of a valid object.
func Children(container []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		depth, start := 0, 0
		for token, rest := next(container[1:]); len(token) > 0; token, rest = next(rest) {
			end := len(container) - len(rest)
			if depth == 0 {
				start = end - len(token)
			}
			switch token[0] {
			case ',', ':':
				continue
			case '{', '[':
				depth++
			case '}', ']':
				depth--
			}
			if depth < 0 || depth == 0 && !yield(container[start:end]) {
				return
			}
		}
	}
}

// next returns the first JSON token of text and the remainder. A token is a string with its quotes, a number, a literal
// or a punctuation mark, and is empty at the end of the input.
func next(text []byte) (token, rest []byte) {
	for len(text) > 0 && text[0] <= ' ' {
		text = text[1:]
	}
	if len(text) == 0 {
		return nil, nil
	}
	end := 1
	switch text[0] {
	case '{', '}', '[', ']', ',', ':':
	case '"':
		for ; end < len(text) && text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		end = min(end+1, len(text))
	default:
		for end < len(text) && text[end] > ' ' && text[end] != ',' && text[end] != ']' && text[end] != '}' {
			end++
		}
	}
	return text[:end], text[end:]
}
