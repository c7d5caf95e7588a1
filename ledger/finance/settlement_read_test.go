package finance_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/payment/stripe"
)

const ownHeader = "txn,category,ref,payout,gross,fee,net,currency,at\n"

// An itemised report as in https://docs.stripe.com/reports/balance, with other columns between ours.
const stripeReport = "\ufeffbalance_transaction_id,created_utc,created,available_on_utc,currency,gross,fee,net," +
	"reporting_category,source_id,description," +
	"automatic_payout_id,payment_intent_id,charge_id\r\n" +
	`txn_1,2026-06-01 10:00:00,2026-06-01 12:00:00,2026-06-03 00:00:00,eur,"106.00",1.79,104.21,charge,ch_1,"Two ` +
	`seats, row ""N""",po_1,pi_1,ch_1` + "\r\n" +
	"txn_2,2026-06-01 11:00:00,,,eur,-106.00,0.00,-106.00,refund,re_1,,po_1,pi_1,ch_1\r\n" +
	"txn_3,2026-06-02 11:00:00,,,jpy,4000.00,144.00,3856.00,charge,ch_3,,,pi_3,ch_3\r\n" +
	"txn_4,2026-06-03 00:00:00,,,eur,1.79,0.00,1.79,payout_reversal,po_0,,,,\r\n" +
	",,,,,,,,,,,,,\r\n\r\n"

// today is the date on which these tests read files.
var today = time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)

var options = finance.SettlementOptions{Now: today, Formats: new(stripe.Settings).Settlement()}

// read returns the lines and warnings of a file.
func read(text string) (lines []finance.SettlementLine, warnings []string, err error) {
	_, n, warnings, err := finance.ReadSettlement(strings.NewReader(text), options,
		func(l *finance.SettlementLine) { lines = append(lines, *l) })
	if err != nil {
		return nil, nil, err
	}
	if n != len(lines) {
		return nil, nil, fmt.Errorf("ReadSettlement counted %d lines but yielded %d", n, len(lines))
	}
	return lines, warnings, nil
}

func TestReadsStripesReport(t *testing.T) {
	t.Parallel()
	lines, warnings, err := read(stripeReport)
	if err != nil || len(warnings) > 0 {
		t.Fatal(warnings, err)
	}
	want := []finance.SettlementLine{
		{No: 2, Txn: "txn_1", Category: "charge", Ref: "pi_1", Source: "ch_1", Payout: "po_1", Gross: 10600, Fee: 179,
			Net: 10421, Currency: "EUR", At: time.Date(2026, 6, 1, 10, 0, 0, 0, time.UTC)},
		{No: 3, Txn: "txn_2", Category: "refund", Ref: "pi_1", Source: "re_1", Payout: "po_1", Gross: -10600, Net: -10600,
			Currency: "EUR", At: time.Date(2026, 6, 1, 11, 0, 0, 0, time.UTC)},
		{No: 4, Txn: "txn_3", Category: "charge", Ref: "pi_3", Source: "ch_3", Gross: 4000, Fee: 144, Net: 3856,
			Currency: "JPY", At: time.Date(2026, 6, 2, 11, 0, 0, 0, time.UTC)},
		{No: 5, Txn: "txn_4", Category: "payout", Ref: "po_0", Source: "po_0", Gross: 179, Net: 179, Currency: "EUR",
			At: time.Date(2026, 6, 3, 0, 0, 0, 0, time.UTC)},
	}
	if len(lines) != len(want) {
		t.Fatalf("%d lines, want %d", len(lines), len(want))
	}
	for i := range want {
		if lines[i] != want[i] {
			t.Errorf("line %d\n got %+v\nwant %+v", i, lines[i], want[i])
		}
	}
}

func TestReadsBothConventions(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"point":      "txn,category,ref,gross,fee,currency,at\nt1,charge,pi_1,12.34,0.56,EUR,2026-06-01\n",
		"comma":      "txn;category;ref;gross;fee;currency;at\nt1;charge;pi_1;12,34;0,56;EUR;2026-06-01\n",
		"quoted":     "txn,category,ref,gross,fee,currency,at\nt1,charge,pi_1,\"12,34\",\"0,56\",EUR,2026-06-01\n",
		"tabs":       "txn\tcategory\tref\tgross\tfee\tcurrency\tat\nt1\tcharge\tpi_1\t12.34\t.56\tEUR\t2026-06-01\n",
		"other case": "TXN, Category ,REF,Gross,FEE,Currency,AT\r\nt1,Charge,pi_1, 12.34 ,0.56,eur,2026-06-01T00:00:00Z\r\n",
	} {
		lines, _, err := read(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if l := lines[0]; l.Gross != 1234 || l.Fee != 56 || l.Net != 1178 || l.Currency != "EUR" || l.Ref != "pi_1" {
			t.Errorf("%s: %+v", name, l)
		}
	}
}

