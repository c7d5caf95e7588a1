// Package config reads and validates a node's settings and secrets from a TOML file and the environment. Each error
// names the setting to change.
//
// docs/reference/settings.md is generated from the doc comments of the settings. Each comment starts with the field's
// name, and ends with "Default: …" or with a sentence that starts with "Required".
package config

import (
	"cmp"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger"
)

// Config holds the settings of `stockd serve`. Each setting can be overridden by an environment variable, such as
// STOCKD_API_ADDR for api_addr, in which lists are comma-separated. A zero value selects the documented default.
//
// Secrets are not settings: each is read from a file that a setting names, or from its own environment variable.
type Config struct {
	// Node is the node's name. It must be unique in the cluster. Keep it stable across restarts, so that a restarted node
	// reclaims its partitions immediately. Default: the host name.
	Node string `toml:"node"`
	// NodeIP is the node's own IP address, or a network such as 10.0.0.0/24 that contains it. It replaces `{ip}` in the
	// listen and advertised addresses, as in `"{ip}:7101"`, and is advertised for wildcard addresses, such as `":7101"`.
	// Default: the machine's address that join lists or resolves to, else the one in the same subnet, else its only one.
	NodeIP string `toml:"node_ip"`
	// APIAddr is the listen address (host:port) of the public API. Put an edge in front of it. Default: 127.0.0.1:7101.
	APIAddr string `toml:"api_addr"`
	// APIAdvertise is the address at which other nodes and the edges reach the API. Set it behind NAT. Default:
	// api_addr, with node_ip in place of a wildcard.
	APIAdvertise string `toml:"api_advertise"`
	// InternalAddr is the listen address for calls from other nodes and the edges. A non-loopback address requires
	// internal_key_file. Default: 127.0.0.1:7301.
	InternalAddr string `toml:"internal_addr"`
	// InternalAdvertise is the address at which other nodes and the edges reach the internal listener. Set it behind
	// NAT. Default: internal_addr, with node_ip in place of a wildcard.
	InternalAdvertise string `toml:"internal_advertise"`
	// PprofAddr is the listen address for Go's runtime profiles, under /debug/pprof/. It has no authentication, so it must
	// be a loopback address. Default: none.
	PprofAddr string `toml:"pprof_addr"`
	// GossipAddr is the TCP and UDP listen address for cluster membership gossip. A non-loopback address requires
	// gossip_key_file. Default: 127.0.0.1:7201.
	GossipAddr string `toml:"gossip_addr"`
	// GossipAdvertise is the address at which other nodes reach the gossip listener. Set it behind NAT or a container's
	// port mapping. Default: gossip_addr.
	GossipAdvertise string `toml:"gossip_advertise"`
	// Join lists the gossip addresses of the nodes, and may include this one. A host name stands for all its addresses.
	// One reachable node is enough to join the cluster. Default: none.
	Join []string `toml:"join"`
	// Cluster is the cluster's label in gossip messages and at payment providers. Change it if two clusters share a
	// network or a provider account. Default: ticketrush.
	Cluster string `toml:"cluster"`

	// Postgres is the ledger's connection string, in key=value or URL form, with an explicit sslmode. Keep passwords out
	// of it: use postgres_file or a Postgres password file. Required unless postgres_file is set.
	Postgres string `toml:"postgres"`
	// PostgresFile is a file that contains the connection string. Use it instead of postgres if the string includes a
	// password. Default: none.
	PostgresFile string `toml:"postgres_file"`
	// PostgresConnections is the size of the connection pool for requests, from 4 to 1000. The node opens up to lanes + 6
	// additional connections; the total of all nodes must fit Postgres's max_connections. Default: 24.
	PostgresConnections int `toml:"postgres_connections"`
	// LedgerReplication declares how Postgres is replicated: "synchronous" or "asynchronous". With "asynchronous", sales
	// also halt if a node does not respond after a failover, because only that node may know of the last commits. Default:
	// synchronous.
	LedgerReplication string `toml:"ledger_replication"`
	// StateFile is a file in which the node records its last commits. Set it to detect commits that the ledger lost while
	// all nodes were stopped. Its directory must be writable. Default: none.
	StateFile string `toml:"state_file"`

	// RoomKeysFile is the keys file that verifies waiting room passes; use the same file as on the edges. Without keys,
	// events that have a waiting room sell only to API keys. Alternatively, put the content in STOCKD_ROOM_KEYS. Default:
	// none.
	RoomKeysFile string `toml:"room_keys_file"`
	// SecretsFile is the keys file for hold tokens, order tokens and tickets, created by `stockd keys new`. It must be the
	// same on all nodes. Alternatively, put the content in STOCKD_SECRETS. Required.
	SecretsFile string `toml:"secrets_file"`
	// AccountKeysFile is a JWK set that verifies your site's account tokens, with public keys (EdDSA, ES256, RS256) or a
	// shared secret (HS256). Without it, only API keys can specify an account. Alternatively, put the content in
	// STOCKD_ACCOUNT_KEYS. Default: none.
	AccountKeysFile string `toml:"account_keys_file"`
	// AccountAudience is the value that an account token's aud claim must contain. Default: ticketrush.
	AccountAudience string `toml:"account_audience"`
	// AccountIssuer is the required value of an account token's iss claim. Default: any issuer.
	AccountIssuer string `toml:"account_issuer"`
	// AccountRequired rejects holds without an account at events that have a per-account limit. If it is false, the limit
	// applies per visitor to such holds. Default: false.
	AccountRequired bool `toml:"account_required"`
	// InternalKeyFile is a file with the key that authenticates calls to the internal listener: at least 16 characters,
	// created by `stockd keys internal`. Alternatively, put the key in STOCKD_INTERNAL_KEY. Required unless internal_addr
	// is a loopback address.
	InternalKeyFile string `toml:"internal_key_file"`
	// GossipKeyFile is a file with the gossip encryption key: 32 bytes in base64, created by `stockd keys gossip`.
	// Alternatively, put the key in STOCKD_GOSSIP_KEY. Required unless gossip_addr is a loopback address.
	GossipKeyFile string `toml:"gossip_key_file"`

	// TLSCertFile is a PEM file with the node's certificate and, unless tls_key_file is set, its private key; see `stockd
	// keys certificate`. It enables TLS in addition to plain HTTP on the API and the internal listener. The file is
	// reloaded when it changes. Default: none.
	TLSCertFile string `toml:"tls_cert_file"`
	// TLSKeyFile is a PEM file with the certificate's private key, if tls_cert_file does not include it. Default: none.
	TLSKeyFile string `toml:"tls_key_file"`
	// TLSCAFile is a PEM file with the certificate authorities that sign the nodes' certificates. Default: the system's
	// authorities.
	TLSCAFile string `toml:"tls_ca_file"`
	// TLSRequired disables plain HTTP for incoming and outgoing connections. Enable it once all nodes and edges use TLS.
	// Default: false.
	TLSRequired bool `toml:"tls_required"`

	// Providers holds the settings of the payment providers.
	Providers `toml:"-"`
	// ExternalProviders names the payment providers at which a shop takes payments itself and reports their outcomes, such
	// as ["adyen"]. A name has up to 32 lower-case letters, digits, hyphens and underscores. Default: none.
	ExternalProviders []string `toml:"external_providers"`

	Mail

	// PaymentDeadline is how long a payment may stay open before the node queries the provider for its outcome, from 1s to
	// 24h. With Stripe it is capped at 23h, the limit of its payment page. A payment ends earlier if it would exceed the
	// event's max_hold_ttl_s by more than five minutes. Default: 15m.
	PaymentDeadline Duration `toml:"payment_deadline"`

	// KeepClientIP is the retention period of an order's client IP address, counted from the order's creation. A longer
	// period helps fraud investigations; a shorter one limits the damage of a leak. If nodes differ in this or the next
	// three settings, the shortest period applies. Default: 30d.
	KeepClientIP KeepFor `toml:"keep_client_ip"`
	// KeepNames is the retention period of ticket holders' names and document hashes, counted from the event's start, and
	// of buyers' contact details, counted from its end. Default: 90d.
	KeepNames KeepFor `toml:"keep_names"`
	// KeepWebhooks is the retention period of raw webhook payloads from payment providers. It should cover refunds and the
	// first review of a dispute. Default: 90d.
	KeepWebhooks KeepFor `toml:"keep_webhooks"`
	// KeepMessages is the retention period of the sandbox provider's sent webhooks and of the outbox's mail records. Mail
	// records are kept for at least a week. Default: 30d.
	KeepMessages KeepFor `toml:"keep_messages"`
	// KeepBilling is the retention period of the billing details of paid orders, counted from the event's end. Set it to
	// the period for which you must be able to reproduce invoices. It is never shorter than keep_names. Default: the value
	// of keep_names.
	KeepBilling KeepFor `toml:"keep_billing"`

	// KeepAccess is how long after an event buyers' links, tokens and cookies still open its orders and tickets. After
	// that, an API key can create a new link with `POST /v1/orders/{id}/links`. Use the same value on all nodes. Default:
	// 400d.
	KeepAccess KeepFor `toml:"keep_access"`

	// InvoiceEvery is the interval, from 1m to 7d, at which outstanding invoices and credit notes are issued. Only one
	// node does so at a time. Each run scans all orders, so 1h is usually frequent enough. If it is unset, documents are
	// issued only on a buyer's request and by `stockd invoice make`. Default: none.
	InvoiceEvery Duration `toml:"invoice_every"`

	// Fonts lists additional font files (TrueType, OpenType or collections) for PDFs. Add fonts for scripts that the
	// built-in ones lack, such as Korean. Use the same list on all nodes. Default: none.
	Fonts []string `toml:"fonts"`

	// Feed enables the feed of changes to holds, orders, refunds and stock. Once a node has enabled it, it stays enabled
	// for all nodes until `stockd feed disable`. Default: false.
	Feed bool `toml:"feed"`
	// KeepFeed is the retention period of the feed's entries, delivered or not. If nodes differ, the shortest period
	// applies. Default: 30d.
	KeepFeed KeepFor `toml:"keep_feed"`
	// Webhooks lists up to 16 receivers of the feed as NAME=URL, such as `["shop=https://shop.example.org/hook"]`. Setting
	// it enables the feed. Use the same list on all nodes. Default: none.
	Webhooks []string `toml:"webhooks"`
	// WebhookSecretsFile is a file with a line NAME=SECRET for each secret of a webhook; see `stockd keys webhook`.
	// Alternatively, put the content in STOCKD_WEBHOOK_SECRETS. Required with webhooks.
	WebhookSecretsFile string `toml:"webhook_secrets_file"`
	// WebhookTypes lists the types of entries that webhooks receive, such as `["order.paid", "refund.*"]`. Default: all
	// types.
	WebhookTypes []string `toml:"webhook_types"`

	// SessionTTL is how long a node may fail to renew its session before other nodes take over its partitions, from 1s to
	// 1m. A shorter TTL speeds up failover, but a shorter Postgres stall then stops the node from granting holds. Default:
	// 3s.
	SessionTTL Duration `toml:"session_ttl"`
	// Lanes is the number of Postgres connections that flush batches concurrently, from 1 to 32. Two saturate one Postgres
	// core, so raise it only on a larger server. Default: 2.
	Lanes int `toml:"lanes"`
	// Linger is how long a batch waits for more operations before it is flushed, up to 100ms. Raising it trades latency
	// for larger batches. At 0s, a batch contains the operations that are already waiting. Default: 0s.
	Linger Duration `toml:"linger"`
	// BatchMax is the maximum number of operations per batch, from 1 to 4096. Larger batches increase p99 latency.
	// Default: 128.
	BatchMax int `toml:"batch_max"`
	// QueueMax is the maximum number of operations that wait for a flush. Further requests get status 503 immediately.
	// Default: 256.
	QueueMax int `toml:"queue_max"`
	// QueueWait is how long an operation may wait for a flush before its request gets status 503, from 1ms to 1m. Default:
	// 2s.
	QueueWait Duration `toml:"queue_wait"`
	// BalanceAfter is how long cluster membership must be stable before partitions with inventory are rebalanced. With a
	// shorter time, a new node takes its share sooner, but a flapping node causes more handovers. Default: 10s.
	BalanceAfter Duration `toml:"balance_after"`
	// MoveCooldown is the minimum time after a partition's move before rebalancing may move it again. Default: 60s.
	MoveCooldown Duration `toml:"move_cooldown"`
	// HotRate is the number of operations per second at which a partition counts as hot. Rebalancing leaves hot partitions
	// in place for hot_stay, because a handover delays their requests. Default: 50.
	HotRate int `toml:"hot_rate"`
	// HotStay is how long a partition is exempt from rebalancing after it becomes hot; see hot_rate. Default: 5m.
	HotStay Duration `toml:"hot_stay"`
	// DrainTimeout limits each of the two shutdown phases after SIGTERM: handing over partitions, then stopping the node.
	// Set the service manager's stop timeout to at least twice this value. Default: 10s.
	DrainTimeout Duration `toml:"drain_timeout"`
	// PostgresWait is how long a starting node waits for Postgres to become available before it exits with code 3.
	// Default: 10m.
	PostgresWait Duration `toml:"postgres_wait"`

	// ReadsPerSecond is the rate limit for one visitor's read requests. A client identified only by its IP address gets
	// ten times as much. -1 disables the limit. Default: 20.
	ReadsPerSecond float64 `toml:"reads_per_second"`
	// WritesPerSecond is the rate limit for one visitor's holds, orders and payments. A client identified only by its IP
	// address gets fifty times as much, and API keys are not limited. -1 disables the limit. Default: 20.
	WritesPerSecond float64 `toml:"writes_per_second"`
	// WorkMax is the maximum number of write requests that a node processes concurrently, with an equal, separate limit
	// for reads. Other requests queue and are subject to load shedding. Latency under load is about work_max divided by
	// throughput: raise it for a fast but distant Postgres, and lower it for a slow one. Default: 256.
	WorkMax int `toml:"work_max"`
	// ShedTarget is the target queueing delay, from 1ms to 1s. While the oldest queued request persistently waits longer,
	// the node sheds a proportion of requests. Default: 20ms.
	ShedTarget Duration `toml:"shed_target"`
	// ConnectionsMax is the maximum number of connections to the public API; it is lowered to fit the limit on open files.
	// At the limit, a new connection replaces the longest-idle one, or gets status 503 if none is idle. Each connection
	// uses about 25 kB of memory. Default: 50000.
	ConnectionsMax int `toml:"connections_max"`
	// StreamsMax is the maximum number of open availability streams. Each uses about 40 kB of memory. Default: 10000.
	StreamsMax int `toml:"streams_max"`
	// TrustedProxies lists the networks, in CIDR notation, whose X-Forwarded-For and X-Forwarded-Proto headers are
	// trusted. Set it if the edges run on other machines. Default: loopback.
	TrustedProxies []string `toml:"trusted_proxies"`
	// Origins lists the origins whose scripts may call the buyers' operations of the API (CORS), such as
	// ["https://www.example.com"]. Behind an edge, you can list them in its stockd directive instead. Default: none.
	Origins []string `toml:"origins"`
	// ShopURL is the public URL of `stockd site --all-events` without a path, such as `https://tickets.example.org`. The
	// organiser's pages use it for each event's link and preview. Default: none.
	ShopURL string `toml:"shop_url"`

	// LogLevel is the minimum level that is logged: "debug", "info", "warn" or "error". Default: info.
	LogLevel string `toml:"log_level"`
	// LogFormat is the log format: "text" or "json". Default: text.
	LogFormat string `toml:"log_format"`
}

