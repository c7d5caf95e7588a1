package api

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// docStream is an event stream opened by an example in the manual.
type docStream struct{ lines *bufio.Scanner }

// stream opens an example's event stream directly at the node. It stays open while later examples run.
func (c *cluster) stream(t *testing.T, e example, values map[string]string) *docStream {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	r, err := http.NewRequestWithContext(ctx, e.method, c.nodes[0].String()+expandVariables(e.path, values), http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	for _, h := range e.header {
		r.Header.Set(h[0], expandVariables(h[1], values))
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { answer.Body.Close() })
	if answer.StatusCode != e.status {
		t.Fatalf("line %d: status %d", e.line, answer.StatusCode)
	}
	lines := bufio.NewScanner(answer.Body)
	lines.Buffer(nil, 1<<20)
	return &docStream{lines}
}

// expect reads the stream until each documented event has arrived with a matching type and shape.
func (s *docStream) expect(shown string, values map[string]string) error {
	for block := range strings.SplitSeq(strings.TrimSpace(shown), "\n\n") {
		want := fields(strings.Split(block, "\n"))
		var doc any
		if err := json.Unmarshal([]byte(want["data"]), &doc); err != nil {
			return fmt.Errorf("the documented event data is not JSON: %w", err)
		}
		for last := error(nil); ; {
			got, ok := s.next()
			if !ok {
				return fmt.Errorf("the stream ended before the event %s: %w", want["event"], errors.Join(s.lines.Err(), last))
			}
			var is any
			if got["event"] != want["event"] {
				continue
			}
			if err := json.Unmarshal([]byte(got["data"]), &is); err != nil {
				return err
			}
			if last = sameShape("", doc, is, values); last == nil {
				break
			}
		}
	}
	return nil
}

// next returns the fields of the next event, or false at the end of the stream.
func (s *docStream) next() (map[string]string, bool) {
	var lines []string
	for s.lines.Scan() {
		if s.lines.Text() != "" {
			lines = append(lines, s.lines.Text())
			continue
		}
		if got := fields(lines); got["event"] != "" { // otherwise a keep-alive comment
			return got, true
		}
		lines = nil
	}
	return nil, false
}

func fields(lines []string) map[string]string {
	got := map[string]string{}
	for _, line := range lines {
		name, value, _ := strings.Cut(line, ": ")
		got[name] = value
	}
	return got
}
