package api

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNodeReloadsAccountKeysAndRaisesAlarms(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "account.jwks")
	write := func(set string) {
		if err := os.WriteFile(path, []byte(set), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(strings.Replace(siteKeys(), `"kid":"1"`, `"kid":"old"`, 1))
	c := newCluster(t, 1, "STOCKD_ACCOUNT_KEYS_FILE="+path)
	c.limitedEvent(`{"account":5}`)
	hold := func() result {
		return c.do(0, "POST", "/v1/events/limits/holds", `{"items":[{"area":"floor"}]}`, c.visitor(1),
			accountToken(t, "u_1", time.Now(), time.Hour))
	}
	hasAlarm := func(text string) bool {
		return strings.Contains(string(c.do(0, "GET", "/admin/status", "", bearerKey(opsKey)).want(t, 200, "").text), text)
	}
	c.until("unknown keys raise an alarm", func() bool {
		hold().shows(t, "unknown-key")
		return hasAlarm("unknown key")
	})
	write("\ufeff" + siteKeys())
	c.until("the new key is accepted", func() bool { return hold().status == http.StatusCreated })
	write("{")
	c.until("an invalid file raises an alarm", func() bool { return hasAlarm("keys file is unusable") })
	hold().want(t, 201, "")
	write(siteKeys())
	c.until("the alarm ends", func() bool { return !hasAlarm("keys file is unusable") })
}
