package command

import (
	"strings"
	"testing"

	"ticketrush/client/shop"
)

// startGala starts a node with the event "gala". The returned function runs `stockd event` against it and checks the
// exit code.
func startGala(t testing.TB) (url string, event func(exit int, args ...string) (out, errs string)) {
	t.Helper()
	n := newTestNode(t)
	n.start()
	t.Cleanup(n.shutdown)
	url = "http://" + n.addr[0]
	api, err := apiFlags{URL: url, APIKeyFile: n.file("api")}.client()
	if err != nil {
		t.Fatal(err)
	}
	plan, err := api.ImportChart(t.Context(), []byte("section,row,seat,category\nL,1,1,A/B\n"),
		map[string][]string{"format": {"csv"}, "name": {"hall"}})
	if err == nil {
		_, err = api.CreateEvent(t.Context(), map[string]any{"slug": "gala", "name": "Gala", "chart": plan.ID,
			"starts_at": "2035-12-24T19:00:00Z", "currency": "EUR", "open": true,
			"prices": []shop.Price{{Category: "A/B", Type: "adult", Face: 5000, Fee: 100}}})
	}
	if err != nil {
		t.Fatal(err)
	}
	return url, func(exit int, args ...string) (string, string) {
		t.Helper()
		code, out, errs := stockd(t, append(append([]string{"event"}, args...), "--url", url, "--api-key-file",
			n.file("api"))...)
		if code != exit {
			t.Fatalf("%q exits with %d: %s%s", args, code, out, errs)
		}
		return out, errs
	}
}

func TestChangesAndCodesByCommand(t *testing.T) {
	t.Parallel()
	url, event := startGala(t)
	list := write(t, "members.csv", "\ufeffMembers\r\n\r\nName;Code\r\nAda; k7qx–93mz–aa \r\nBen;P4TT8WWE21\r\n")
	for _, step := range []struct {
		exit       int
		line, want string
	}{
		{0, "change gala --name Ball --dry-run", "nothing was changed"},
		{0, "list", `"Gala"`},
		{0, "change gala --price A/B/adult=60,5 --doors-at 2035-12-24T18:00:00Z", `→ "60.50 EUR + 1.00 fee"`},
		{0, "change gala --doors-at=", `18:00 UTC" → ""`},
		{2, "change gala --price A/B/adult=1,000", "write it as 1250.00"},
		{2, "change gala --price 60", "as A/adult=89.50"},
		{1, "change gala --picture " + list, "not a JPEG"},
		{0, "change gala --add-type member --price A/B/member=30+2 --access member=code", "open to: code"},
		{0, "codes create gala club --count 3 --type member --dry-run", "nothing was changed"},
		{0, "codes create gala club --type member --discount 10% --file " + list, "k7qx-93mz-aa\nP4TT8WWE21\n"},
		{1, "codes create gala more --code p4tt8wwe21 --discount 5", `The batch "club" has the code`},
		{1, "codes create gala more --presale --file " + write(t, "none.csv", "Code\n"), "has no codes"},
		{2, "codes create gala more --count 1 --discount 2.5%", "whole percentage"},
		{0, "codes revoke gala club --dry-run", "2 revoked"},
		{0, "codes revoke gala club --code P4TT8WWE21", "1 revoked"},
		{0, "codes list gala", "club   2      1"},
		{0, "codes list gala club", "k7qx-93mz-aa  1     0"},
	} {
		if out, errs := event(step.exit, strings.Fields(step.line)...); !strings.Contains(out+errs, step.want) {
			t.Errorf("%s: want %q in %s%s", step.line, step.want, out, errs)
		}
	}
	ev, err := shop.New(shop.Options{URL: url, Code: "K7QX93MZAA"}).Event(t.Context(), "gala")
	if err != nil || len(ev.Prices) != 2 || ev.Prices[1].Face != 2700 {
		t.Errorf("%+v, %v", ev.Prices, err)
	}
}

func TestCodeListReportsSkippedLines(t *testing.T) {
	t.Parallel()
	var warnings strings.Builder
	file := write(t, "codes.csv", "Club codes\nOwner,Code\nSuma,K7QX93MZAA\nAnn,P4TT8WWE21\nTotal,2\n")
	codes, err := readCodes(file, console{err: &warnings})
	if err != nil || strings.Join(codes, " ") != "K7QX93MZAA P4TT8WWE21" {
		t.Errorf("%q, %v", codes, err)
	}
	for _, want := range []string{"line 1: was left out", "line 5: was left out", `not read: ["Owner"]`} {
		if !strings.Contains(warnings.String(), want) {
			t.Errorf("the warnings lack %q: %s", want, &warnings)
		}
	}
}
