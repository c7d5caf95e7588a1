package config

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"time"

	"ticketrush/internal/cors"
	"ticketrush/stockd/payment/sandbox"
)

// settingErrors collects validation errors, each prefixed with its setting and environment variable.
type settingErrors []error

func (f *settingErrors) add(setting, format string, args ...any) {
	*f = append(*f, fmt.Errorf("%s (%s): %s", setting, EnvName(setting), fmt.Sprintf(format, args...)))
}

// Validate returns all errors in the configuration, joined, each naming the setting to change. It opens no files. Call
// WithDefaults first. environ is consulted for secrets that are given as environment variables.
func (c Config) Validate(environ []string) error {
	var errs settingErrors
	reject := errs.add
	if c.Node == "" || len(c.Node) > 64 || strings.ContainsAny(c.Node, " /\\\"'\n") {
		reject("node", "%q is not a valid name: use 1 to 64 characters without spaces, quotes or slashes", c.Node)
	}
	c.checkAddresses(reject)
	c.checkSecrets(environ, reject)
	c.checkLimits(reject)
	c.checkShopURL(reject)
	c.checkMail(environ, reject)
	c.checkExternalProviders(reject)
	c.checkWebhooks(environ, reject)
	if c.Sandbox.URL == "http://"+c.APIAddr || c.Sandbox.URL == "https://"+c.APIAdvertise {
		c.Sandbox.URL = "http://localhost" // an error in this default belongs to the address, which is checked above
	}
	for _, p := range c.all() {
		p.Check(c.secretsOf(environ, nil), reject)
	}
	for _, text := range c.TrustedProxies {
		if _, err := netip.ParsePrefix(text); err != nil {
			reject("trusted_proxies", "%q is not a network such as 10.0.0.0/8", text)
		}
	}
	for _, origin := range c.Origins {
		if err := cors.CheckOrigin(origin); err != nil {
			reject("origins", "%v", err)
		}
	}
	if new(slog.Level).UnmarshalText([]byte(c.LogLevel)) != nil {
		reject("log_level", "%q is not one of debug, info, warn, error", c.LogLevel)
	}
	if !slices.Contains([]string{"synchronous", "asynchronous"}, c.LedgerReplication) {
		reject("ledger_replication", "%q is neither synchronous nor asynchronous", c.LedgerReplication)
	}
	if !slices.Contains([]string{"text", "json"}, c.LogFormat) {
		reject("log_format", "%q is neither text nor json", c.LogFormat)
	}
	slices.SortFunc(errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(errs...)
}

// checkSecrets checks that every required secret is configured. It does not read the files.
func (c Config) checkSecrets(environ []string, reject func(setting, format string, args ...any)) {
	if c.Postgres == "" && c.PostgresFile == "" {
		reject("postgres", "required; set it to a connection string such as \"host=db dbname=ticketrush user=stockd "+
			"sslmode=verify-full\", or set postgres_file to a file that contains one")
	}
	if c.Postgres != "" && c.PostgresFile != "" {
		reject("postgres", "both postgres and postgres_file are set; keep one")
	}
	if c.SecretsFile == "" && !inEnv(environ, "STOCKD_SECRETS") {
		reject("secrets_file", "required for hold tokens, order tokens and tickets; create it with `stockd keys new --out "+
			"FILE` and use the same file on all nodes")
	}
	if c.AccountRequired && c.AccountKeysFile == "" && !inEnv(environ, "STOCKD_ACCOUNT_KEYS") {
		reject("account_required",
			"account tokens cannot be verified without keys; set account_keys_file to your site's public keys")
	}
	if c.InternalKeyFile == "" && !inEnv(environ, "STOCKD_INTERNAL_KEY") && !isLoopback(c.InternalAddr) {
		reject("internal_key_file", "required because internal_addr %s is not a loopback address; create it with `stockd "+
			"keys internal --out FILE`", c.InternalAddr)
	}
	if c.TLSCertFile == "" && c.TLSKeyFile != "" {
		reject("tls_key_file", "a key is set without a certificate; set tls_cert_file")
	}
	if c.TLSCertFile == "" && c.TLSRequired {
		reject("tls_required",
			"this node has no certificate; create one with `stockd keys certificate` and set tls_cert_file")
	}
	if c.GossipKeyFile == "" && !inEnv(environ, "STOCKD_GOSSIP_KEY") && !isLoopback(c.GossipAddr) {
		reject("gossip_key_file", "required because gossip_addr %s is not a loopback address; create it with `stockd keys "+
			"gossip --out FILE`", c.GossipAddr)
	}
}

// Warnings describes settings that are valid but unsuitable for production.
func (c Config) Warnings() (list []string) {
	for _, p := range c.enabled() {
		if name, _ := p.Names(); c.Sandbox.Use && name != sandbox.Name {
			list = append(list, "sandbox and "+name+" are both on: buyers can choose the sandbox and get tickets without "+
				"paying. Set sandbox = false before a real sale")
		}
	}
	if wait, shortest := c.payFor(); shortest != "" {
		list = append(list, fmt.Sprintf("payment_deadline is %v, and counts as %v: %s's pay page cannot stay open for "+
			"longer. Set payment_deadline = \"%gh\" or less", time.Duration(c.PaymentDeadline), wait, shortest, wait.Hours()))
	}
	if c.TLSCertFile == "" && (!isLoopback(c.APIAddr) || !isLoopback(c.InternalAddr)) {
		list = append(list, "other machines reach this node without TLS, which exposes keys, names and orders to the "+
			"network. Set tls_cert_file (docs/operate/keys.md)")
	}
	return append(list, c.variableWarnings()...)
}

// checkLimits checks that numbers and durations are within their allowed ranges.
func (c Config) checkLimits(reject func(setting, format string, args ...any)) {
	within := func(setting string, v, low, high int) {
		if v < low || v > high {
			reject(setting, "%d is not within %d to %d", v, low, high)
		}
	}
	span := func(setting string, v Duration, low, high time.Duration) {
		if time.Duration(v) < low || time.Duration(v) > high {
			reject(setting, "%v is not within %v to %v", time.Duration(v), low, high)
		}
	}
	within("postgres_connections", c.PostgresConnections, 4, 1000)
	within("lanes", c.Lanes, 1, 32)
	within("batch_max", c.BatchMax, 1, 4096)
	within("queue_max", c.QueueMax, 1, 1_000_000)
	within("work_max", c.WorkMax, 8, 100_000)
	span("shed_target", c.ShedTarget, time.Millisecond, time.Second)
	within("connections_max", c.ConnectionsMax, 16, 1_000_000)
	within("streams_max", c.StreamsMax, 1, 1_000_000)
	span("payment_deadline", c.PaymentDeadline, time.Second, 24*time.Hour)
	if c.InvoiceEvery != 0 {
		span("invoice_every", c.InvoiceEvery, time.Minute, 7*day)
	}
	span("session_ttl", c.SessionTTL, time.Second, time.Minute)
	span("linger", c.Linger, 0, 100*time.Millisecond)
	span("queue_wait", c.QueueWait, time.Millisecond, time.Minute)
	span("balance_after", c.BalanceAfter, 100*time.Millisecond, time.Hour)
	span("move_cooldown", c.MoveCooldown, 100*time.Millisecond, 24*time.Hour)
	within("hot_rate", c.HotRate, 1, 1_000_000)
	span("hot_stay", c.HotStay, time.Second, 24*time.Hour)
	span("drain_timeout", c.DrainTimeout, time.Second, 5*time.Minute)
	span("postgres_wait", c.PostgresWait, time.Millisecond, 30*day)
}

func inEnv(environ []string, name string) bool {
	return slices.ContainsFunc(environ, func(line string) bool {
		return strings.HasPrefix(line, name+"=") &&
			len(line) > len(name)+1
	})
}
