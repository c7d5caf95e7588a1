package scanner

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"ticketrush/stockd/locale"
)

func get(h http.Handler, etag string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
	r.Header.Set("If-None-Match", etag)
	h.ServeHTTP(w, r)
	return w
}

func TestPolicyAllowsOnlyThePagesOwnCode(t *testing.T) {
	t.Parallel()
	w := get(Page(), "")
	policy := w.Header().Get("Content-Security-Policy")
	for _, tag := range []string{"script", "style"} {
		found := regexp.MustCompile(`(?s)<`+tag+`>(.*?)</`+tag+`>`).FindAllStringSubmatch(w.Body.String(), -1)
		if len(found) != 1 || !strings.Contains(policy, tag+"-src 'sha256-"+digest([]byte(found[0][1]))+"';") {
			t.Errorf("the page has %d %s elements, and the policy is %s", len(found), tag, policy)
		}
	}
	if !strings.HasPrefix(policy, "default-src 'none';") || strings.Contains(policy, "unsafe") {
		t.Errorf("the policy is %s", policy)
	}
}

func TestResourcesAreRevalidated(t *testing.T) {
	t.Parallel()
	for contentType, h := range map[string]http.Handler{"text/html": Page(), "text/javascript": Worker()} {
		first := get(h, "")
		if !strings.HasPrefix(first.Header().Get("Content-Type"), contentType) ||
			first.Header().Get("Cache-Control") != "no-cache" {
			t.Errorf("%s: headers %v", contentType, first.Header())
		}
		if again := get(h, first.Header().Get("ETag")); again.Code != http.StatusNotModified {
			t.Errorf("%s: status %d with a matching ETag", contentType, again.Code)
		}
	}
}

func TestTextsAreComplete(t *testing.T) {
	t.Parallel()
	texts := loadTexts()
	if err := texts.Check(); err != nil {
		t.Error(err)
	}
	usedKey := regexp.MustCompile(`(?:\bt\('|data-t=")([\w.-]+)`)
	for _, name := range must(fs.Glob(files, "static/*")) {
		for _, m := range usedKey.FindAllStringSubmatch(string(must(files.ReadFile(name))), -1) {
			if texts[locale.English][m[1]] == nil {
				t.Errorf("%s uses the text %q, which does not exist", name, m[1])
			}
		}
	}
}
