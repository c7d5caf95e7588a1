package contact

import (
	"slices"
	"testing"
)

func TestNamesAsTyped(t *testing.T) {
	for name, texts := range map[string][]string{
		"Carl Friedrich Gauß":    {"GAUSS", "gauss, carl", "Ｃａｒｌ"},
		"Maria Skłodowska-Curie": {"curie", "sklodowska curie", "Sklodowskacurie"},
		"Jean d’Alembert":        {"d'alembert", "jean dalembert"},
		"Ole Rømer":              {"roemer", "Römer", "romer"},
		"Erdal İnönü":            {"inonu", "INÖNÜ"},
		"湯川秀樹":                   {"湯川", "湯川　秀樹"},
		"أَحْمَد زويل":           {"احمد"},
		"Αρχιμήδης":              {"ΑΡΧΙΜΗΔΗΣ"},
	} {
		for _, input := range texts {
			words := nameWords(input)
			if len(words) == 0 || slices.ContainsFunc(words,
				func(w string) bool { return !slices.Contains(indexTerms(name), w) }) {
				t.Errorf("%q does not find %q", words, indexTerms(name))
			}
		}
	}
}

func TestAddressRequiresExactlyOne(t *testing.T) {
	for _, input := range []string{"", "ada", "a@x.org b@x.org", "<a@x.org>, <b@x.org>", "a@x.org\r\nBcc: b@x.org"} {
		if got, ok := Address(input); ok {
			t.Errorf("%q is the address %q", input, got)
		}
	}
}

func TestBothSpellingsOfADomainFindTheBuyer(t *testing.T) {
	t.Parallel()
	key := Key("a key")
	spellings := []string{"ada@bücher.example", "Ada@xn--bcher-kva.example", " ADA@BÜCHER.example "}
	for _, stored := range spellings {
		for _, input := range spellings {
			if !slices.Contains(key.Buyers(input, ""), key.Buyer(stored, "")) {
				t.Errorf("%s does not find %s", input, stored)
			}
		}
	}
	if all := key.Buyers("ada@example.org", ""); len(all) != 1 {
		t.Errorf("a plain address has %d pseudonyms", len(all))
	}
}
