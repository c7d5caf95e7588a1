package finance

import "testing"

func TestParseSearchKey(t *testing.T) {
	t.Parallel()
	const id = "0197a3b2000080008000be1aa0c6f2c4"
	for typed, want := range map[string]searchKey{
		"be1aa0c6f2c4":                             {text: "be1aa0c6f2c4", hex: "be1aa0c6f2c4"},
		" BE1AA0C6F2C4\u00a0":                      {text: "be1aa0c6f2c4", hex: "be1aa0c6f2c4"},
		"\u200eOrder  be1aa0c6f2c4\ufeff":          {text: "be1aa0c6f2c4", hex: "be1aa0c6f2c4"},
		"ord_0197a3b2-0000-8000-8000-be1aa0c6f2c4": {text: "ord_0197a3b2-0000-8000-8000-be1aa0c6f2c4", hex: id},
		"TKT_0197A3B2-0000-8000-8000-BE1AA0C6F2C4": {text: "tkt_0197a3b2-0000-8000-8000-be1aa0c6f2c4", hex: id},
		"0197a3b2-0000-8000-8000-be1aa0c6f2c4":     {text: "0197a3b2-0000-8000-8000-be1aa0c6f2c4", hex: id},
		"pi_3QxYz":                                 {text: "pi_3qxyz"},
		"HOUSE-000004":                             {text: "house-000004", series: "house", no: 4},
		"invoice house 4":                          {text: "house 4", series: "house", no: 4},
		"Jazz-Club-7-000012":                       {text: "jazz-club-7-000012", series: "jazz-club-7", no: 12},
		"#17":                                      {text: "17", no: 17},
		"":                                         {},
		"  ":                                       {},
	} {
		if got := parseSearchKey(typed); got != want {
			t.Errorf("parseSearchKey(%q) = %+v, want %+v", typed, got, want)
		}
	}
}
