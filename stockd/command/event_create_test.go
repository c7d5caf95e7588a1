package command

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"ticketrush/stockd/command/failure"
)

// stubAPI starts a server that responds to every request with status and doc. It returns the flags that select the
// server and a pointer to the last request body.
func stubAPI(t *testing.T, status int, doc string) (flags []string, sent *string) {
	t.Helper()
	setenv(t, "STOCKD_API_KEY", "trk_x")
	sent = new(string)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		if len(body) > 0 {
			*sent = string(body)
		}
		w.Header().Set("ETag", `"1"`)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, doc)
	}))
	t.Cleanup(s.Close)
	return []string{"--url", s.URL}, sent
}

const createdEvent = `{"id":"evt_1","slug":"fest","name":"Fest","state":"on_sale","version":1,"room":"","capacity":80,"currency":"EUR","time_zone":"Europe/Berlin",
	"starts_at":"2030-12-24T19:00:00Z","sales_until":"2030-12-24T18:00:00Z","warnings":["Check the year."],
	"prices":[{"category":"Parkett","type":"adult","face":5000,"fee":350,"tax":20},{"category":"Parkett","type":"child","face":0,"fee":0,"tax":0}]}`

// TestEventCreatePreservesJSONValues checks that numbers are sent verbatim and that prices are printed with fee and
// tax.
func TestEventCreatePreservesJSONValues(t *testing.T) {
	t.Parallel()
	flags, sent := stubAPI(t, http.StatusCreated, createdEvent)
	for _, file := range []string{
		`{"slug":"fest","chart":"cht_old","prices":[{"face":50.00,"fee":1e2,"tax":12345678901234567890}]}`,
		"\ufeff{\r\n\"slug\":\"fest\",\"prices\":[{\"face\":50.00,\"fee\":1e2,\"tax\":12345678901234567890}]}\r\n",
	} {
		code, out, errs := stockd(t, append([]string{"event", "create", write(t, "event.json", file), "--chart",
			"cht_1", "--open"}, flags...)...)
		if code != failure.Done || errs != "warning: Check the year.\n" {
			t.Fatalf("%d: %s%s", code, out, errs)
		}
		var body struct {
			Slug, Chart string
			Open        bool
			Prices      []map[string]json.RawMessage
		}
		if err := json.Unmarshal([]byte(*sent), &body); err != nil {
			t.Fatal(err)
		}
		if p := body.Prices[0]; string(p["face"]) != "50.00" || string(p["fee"]) != "1e2" ||
			string(p["tax"]) != "12345678901234567890" ||
			body.Slug != "fest" || body.Chart != "cht_1" || !body.Open || strings.Count(*sent, "chart") != 1 {
			t.Errorf("sent %s", *sent)
		}
		for _, want := range []string{
			"evt_1  fest: Fest, 80 places, on_sale\n", "Tue 2030-12-24 20:00 CET", "Tue 2030-12-24 19:00 " +
				"CET", "53.70 EUR", "50.00", "3.50", "0.20", "0.00 EUR", "Parkett", "child",
		} {
			if !strings.Contains(out, want) {
				t.Errorf("%q is missing:\n%s", want, out)
			}
		}
	}
}

func TestEventCreateReportsLineNumbers(t *testing.T) {
	t.Parallel()
	flags, _ := stubAPI(t, http.StatusUnprocessableEntity,
		`{"type":"/problems/invalid","title":"The request is not valid","status":422,"errors":[
		{"pointer":"/prices/1/face","detail":"Write 5000."},{"pointer":"/a~1b","detail":"There is no such member."},
		{"pointer":"/chart","detail":"There is no such chart."}]}`)
	const file = "{\"slug\": \"fest\",\n \"prices\": [{\"face\": 1}, {\"fee\": {},\n  \"face\":\n   50.00}],\n " +
		"\"a/b\": 1}"
	path := write(t, "event.json", file)
	code, _, errs := stockd(t, append([]string{"event", "create", path, "--chart", "cht_1"}, flags...)...)
	for _, want := range []string{path + ":4: /prices/1/face: Write 5000.",
		path + ":5: /a~1b: There is no such member.", "\n  /chart: There is no such chart."} {
		if code != failure.Failed || !strings.Contains(errs, want) {
			t.Errorf("%d, %q is missing:\n%s", code, want, errs)
		}
	}
}

func TestEventCreateRejectsMalformedJSON(t *testing.T) {
	t.Parallel()
	setenv(t, "STOCKD_API_KEY", "trk_x")
	for name, c := range map[string]struct{ file, want string }{
		"truncated":      {"{\"slug\": \"fest\",\n\"name\":", "line 2"},
		"array":          {`[{"slug": "fest"}]`, "does not begin with {"},
		"two":            {`{"slug": "fest"} {}`, "unexpected data after the object"},
		"trailing comma": {"{\"slug\": \"fest\",\n}", "not a JSON object"},
		"nothing":        {"", "not a JSON object"},
		"Windows-1252":   {"{\"name\": \"Fr\xfchling\"}", "save the file as UTF-8"},
	} {
		code, _, errs := stockd(t, "event", "create", write(t, "event.json", c.file), "--url", "http://127.0.0.1:1")
		if code != failure.Misused || !strings.Contains(errs, c.want) {
			t.Errorf("%s: %d %s, want %q", name, code, errs, c.want)
		}
	}
}

// TestArgumentsAreUTF8 checks that an argument in another encoding is rejected before any request is sent.
func TestArgumentsAreUTF8(t *testing.T) {
	t.Parallel()
	flags, sent := stubAPI(t, http.StatusOK, createdEvent)
	code, _, errs := stockd(t, append([]string{"event", "cancel", "fest", "--no-wait", "--reason", "f\xfcr"}, flags...)...)
	if code != failure.Misused || !strings.Contains(errs, `argument 6, "f\xfcr", is not UTF-8`) || *sent != "" {
		t.Errorf("%d: %s, sent %s", code, errs, *sent)
	}
}

func TestEventChange(t *testing.T) {
	t.Parallel()
	flags, sent := stubAPI(t, http.StatusOK, createdEvent)
	code, out, errs := stockd(t, append([]string{"event", "change", "fest", "--time-zone", "Europe/Berlin",
		"--ends-at", "2030-12-24T23:00:00+01:00"}, flags...)...)
	if code != failure.Done || *sent != `{"ends_at":"2030-12-24T23:00:00+01:00","time_zone":"Europe/Berlin"}` ||
		!strings.Contains(out, "20:00 CET") {
		t.Errorf("%d: %s%s, sent %s", code, out, errs, *sent)
	}
	if code, _, errs := stockd(t, append([]string{"event", "change", "fest"},
		flags...)...); code != failure.Misused || !strings.Contains(errs, "--ends-at") {
		t.Errorf("%d: %s", code, errs)
	}
	const want = `--ends-at: "Christmas" is not a time: write it as '2027-07-24 20:00'`
	if code, _, errs := stockd(t, append([]string{"event", "change", "fest", "--ends-at", "Christmas"},
		flags...)...); code != failure.Misused || !strings.Contains(errs, want) {
		t.Errorf("%d: %s", code, errs)
	}
	if code, _, errs := stockd(t, append([]string{"event", "postpone", "fest", "--starts-at",
		"2030-12-25T20:00:00+01:00", "--sales-until", "2030-12-25T19:00:00+01:00"}, flags...)...); code != failure.Done ||
		*sent != `{"sales_until":"2030-12-25T19:00:00+01:00","starts_at":"2030-12-25T20:00:00+01:00"}` {
		t.Errorf("%d: %s, sent %s", code, errs, *sent)
	}
}
