package demo

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/pass"
)

// migrate creates the ledger's schema, and stores the seller details for receipts and the operator's API key.
func (d *Demo) migrate(ctx context.Context) error {
	var err error
	if d.options.Migrate != nil {
		err = d.options.Migrate(ctx, d.DSN())
	} else {
		_, err = ledger.Migrate(ctx, d.DSN())
	}
	if err != nil {
		return err
	}
	db, err := ledger.Open(ctx, d.DSN(), ledger.Options{})
	if err != nil {
		return err
	}
	defer db.Close()
	var raw [24]byte
	_, _ = rand.Read(raw[:]) // never fails
	d.apiKey = "trk_" + base64.RawURLEncoding.EncodeToString(raw[:])
	if err := db.InvoiceIssuerSet(ctx, "house", "Demo Arena Ltd\n1 Example Street\nVAT ID XX000000000"); err != nil {
		return err
	}
	return db.APIKeyInsert(ctx, ledger.APIKey{ID: uuid.New(), Name: "demo", Person: "the demo",
		Scopes: []string{"ops", "sell"}}, d.apiKey)
}

// writeKeys generates the key files of the nodes and Caddy.
func (d *Demo) writeKeys() error {
	random := func() ([]byte, error) {
		var raw [32]byte
		_, _ = rand.Read(raw[:]) // never fails
		return []byte(base64.StdEncoding.EncodeToString(raw[:]) + "\n"), nil
	}
	var errs []error
	for name, text := range map[string]func() ([]byte, error){
		"room.keys": pass.NewKeysFile, "secrets.keys": pass.NewKeysFile, "internal.key": random, "gossip.key": random,
	} {
		body, err := text()
		errs = append(errs, err, os.WriteFile(d.dir.path("keys", name), body, 0o600))
	}
	return errors.Join(errs...)
}

// startNode writes a node's configuration and runs it.
func (d *Demo) startNode(i int) (*child, error) {
	name := "node-" + strconv.Itoa(i+1)
	var join []string
	for j, addr := range d.nodeAddrs(d.ports.Gossip) {
		if j != i {
			join = append(join, strconv.Quote(addr))
		}
	}
	quote := strconv.Quote
	key := func(name string) string { return quote(d.dir.path("keys", name)) }
	settings := map[string]string{
		"node": quote(name), "api_addr": quote(d.nodeAddr(i, d.ports.API)),
		"internal_addr": quote(d.nodeAddr(i, d.ports.Internal)),
		"gossip_addr":   quote(d.nodeAddr(i, d.ports.Gossip)), "join": "[" + strings.Join(join, ", ") + "]",
		"postgres":       quote(d.options.NodeDSN(i, d.DSN())),
		"room_keys_file": key("room.keys"), "secrets_file": key("secrets.keys"), "internal_key_file": key("internal.key"),
		"gossip_key_file": key("gossip.key"),
		// Enable sandbox payments, and raise the rate limits because all simulated buyers of a load test share one IP
		// address.
		"lanes":   "1", // fewer, larger batches, because everything shares one machine
		"sandbox": "true", "reads_per_second": "1000.0", "writes_per_second": "1000.0",
	}
	if d.options.Site == nil {
		settings["shop_url"] = quote(d.URL())
	}
	maps.Copy(settings, d.mail.settings)
	maps.Copy(settings, d.options.NodeSettings(i))
	maps.DeleteFunc(settings, func(_, value string) bool { return value == "" })
	text := "# Written by stockd demo.\n"
	for _, setting := range slices.Sorted(maps.Keys(settings)) {
		text += setting + " = " + settings[setting] + "\n"
	}
	path := d.dir.path(name + ".toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return nil, err
	}
	line := append(slices.Clone(d.options.NodePrefix(i)), d.options.NodeExecutable(i), "serve", "--config", path)
	return d.dir.start(childSpec{name: name, path: line[0], args: line[1:], env: childEnv()})
}

// childEnv returns the environment for child processes. It inherits only a few variables, so that the user's
// environment cannot change their configuration.
func childEnv() (env []string) {
	for _, name := range []string{"PATH", "TMPDIR", "TZ", "GOMAXPROCS", "GOCOVERDIR"} {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}
