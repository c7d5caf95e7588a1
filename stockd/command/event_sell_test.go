package command

import (
	"os"
	"strings"
	"testing"
)

// TestBoxOfficeCommands follows docs/storefront/box-office.md.
func TestBoxOfficeCommands(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	defer n.shutdown()
	event := func(wantCode int, want, line string) (firstWord string) {
		t.Helper()
		code, out, errs := stockd(t,
			strings.Fields("event "+line+" --url http://"+n.addr[0]+" --api-key-file "+n.file("api"))...)
		if code != wantCode || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), want) {
			t.Fatalf("%s exits with %d, want %d and %q:\n%s%s", line, code, wantCode, want, out, errs)
		}
		firstWord, _, _ = strings.Cut(out, " ")
		return firstWord
	}
	chart := event(0, "", "import "+write(t, "hall.csv",
		"section,row,seat,category,capacity\nN,1,1,A\nN,1,2,A\nN,1,3,A\nfloor,,,A,20\n"))
	event(0, "", "create --chart "+chart+" "+write(t, "gala.json", `{"slug":"gala","name":"Gala","currency":"EUR",
		"starts_at":"2030-05-01T20:00:00Z","types":["adult"],"prices":[{"category":"A","type":"adult","face":2000}]}`))

	guests := write(t, "guests.csv", "name;seat\nAda;N-1-1\n")
	event(0, "dry run", "invite gala --dry-run "+guests)
	event(0, "Ada 1 N-1-1", "invite gala "+guests)
	event(1, "line 2: This guest is on the list already", "invite gala "+guests)
	event(0, "https://example.org/o/#", "guests gala --site https://example.org")
	event(0, "", "guests gala --door --out "+n.file("door.xlsx"))
	event(1, "line 2: This guest is on the list already", "invite gala "+n.file("door.xlsx"))
	event(2, ".xlsx", "guests gala --out door.doc")

	event(0, "", "open gala")
	sell := "sell gala --method cash --out " + n.file("tickets.pdf")
	event(0, "40.00 EUR; dry run", sell+" --quantity 2 --dry-run")
	event(1, "/reference", sell+" --seats N-1-2,N-1-3 --reference "+strings.Repeat("1", 65))
	order := event(0, "40.00 EUR, cash", sell+" --seats N-1-2,N-1-3")
	event(0, "200.00 EUR", sell+" --area floor --quantity 10")
	if pdf, err := os.ReadFile(n.file("tickets.pdf")); !strings.HasPrefix(string(pdf), "%PDF") {
		t.Errorf("the tickets file is not a PDF; error %v", err)
	}
	event(0, "public 23 0 0 13 240.00 EUR", "report gala --by allocation")
	event(0, "40.00 EUR; dry run", "refund --dry-run "+order)
	event(0, "20.00 EUR refunded", "refund --seats N-1-3 "+order)
	event(2, "refunded before", "refund --seats N-1-3 "+order)
	event(0, "a test cash EUR", "till")

	event(0, "only the box office can sell", "change gala --sales-until 2020-05-01T20:00:00Z")
	event(0, "20.00 EUR; dry run", sell+" --area floor --dry-run")
	event(0, "20.00 EUR, cash", sell+" --area floor")
	event(0, "its box office is paused until", "pause gala")
	event(1, "stockd event open gala", sell+" --area floor")
}
