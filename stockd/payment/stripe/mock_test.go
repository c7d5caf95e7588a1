package stripe_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/test/freeport"
)

// startMock starts stripe-mock and returns its URL. stripe-mock validates requests against Stripe's OpenAPI
// specification and responds with examples.
func startMock(t *testing.T) string {
	t.Helper()
	testkit.SkipIfShort(t, "builds stripe-mock")
	build := exec.CommandContext(t.Context(), "go", "run", "-exec=echo",
		"-modfile="+filepath.Join("..", "..", "..", "scripts", "tools", "stripe-mock", "go.mod"), "tool")
	build.Env = append(os.Environ(), "GOWORK=off")
	var errs bytes.Buffer
	build.Stderr = &errs
	path, err := build.Output()
	if err != nil {
		t.Fatalf("build stripe-mock: %v\n%s", err, errs.String())
	}
	addr := freeport.Addr()
	mock := exec.CommandContext(t.Context(), strings.TrimSpace(string(path)), "-http-addr", addr)
	if err := mock.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = mock.Process.Kill()
		_ = mock.Wait()
	})
	testkit.Until(t, "stripe-mock listens", func() bool {
		c, err := net.Dial("tcp", addr)
		if err == nil {
			c.Close()
		}
		return err == nil
	})
	return "http://" + addr
}

// Every request conforms to Stripe's OpenAPI specification. stripe-mock is stateless, so this test checks only that no
// request gets an error response.
func TestRequestsMatchStripeOpenAPI(t *testing.T) {
	t.Parallel()
	url := startMock(t)
	p, err := stripe.New(stripe.Config{Key: "sk_test_123", WebhookSecrets: []string{"whsec_0000000000000000"},
		ShopURL: "https://shop.example.org", URL: url, Timeout: testkit.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	created, err := p.Create(t.Context(), intent(10640, "EUR"))
	if err != nil || !strings.HasPrefix(created.Ref, "cs_") {
		t.Fatalf("create: %+v, %v", created, err)
	}
	calls := map[string]func(context.Context) error{
		"create with immediate methods": func(ctx context.Context) error {
			in := intent(10640, "EUR")
			in.EventName, in.Language = "Gala", "nl"
			_, err := openProvider(t, url, "sk_test_123", true).Create(ctx, in)
			return err
		},
		"status of a session": func(ctx context.Context) error { _, err := p.Status(ctx, created.Ref); return err },
		"status of an intent": func(ctx context.Context) error { _, err := p.Status(ctx, "pi_123"); return err },
		"capture":             func(ctx context.Context) error { return p.Capture(ctx, "pi_123", 10640) },
		"void of a session":   func(ctx context.Context) error { return p.Void(ctx, created.Ref) },
		"void of an intent":   func(ctx context.Context) error { return p.Void(ctx, "pi_123") },
		"refund":              func(ctx context.Context) error { return p.Refund(ctx, "pi_123", uuid.New(), 5320) },
	}
	for name, call := range calls {
		var apiErr *stripe.Error
		if err := call(t.Context()); errors.As(err, &apiErr) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// As a control, verify that the mock rejects an unknown parameter.
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/v1/refunds",
		strings.NewReader("payment_intent=pi_123&no_such_parameter=1"))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer sk_test_123")
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusBadRequest {
		t.Errorf("unknown parameter: got %s, want 400", resp.Status)
	}
}
