package command

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/client/shop"
)

// TestEventImportDetectsFormat checks that the format is detected from the content, not from the file name.
func TestEventImportDetectsFormat(t *testing.T) {
	t.Parallel()
	const plan, own, list = `{"zones": []}`, `{"format": "ticketrush-chart/1"}`, "row;seat\n1;1\n"
	for _, c := range []struct{ text, flags, query, contentType string }{
		{plan, "", "format=pretix", "application/json"},
		{own, "--format auto --name Saal", "format=ticketrush&name=Saal", "application/json"},
		{list, "--stage left", "format=csv&stage=left", "text/csv"},
		{plan, "--format csv", "format=csv", "text/csv"},
	} {
		var query, contentType, body string
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			text, _ := io.ReadAll(r.Body)
			query, contentType, body = r.URL.RawQuery, r.Header.Get("Content-Type"), string(text)
			w.WriteHeader(http.StatusCreated)
			_, _ = io.WriteString(w, `{"id": "cht_1", "name": "Hall", "seats": 3, "areas": 1, "sections": 2, "segments": 3, `+
				`"categories": ["A", "B"], "warnings": ["look at this"]}`)
		}))
		defer api.Close()
		file, key := filepath.Join(t.TempDir(), "hall.txt"), filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(file, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(key, []byte("secret"), 0o600); err != nil {
			t.Fatal(err)
		}
		var out, errs bytes.Buffer
		args := append([]string{"event", "import", file, "--url", api.URL, "--api-key-file", key}, strings.Fields(c.flags)...)
		if code := run(t.Context(), args, console{out: &out, err: &errs}); code != 0 ||
			errs.String() != "warning: look at this\n" {
			t.Errorf("%q: exit code %d, %s", args, code, errs.String())
		}
		if query != c.query || contentType != c.contentType || body != c.text {
			t.Errorf("%s %q: the API got %s, %s, %q", c.text, c.flags, query, contentType, body)
		}
		if out.String() != "cht_1  Hall: 3 seats, 1 areas, 2 sections in 3 segments; categories A, B\n" {
			t.Errorf("printed %q", out.String())
		}
	}
}

func TestEventDetailsReportUnpricedSeats(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	ev := shop.Event{Currency: "EUR", Unsold: 112}
	if err := printEventDetails(&ev, &out); err != nil ||
		!strings.Contains(out.String(), "\n112 more places are not on sale") {
		t.Errorf("%v %s", err, out.String())
	}
	out.Reset()
	ev.Unsold = 0
	if err := printEventDetails(&ev, &out); err != nil || strings.Contains(out.String(), "not on sale") {
		t.Errorf("%v %s", err, out.String())
	}
}

func TestEventImportReportsFileErrorOnce(t *testing.T) {
	t.Parallel()
	flags, _ := stubAPI(t, http.StatusUnprocessableEntity, `{"type":"/problems/invalid","title":"Not valid","status":422,
		"detail":"the table is empty","errors":[{"pointer":"","detail":"the table is empty"}]}`)
	code, _, errs := stockd(t, append([]string{"event", "import", write(t, "hall.csv", "")}, flags...)...)
	if code != 1 || strings.Count(errs, "the table is empty") != 1 {
		t.Errorf("%d: %s", code, errs)
	}
}
