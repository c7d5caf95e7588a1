package site

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"ticketrush/stockd/locale"
)

func TestMapElementIsSelfContained(t *testing.T) {
	t.Parallel()
	h := http.HandlerFunc(ServeMapElement)
	module := text(t, get(t, h, "/v1/embed/map.js").Body)
	if found := regexp.MustCompile(`\bimport\b[^.]|Storage|innerHTML|:root|"texts"`).FindString(module); found != "" {
		t.Errorf("the module depends on other files or on the host page: %s", found)
	}
	for _, key := range keysIn(module) {
		if n := strings.Count(module, `"`+key+`":`); n < len(locale.All) {
			t.Errorf("the text %s is in %d languages", key, n)
		}
	}
	size := len(text(t, get(t, h, "/v1/embed/map.js", "Accept-Encoding", "gzip").Body))
	t.Logf("%d bytes compressed", size)
	if size > weightMax/2 {
		t.Errorf("the module exceeds the budget of %d bytes", weightMax/2)
	}
}