// In an amount with three decimals, the point could be a thousands separator. The currency resolves that.
func TestReadsThreeDecimals(t *testing.T) {
	t.Parallel()
	const file = "txn;category;ref;gross;fee;currency;at\nt1;charge;pi_1;28.823;1.100;%s;2026-06-01\n"
	if lines, _, err := read(fmt.Sprintf(file, "KWD")); err != nil || lines[0].Gross != 28823 || lines[0].Fee != 1100 {
		t.Errorf("%+v, %v", lines, err)
	}
	if _, _, err := read(fmt.Sprintf(file, "EUR")); err == nil ||
		!strings.Contains(err.Error(), "with thousands or with decimals") {
		t.Errorf("28.823 EUR: %v", err)
	}
}

func TestInvalidLineRejectsWholeFile(t *testing.T) {
	t.Parallel()
	good := "t0,charge,pi_0,,1.00,0.10,0.90,EUR,2026-06-01\n"
	for name, c := range map[string]struct{ text, want string }{
		"empty": {"", "the table is empty; a settlement file is an itemised report of Stripe's, or has the " +
			"columns txn"},
		"header only":    {ownHeader, "a header and no lines"},
		"no header":      {good, "no header with the columns"},
		"column missing": {"txn,category,ref,gross,currency,at\n", "the header has no column fee;"},
		"column twice":   {"txn,category,ref,gross,fee,currency,at,FEE\n", `two columns "fee"`},
		"not UTF-8":      {ownHeader + "t\xff,charge\n", "save it as CSV UTF-8"},
		"field missing":  {ownHeader + good + "t1,charge,pi_1\n", `line 3, column currency: "" is not a currency`},
		"comma not quoted": {ownHeader + good + "t1,charge,pi_1,,1,00,0.10,0.90,EUR,2026-06-01\n",
			"line 3: has 10 cells, the header has 9"},
		"quote in the middle": {ownHeader + good + "t1,ch\"arge,pi_1,,1.00,0.10,0.90,EUR,2026-06-01\n",
			"line 3: a quotation mark"},
		"no id": {ownHeader + good + ",charge,pi_1,,1.00,0.10,0.90,EUR,2026-06-01\n",
			`line 3, column txn: "" is empty: every line needs`},
		"category": {ownHeader + good + "t1,gift,pi_1,,1.00,0.10,0.90,EUR,2026-06-01\n",
			`line 3, column category: "gift" is not known: write charge`},
		"currency": {ownHeader + good + "t1,charge,pi_1,,1.00,0.10,0.90,EURO,2026-06-01\n",
			`line 3, column currency: "EURO" is not a currency: write its code`},
		"no amount": {ownHeader + good + "t1,charge,pi_1,,,0.10,0.90,EUR,2026-06-01\n",
			`line 3, column gross: "" is empty`},
		"three decimals": {ownHeader + good + "t1,charge,pi_1,,1.001,0.10,0.90,EUR,2026-06-01\n",
			`line 3, column gross: "1.001" is not an amount: "1.001" has 3 decimal digits, EUR has 2`},
		"thousands of yen": {ownHeader + `t1,charge,pi_1,,1.000,0,1.000,JPY,2026-06-01`,
			`"1.000" has 3 decimal digits, JPY has 0`},
		"too large": {ownHeader + good +
			"t1,charge,pi_1,,92233720368547758.07,0,92233720368547758.07,EUR,2026-06-01\n", "too large"},
		"does not add up": {ownHeader + good + "t1,charge,pi_1,,1.00,0.10,0.91,EUR,2026-06-01\n",
			`line 3, column net: "0.91" is not gross less fee: 1.00 less 0.10 is 0.90`},
		"time": {ownHeader + good + "t1,charge,pi_1,,1.00,0.10,0.90,EUR,1/6/2026\n",
			`line 3, column at: "1/6/2026" can be read with the day or the month first: write it as 2026-06-03 10:00:00`},
		"year": {ownHeader + good + "t1,charge,pi_1,,1.00,0.10,0.90,EUR,0026-06-01\n",
			`line 3, column at: "0026-06-01" is too early for a settlement`},
		"mistyped year": {ownHeader + good + "t1,charge,pi_1,,1.00,0.10,0.90,EUR,2062-12-18\n",
			`line 3, column at: "2062-12-18" is years from now: correct the year`},
		"charge without reference": {ownHeader + good + "t1,charge,,,1.00,0.10,0.90,EUR,2026-06-01\n",
			`line 3, column ref: "" is empty: a charge needs the id`},
		"control character": {ownHeader + good + "t1,charge,\"pi\x01\",,1.00,0.10,0.90,EUR,2026-06-01\n",
			"without control characters"},
		"balance history": {"id,Type,Source,Amount,Fee,Destination Platform Fee,Net,Currency,Created (UTC),Available On " +
			"(UTC),Description,Transfer\ntxn_1,charge,ch_1,53.20,1.07,,52.13,eur,2026-06-03 10:00,,Order,po_1\n",
			"this is the balance history, which lacks the payment IDs"},
		"list of payments": {"id,Created date (UTC),Amount,Amount " +
			"Refunded,Currency,Captured,Description,Fee,Status\nch_1,2026-06-03 10:00,53.20,0.00,eur,true,Order,1.07,Paid\n",
			"Balance change from activity"},
		"summary": {"reporting_category,currency,count,gross,fee,net\ncharge,eur,2,10.00,1.00,9.00\n",
			"this report has sums"},
		"no payment intent": {"balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id\n" +
			"txn_1,2026-03-02 10:00:00,eur,53.20,1.05,52.15,charge,ch_1\n",
			"line 2: is a charge, but the file does not identify " +
				"its payment: fetch the report again with the column payment_intent_id ticked"},
		"no time": {"balance_transaction_id,currency,gross,fee,net,reporting_category\ntxn_1,eur,-1.00,0,-1.00," +
			"fee\n", "with the column created_utc ticked"},
	} {
		lines, _, err := read(c.text)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
		if lines != nil {
			t.Errorf("%s: got %d lines, want none", name, len(lines))
		}
	}
}

