package main

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestSummary(t *testing.T) {
	t.Parallel()
	pass := `{"Action":"pass","Package":"p","Test":"A"}` + "\n" + `{"Action":"pass","Package":"p","Elapsed":1}`
	for name, c := range map[string]struct {
		in, last string
		status   int
	}{
		"all pass":       {pass, "1 passed, 0 failed, 0 skipped", 0},
		"a skip fails":   {pass + "\n" + `{"Action":"skip","Package":"p","Test":"B"}`, "1 passed, 0 failed, 1 skipped", 1},
		"a failure":      {pass + "\n" + `{"Action":"fail","Package":"p","Test":"B"}`, "1 passed, 1 failed, 0 skipped", 1},
		"a broken build": {pass + "\n" + `{"Action":"build-fail","ImportPath":"q"}`, "1 passed, 1 failed, 0 skipped", 1},
		"a crash":        {pass + "\n" + `{"Action":"fail","Package":"q"}`, "1 passed, 0 failed, 0 skipped", 1},
		"no tests":       {`{"Action":"skip","Package":"p"}`, "0 passed, 0 failed, 0 skipped", 1},
		"nothing at all": {``, "0 passed, 0 failed, 0 skipped", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sum, err := read(strings.NewReader(c.in), io.Discard, false)
			if err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			if status := sum.print(&out); status != c.status {
				t.Errorf("status %d, want %d", status, c.status)
			}
			lines := strings.Split(strings.TrimSpace(out.String()), "\n")
			if got := lines[len(lines)-1]; got != c.last {
				t.Errorf("last line %q, want %q", got, c.last)
			}
		})
	}
}

func TestAllowSkips(t *testing.T) {
	t.Parallel()
	skip := `{"Action":"skip","Package":"p","Test":"A"}` + "\n"
	for in, want := range map[string]int{skip: 0, skip + `{"Action":"fail","Package":"p","Test":"B"}`: 1, "": 1} {
		sum, err := read(strings.NewReader(in), io.Discard, true)
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if status := sum.print(&out); status != want || strings.Contains(out.String(), "SKIPPED") {
			t.Errorf("%s: status %d, want %d:\n%s", in, status, want, &out)
		}
	}
}

func TestSlowestTests(t *testing.T) {
	t.Parallel()
	in := `{"Action":"pass","Package":"p","Test":"Parent/parallel","Elapsed":99}` + "\n" +
		`{"Action":"pass","Package":"p","Test":"Parent","Elapsed":0}` + "\n"
	for i := range 30 {
		in += fmt.Sprintf(`{"Action":"pass","Package":"q","Test":"T%d","Elapsed":%d}`+"\n", i, i)
	}
	sum, err := read(strings.NewReader(in), io.Discard, false)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	sum.printSlowest(&out)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")[1:]
	if len(lines) != 20 || lines[0] != "   99.0s p Parent" || lines[19] != "   11.0s q T11" {
		t.Errorf("want the 20 slowest tests, slowest first:\n%s", &out)
	}
}
