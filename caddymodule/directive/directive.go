// Package directive parses the blocks and arguments of the module's Caddyfile directives.
package directive

import (
	"slices"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
)

// Reader parses the arguments of a subdirective.
type Reader = func(d *caddyfile.Dispenser) error

// Block parses a directive's block, calling the Reader of each subdirective. The parameter "of" is the directive's
// name. Only the subdirectives listed in the repeated parameter may occur more than once.
func Block(d *caddyfile.Dispenser, of string, readers map[string]Reader, repeated ...string) error {
	seen := map[string]bool{}
	for nesting := d.Nesting(); d.NextBlock(nesting); {
		name := d.Val()
		if seen[name] && !slices.Contains(repeated, name) {
			return d.Errf("%s is specified twice", name)
		}
		seen[name] = true
		read, ok := readers[name]
		if !ok {
			if closest := suggest(name, readers); closest != "" {
				return d.Errf("unrecognized subdirective of %s: %q (did you mean %s?)", of, name, closest)
			}
			return d.Errf("unrecognized subdirective of %s: %q", of, name)
		}
		if err := read(d); err != nil {
			return err
		}
	}
	return nil
}

// RejectMisplaced returns readers, extended by a Reader for each name that only other has. That Reader fails, and
// reports that the subdirective belongs in the given location.
func RejectMisplaced(readers, other map[string]Reader, location string) map[string]Reader {
	for name := range other {
		if readers[name] == nil {
			readers[name] = func(d *caddyfile.Dispenser) error { return d.Errf("%s belongs in %s", name, location) }
		}
	}
	return readers
}

// Flag returns a Reader for a subdirective without arguments.
func Flag(into *bool) Reader {
	return func(d *caddyfile.Dispenser) error {
		if *into = true; d.NextArg() {
			return d.ArgErr()
		}
		return nil
	}
}

// Text returns a Reader for exactly one non-empty argument.
func Text(into *string) Reader {
	return func(d *caddyfile.Dispenser) error {
		name := d.Val()
		args := d.RemainingArgs()
		if len(args) > 1 { // the error omits the arguments, because they may be a secret
			return d.Errf("%s takes one argument, got %d; put a value with spaces in quotes", name, len(args))
		}
		if len(args) == 0 || args[0] == "" {
			return d.Errf("%s takes one argument, which must not be empty; got %d", name, len(args))
		}
		*into = args[0]
		return nil
	}
}

// Parsed returns a Reader for one argument that the parse function accepts. The want parameter describes valid values
// for the error message.
func Parsed(want string, parse func(text string) (ok bool)) Reader {
	return parsed(func(string) string { return want }, parse)
}

// parsed is like Parsed, with a description that depends on the rejected text.
func parsed(want func(text string) string, parse func(text string) (ok bool)) Reader {
	return func(d *caddyfile.Dispenser) error {
		name, args := d.Val(), d.RemainingArgs()
		text := strings.Join(args, " ")
		if text == "" {
			return d.Errf("%s has no value: want %s", name, want(text))
		}
		if len(args) > 1 || !parse(text) {
			return d.Errf("%s %q: want %s", name, text, want(text))
		}
		return nil
	}
}

// Number returns a Reader for a non-zero number.
func Number[V comparable](into *V, parse func(string) (V, error)) Reader {
	return parsed(func(text string) string { return "a number over 0" + NumberHint(text) }, func(text string) bool {
		v, err := parse(text)
		var zero V
		*into = v
		return err == nil && v != zero
	})
}

// Duration returns a Reader for a positive duration.
func Duration(into *caddy.Duration) Reader {
	return Parsed("a duration such as 90s, 10m or 2h", func(text string) bool {
		v, err := caddy.ParseDuration(text)
		*into = caddy.Duration(v)
		return err == nil && v > 0
	})
}

// Moment returns a Reader for an RFC 3339 time.
func Moment(into **time.Time) Reader {
	return parsed(wantMoment, func(text string) bool {
		at, err := time.Parse(time.RFC3339, text)
		*into = &at
		return err == nil
	})
}
