package botfilter

import (
	"math"
	"testing"
	"time"
)

func TestDecide(t *testing.T) {
	t.Parallel()
	defaults := Limits{Free: FreePlaces}
	full := Usage{Network: 32}
	open := func(wait time.Duration) Verdict { return Verdict{Open: true, Work: true, Wait: wait} }
	for name, c := range map[string]struct {
		facts  Facts
		limits Limits
		want   Verdict
	}{
		"a network's first place":         {Facts{}, defaults, Verdict{By: "free"}},
		"the last free place":             {Facts{Used: Usage{Network: 31}}, defaults, Verdict{By: "free"}},
		"a network without free places":   {Facts{Used: full}, defaults, open(Patience)},
		"a provider's last free place":    {Facts{Used: Usage{1, 999}}, defaults, Verdict{By: "free"}},
		"a provider without free places":  {Facts{Used: Usage{1, 1000}}, defaults, open(Patience)},
		"waited part of the time":         {Facts{Used: full, Waited: 7 * time.Second}, defaults, open(38 * time.Second)},
		"a clock that was set back":       {Facts{Used: full, Waited: -time.Hour}, defaults, open(Patience)},
		"waited the full time":            {Facts{Used: full, Waited: Patience}, defaults, Verdict{By: "waited"}},
		"proof of work":                   {Facts{Used: full, Solved: true}, defaults, Verdict{By: "work"}},
		"CAPTCHA":                         {Facts{Used: full, Captcha: true}, defaults, Verdict{By: "captcha"}},
		"free place before proof of work": {Facts{Solved: true}, defaults, Verdict{By: "free"}},
		"an access code":                  {Facts{Used: full, Code: true, Suspect: true}, defaults, Verdict{By: "code"}},
		"an account":                      {Facts{Used: full, Account: true, Code: true}, defaults, Verdict{By: "account"}},
		"a suspect":                       {Facts{Suspect: true}, defaults, open(Patience)},
		"a suspect who waited":            {Facts{Suspect: true, Waited: time.Minute}, defaults, Verdict{By: "waited"}},
		"a suspect in a trusted network":  {Facts{Suspect: true, Trusted: true}, defaults, open(Patience)},
		"a trusted network":               {Facts{Trusted: true, Used: Usage{3199, 99999}}, defaults, Verdict{By: "trusted"}},
		"trusted, without free places":    {Facts{Trusted: true, Used: Usage{Network: 3200}}, defaults, open(Patience)},
		"a trusted provider that is full": {Facts{Trusted: true, Used: Usage{1, 100000}}, defaults, open(Patience)},

		"no free places at all":     {Facts{}, Limits{}, open(Patience)},
		"twice the free places":     {Facts{Used: Usage{63, 1999}}, Limits{Free: 64}, Verdict{By: "free"}},
		"any number of free places": {Facts{Trusted: true, Used: full}, Limits{Free: math.MaxInt}, Verdict{By: "trusted"}},
		"the last below the ceiling": {Facts{Used: Usage{Network: 999}, Solved: true}, Limits{32, 1000, false},
			Verdict{By: "work"}},
		"beyond the ceiling": {Facts{Used: Usage{Network: 1000}, Solved: true}, Limits{32, 1000, false},
			Verdict{By: "work", Slow: true}},
		"open beyond the ceiling": {Facts{Used: Usage{Network: 1000}}, Limits{32, 1000, false},
			Verdict{Open: true, Work: true, Slow: true, Wait: Patience}},
		"trusted, beyond the ceiling": {Facts{Trusted: true, Used: Usage{Network: 1000}}, Limits{32, 1000, false},
			Verdict{By: "trusted"}},
		"a code beyond the ceiling": {Facts{Code: true, Used: Usage{Network: 1000}}, Limits{32, 1000, false},
			Verdict{By: "code"}},

		"account required, missing": {Facts{Code: true, Trusted: true, Solved: true, Captcha: true, Waited: time.Hour},
			Limits{Free: 32, Accounts: true}, Verdict{Open: true, SignIn: true}},
		"account required, present": {Facts{Account: true, Used: full}, Limits{32, 1, true}, Verdict{By: "account"}},
	} {
		if got := Decide(c.facts, c.limits); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