// Duration is a time.Duration that is parsed from text such as "3s", "300µs" or "30d".
type Duration time.Duration

// day is the "d" unit of a Duration. It is always 24 hours.
const day = 24 * time.Hour

// UnmarshalText accepts the syntax of time.ParseDuration, or a whole number of days such as "30d".
func (d *Duration) UnmarshalText(text []byte) error {
	if days, ok := strings.CutSuffix(string(text), "d"); ok {
		n, err := strconv.Atoi(days)
		if err != nil || n < 0 || n > 100_000 {
			return fmt.Errorf("%q is not a whole number of days, such as 30d", text)
		}
		*d = Duration(n) * Duration(day)
		return nil
	}
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf("%q is not a duration with a unit, such as 500ms, 3s, 15m or 30d", text)
	}
	*d = Duration(v)
	return nil
}

// KeepFor is a retention period for personal data, from one hour to ten years. An explicit 0 is rejected, because it
// could mean either "never store" or "keep forever".
type KeepFor Duration

// UnmarshalText parses a Duration and checks that it is within the allowed range.
func (k *KeepFor) UnmarshalText(text []byte) error {
	var d Duration
	if err := d.UnmarshalText(text); err != nil {
		return err
	}
	if d < Duration(time.Hour) || d > Duration(3650*day) {
		return fmt.Errorf("%s is not within 1h to 3650d", text)
	}
	*k = KeepFor(d)
	return nil
}

