package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestMalformedOriginsHaveARemedy(t *testing.T) {
	t.Parallel()
	for origin, want := range map[string]string{
		"https://Shop.example/": "as browsers send it: https://shop.example",
		"*":                     "list each origin",
		"":                      "such as https://www.example.com",
	} {
		if err := (Config{Origins: []string{origin}}).Validate(nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %q", origin, err, want)
		}
	}
	if err := (Config{Origins: []string{"https://shop.example"}}).Validate(nil); strings.Contains(fmt.Sprint(err),
		"origins") {
		t.Error(err)
	}
}