// Each Stripe report whose columns differ from the full balance report is tested with one line.
func TestReadsEachReportOfStripe(t *testing.T) {
	t.Parallel()
	const payouts = "payout_id,effective_at_utc,effective_at,currency,gross,fee,net,reporting_category," +
		"balance_transaction_id,payout_status\npo_1,2026-06-09 22:00:00,2026-06-10 00:00:00,eur,"
	for name, c := range map[string]struct {
		text, zone string
		want       finance.SettlementLine
		warns      string
	}{
		"default columns, a fee": {
			"balance_transaction_id,created,available_on,currency,gross,fee,net,reporting_category,description\ntxn_1," +
				"2026-06-02 00:30:00,,eur,-0.50,0.00,-0.50,fee,Radar\n", "Europe/Berlin",
			finance.SettlementLine{Category: "fee", Gross: -50, Net: -50, At: time.Date(2026, 6, 1, 22, 30, 0, 0, time.UTC)}, "",
		},
		"times of an unknown zone": {
			"balance_transaction_id,created,currency,gross,fee,net,reporting_category,payment_intent_id\ntxn_1,2026-06-02 " +
				"00:30:00,eur,9,1,8,charge,pi_1\n", "",
			finance.SettlementLine{Category: "charge", Ref: "pi_1", Gross: 900, Fee: 100, Net: 800,
				At: time.Date(2026, 6, 2, 0, 30, 0, 0, time.UTC)}, "--time-zone",
		},
		"unknown category": {
			"balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category\ntxn_1,2026-06-01 " +
				"00:00:00,eur,-9.00,0.00,-9.00,moon_tax\n", "",
			finance.SettlementLine{Category: "adjustment", Gross: -900, Net: -900,
				At: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)}, `the category "moon_tax" is new`,
		},
		"a loan": {
			"balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,payment_intent_id\n" +
				"txn_1,2026-06-01 00:00:00,eur,-5.32,0.00,-5.32,advance,,\n", "",
			finance.SettlementLine{Category: "adjustment", Gross: -532, Net: -532,
				At: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)}, "",
		},
		"sold in another currency, a refund": {
			"balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,payment_intent_id," +
				"customer_facing_amount,customer_facing_currency\n" +
				"txn_1,2026-06-01 00:00:00,eur,-10.40,0.00,-10.40,refund,pi_1,10.00,chf\n", "",
			finance.SettlementLine{Category: "refund", Ref: "pi_1", Gross: -1040, Net: -1040, Sold: -1000, SoldCurrency: "CHF",
				At: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)}, "",
		},
		"payout": {
			payouts + "52.15,0.00,52.15,payout,txn_1,paid\n", "",
			finance.SettlementLine{Category: "payout", Ref: "po_1", Source: "po_1", Gross: -5215, Net: -5215,
				At: time.Date(2026, 6, 9, 22, 0, 0, 0, time.UTC)}, "",
		},
		"instant payout with a fee": {
			payouts + "52.15,0.50,52.65,payout,txn_1,paid\n", "",
			finance.SettlementLine{Category: "payout", Ref: "po_1", Source: "po_1", Gross: -5215, Fee: 50, Net: -5265,
				At: time.Date(2026, 6, 9, 22, 0, 0, 0, time.UTC)}, "",
		},
		"reversed payout": {
			payouts + "-52.15,0.00,-52.15,payout_reversal,txn_1,failed\n", "",
			finance.SettlementLine{Category: "payout", Ref: "po_1", Source: "po_1", Gross: 5215, Net: 5215,
				At: time.Date(2026, 6, 9, 22, 0, 0, 0, time.UTC)}, "",
		},
	} {
		o := options
		if c.zone != "" {
			o.Zone, _ = time.LoadLocation(c.zone)
		}
		c.want.No, c.want.Txn, c.want.Currency = 2, "txn_1", "EUR"
		_, _, warnings, err := finance.ReadSettlement(strings.NewReader(c.text), o, func(l *finance.SettlementLine) {
			if *l != c.want {
				t.Errorf("%s\n got %+v\nwant %+v", name, *l, c.want)
			}
		})
		if err != nil || (c.warns == "") != (len(warnings) == 0) || !strings.Contains(strings.Join(warnings, ""), c.warns) {
			t.Errorf("%s: warnings %q, %v", name, warnings, err)
		}
	}
}