// WithDefaults returns a copy of c with defaults in place of unset settings. hostname is the default for Node.
func (c Config) WithDefaults(hostname string) Config {
	text := func(into *string, value string) {
		if *into == "" {
			*into = value
		}
	}
	number := func(into *int, value int) {
		if *into == 0 {
			*into = value
		}
	}
	span := func(into *Duration, value time.Duration) {
		if *into == 0 {
			*into = Duration(value)
		}
	}
	text(&c.Node, hostname)
	text(&c.APIAddr, "127.0.0.1:7101")
	text(&c.APIAdvertise, c.APIAddr)
	text(&c.InternalAddr, "127.0.0.1:7301")
	text(&c.InternalAdvertise, c.InternalAddr)
	text(&c.GossipAddr, "127.0.0.1:7201")
	text(&c.Cluster, "ticketrush")
	text(&c.LedgerReplication, "synchronous")
	text(&c.AccountAudience, "ticketrush")
	text(&c.LogLevel, "info")
	text(&c.LogFormat, "text")
	c.ShopURL = trimShopURL(c.ShopURL)
	if c.MailServer != "" {
		text(&c.MailShopURL, c.ShopURL)
	}
	for _, p := range c.all() {
		p.Defaults(c.node())
	}
	span(&c.PaymentDeadline, 15*time.Minute)
	span((*Duration)(&c.KeepClientIP), 30*day)
	span((*Duration)(&c.KeepNames), 90*day)
	span((*Duration)(&c.KeepWebhooks), 90*day)
	span((*Duration)(&c.KeepMessages), 30*day)
	span(&c.SessionTTL, 3*time.Second)
	number(&c.PostgresConnections, ledger.DefaultConnections)
	number(&c.Lanes, 2)
	number(&c.BatchMax, 128)
	number(&c.QueueMax, 256)
	span(&c.QueueWait, 2*time.Second)
	span(&c.BalanceAfter, 10*time.Second)
	span(&c.MoveCooldown, time.Minute)
	number(&c.HotRate, 50)
	span(&c.HotStay, 5*time.Minute)
	span(&c.DrainTimeout, 10*time.Second)
	span(&c.PostgresWait, 10*time.Minute)
	number(&c.WorkMax, 256)
	span(&c.ShedTarget, 20*time.Millisecond)
	number(&c.ConnectionsMax, 50_000)
	number(&c.StreamsMax, 10_000)
	c.ReadsPerSecond, c.WritesPerSecond = cmp.Or(c.ReadsPerSecond, 20), cmp.Or(c.WritesPerSecond, 20)
	return c
}

// Proxies returns TrustedProxies as prefixes, skipping invalid entries, which Validate reports. Nil means loopback.
func (c Config) Proxies() (list []netip.Prefix) {
	for _, text := range c.TrustedProxies {
		if p, err := netip.ParsePrefix(text); err == nil {
			list = append(list, p)
		}
	}
	return list
}

// Logger returns a logger that writes to w with the configured level and format.
func (c Config) Logger(w io.Writer) *slog.Logger {
	var level slog.Level
	_ = level.UnmarshalText([]byte(c.LogLevel)) // checked by Validate
	options := &slog.HandlerOptions{Level: level}
	if c.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// Retention returns the retention periods for personal data.
func (c Config) Retention() ledger.Retention {
	return ledger.Retention{
		ClientIP: time.Duration(c.KeepClientIP), Names: time.Duration(c.KeepNames), Messages: time.Duration(c.KeepMessages),
		Webhooks: time.Duration(c.KeepWebhooks), Billing: time.Duration(c.KeepBilling),
	}
}
