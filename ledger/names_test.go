package ledger_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// names maps the names in ledger/functions/names.sql to the Go constants.
var names = map[string]map[string]int16{
	"seat_state": {"available": int16(stock.Available), "held": int16(stock.Held), "paying": int16(stock.Paying),
		"sold": int16(stock.Sold)},
	"hold_state": {"trying": int16(stock.HoldTrying), "held": int16(stock.HoldHeld),
		"dropped": int16(stock.HoldDropped), "ended": int16(stock.HoldEnded)},
	"order_state": orderStates(),
	"kind": {"hold": int16(stock.KindHold), "extend": int16(stock.KindExtend), "pin": int16(stock.KindPin),
		"unpin": int16(stock.KindUnpin), "release": int16(stock.KindRelease), "expire": int16(stock.KindExpire),
		"sell": int16(stock.KindSell), "refund": int16(stock.KindRefund), "grant_out": int16(stock.KindGrantOut),
		"grant_in": int16(stock.KindGrantIn), "order": int16(stock.KindOrder), "note": int16(stock.KindNote),
		"leg": int16(stock.KindLeg), "unleg": int16(stock.KindUnleg), "allot": int16(stock.KindAllot)},
	"outcome": {"applied": int16(stock.OutcomeApplied), "replay": int16(stock.OutcomeReplay),
		"key_reused": int16(stock.OutcomeKeyReused), "hold_gone": int16(stock.OutcomeHoldGone),
		"not_expired": int16(stock.OutcomeNotExpired), "order_no": int16(stock.OutcomeOrderNo),
		"order_locked": int16(stock.OutcomeOrderLocked), "order_open": int16(stock.OutcomeOrderOpen),
		"limit_busy": int16(stock.OutcomeLimitBusy), "grant_gone": int16(stock.OutcomeGrantGone),
		"not_sold": int16(stock.OutcomeNotSold), "not_trying": int16(stock.OutcomeNotTrying),
		"leg_stays": int16(stock.OutcomeLegStays), "lacking": int16(stock.OutcomeLacking),
		"fenced": int16(stock.OutcomeFenced)},
	"refusal": {"none": int16(stock.CodeOK), "sold_out": int16(stock.CodeSoldOut),
		"limit_reached": int16(stock.CodeLimitReached), "hold_expired": int16(stock.CodeHoldExpired),
		"illegal": int16(stock.CodeIllegal)},
	"dimension": {"tid": int16(stock.DimensionTid), "account": int16(stock.DimensionAccount),
		"document":   int16(stock.DimensionDocument),
		"code":       int16(stock.DimensionCode),
		"code_buyer": int16(stock.DimensionCodeBuyer),
		"terms":      int16(stock.DimensionTerms)},
}

func orderStates() map[string]int16 {
	states := map[string]int16{}
	for state := steps.None; state <= steps.Stuck; state++ {
		states[state.String()] = int16(state)
	}
	return states
}

// SQL and Go agree on all named constants, and on the encoding of limit outcomes.
func TestSQLNamesMatchGoConstants(t *testing.T) {
	t.Parallel()
	db := openPlain(t, database(t).DSN)
	for of, all := range names {
		for name, want := range all {
			var got int16
			if err := db.QueryRow(fmt.Sprintf("SELECT ledger.%s('%s')", of, name)).Scan(&got); err != nil || got != want {
				t.Errorf("ledger.%s('%s') is %d, %v; in Go it is %d", of, name, got, err, want)
			}
		}
	}
	text, err := os.ReadFile("functions/names.sql")
	if err != nil {
		t.Fatal(err)
	}
	numbers := 0
	for _, all := range names {
		numbers += len(all)
	}
	if listed := len(regexp.MustCompile(`WHEN '\w+' THEN \d`).FindAll(text, -1)); listed != numbers {
		t.Errorf("names.sql has %d names, this test %d", listed, numbers)
	}
	for dimension := stock.Dimension(1); dimension < 30; dimension++ {
		for _, used := range []int32{0, 1, 98, 99, 100, 9998, 9999, 100000} {
			var got int16
			if err := db.QueryRow("SELECT ledger.over_limit($1, $2)", dimension, used).Scan(&got); err != nil ||
				got != int16(stock.OutcomeLimit(dimension, used)) {
				t.Errorf("dimension %d, %d used: %d, %v; in Go %d", dimension, used, got, err,
					stock.OutcomeLimit(dimension, used))
			}
		}
	}
}

var (
	usedName = regexp.MustCompile(`ledger\.(seat_state|hold_state|order_state|kind|outcome|refusal|dimension)\('(\w+)'\)`)
	bare     = regexp.MustCompile(`\b(?:\w*state|\w*kind|dimension|refused|q\.d)(?:\[[^]]*\])?(?: \+ 0)? ` +
		`(?:=|<>|<|>=|:=|IN|NOT IN|IS DISTINCT FROM) \(?-?\d|v_out\[[^]]*\] (?::=|<>|=|IN) \(?[1-9]`)
)

// SQL files use only defined names, and no numeric literal where a name exists.
func TestSQLUsesNames(t *testing.T) {
	t.Parallel()
	functions, err := filepath.Glob("functions/*.sql")
	queries, err2 := filepath.Glob("../queries/*.sql")
	if err != nil || err2 != nil || len(functions) == 0 || len(queries) == 0 {
		t.Fatal(functions, queries, err, err2)
	}
	for _, file := range append(functions, queries...) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(text), "\n") {
			code, _, _ := strings.Cut(line, "--")
			for _, m := range usedName.FindAllStringSubmatch(code, -1) {
				if _, known := names[m[1]][m[2]]; !known {
					t.Errorf("%s:%d: there is no ledger.%s('%s')", file, i+1, m[1], m[2])
				}
			}
			if m := bare.FindString(code); m != "" {
				t.Errorf("%s:%d: %q has a number: use its name, see functions/names.sql", file, i+1, m)
			}
		}
	}
}