// The inputs are Stripe reports that a spreadsheet has saved, and a generic file with an empty net column.
func TestReadsFilesSavedBySpreadsheets(t *testing.T) {
	t.Parallel()
	const columns = "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id," +
		"payment_intent_id\r\n"
	for name, text := range map[string]string{
		"German": strings.ReplaceAll(columns, ",", ";") +
			"txn_x1;03.06.2026 10:00;eur;53,2;1,07;52,13;charge;ch_1;pi_1\r\n",
		"ISO, no second": columns + "txn_x1,2026-06-03 10:00,eur,53.2,1.07,52.13,charge,ch_1,pi_1\r\n",
		"American": columns + "txn_x1,6/3/2026 10:00,eur,53.2,1.07,52.13,charge,ch_1,pi_1\r\ntxn_x2,6/13/2026 " +
			"10:00,eur,53.2,1.07,52.13,charge,ch_1,pi_1\r\n",
		"no net": "txn,category,ref,payout,gross,fee,net,currency,at\ntxn_x1,charge,pi_1,,53.20,1.07,,EUR,2026-06-03 " +
			"10:00:00\n",
	} {
		lines, _, err := read(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if l := lines[0]; l.Gross != 5320 || l.Net != 5213 || !l.At.Equal(time.Date(2026, 6, 3, 10, 0, 0, 0, time.UTC)) {
			t.Errorf("%s: %+v", name, l)
		}
	}
}

// FuzzReadSettlement checks that each line of an accepted file adds up and has the fields that its category needs.
func FuzzReadSettlement(f *testing.F) {
	f.Add([]byte(stripeReport))
	f.Add([]byte(ownHeader +
		"t0,charge,pi_0,,1.00,0.10,0.90,EUR,2026-06-01\n\"t\n1\",refund,pi_0,po_1,-1.00,,-1.00,EUR,2026-06-01 10:00:00\n"))
	f.Add([]byte("txn;category;ref;gross;fee;currency;at\nt1;charge;pi_1;12,34;0,56;EUR;2026-06-01\n"))
	f.Add([]byte("txn\tcategory\tref\tgross\tfee\tcurrency\tat\n" +
		"t1\tpayout\tpo_1\t-1200.00\t0\tJPY\t2026-06-01T00:00:00.123456789+02:00\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		lines, _, err := read(string(text))
		if err != nil {
			return
		}
		for _, l := range lines {
			if l.Txn == "" || l.No < 2 || l.Gross-l.Fee != l.Net || l.At.Location() != time.UTC || l.At.Nanosecond()%1000 != 0 {
				t.Fatalf("%+v", l)
			}
			if l.Ref == "" && l.Category != "fee" && l.Category != "adjustment" {
				t.Fatalf("%+v", l)
			}
		}
	})
}
