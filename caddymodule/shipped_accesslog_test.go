package caddymodule

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The shipped access_log snippet must redact every token that grants access to an order or a ticket.
func TestAccessLogHasNoTokens(t *testing.T) {
	t.Parallel()
	snippet := regexp.MustCompile(`(?ms)^\(access_log\) \{$.*?^\}$`).FindString(read(t, "../Caddyfile"))
	e := newChildEdge(t)
	text, err := e.adapt(fmt.Sprintf(globals, "") + snippet +
		"\nHTTP {\nimport access_log DIR/access.log\nrespond ok\n}\n")
	if err != nil {
		t.Fatal(err)
	}
	if err := e.loadConfig(text); err != nil {
		t.Fatal(err)
	}
	headers := []string{"User-Agent", "somebody"}
	for _, name := range []string{"X-Hold-Token", "X-Order-Token", "X-Ticket-Token", "X-Account-Token",
		"X-Wr-Pass", "X-Sale-Code", "Authorization", "Cookie"} {
		headers = append(headers, name, "hunter2="+name)
	}
	e.fan().do("GET", "/v1/orders/1", "", headers...)
	var log string
	e.until("the request is in the log", func() bool {
		text, err := os.ReadFile(filepath.Join(e.dir, "access.log"))
		log = string(text)
		return err == nil && strings.Contains(log, "somebody")
	})
	if strings.Contains(log, "hunter2") {
		t.Errorf("the log contains a token: %s", log)
	}
}
