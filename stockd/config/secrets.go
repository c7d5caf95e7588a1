package config

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/feed"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
	"ticketrush/stockd/textfile"
)

// Secrets holds a node's keys and passwords.
type Secrets struct {
	DSN      string            // the ledger's connection string
	Rooms    *pass.Keyring     // verifies waiting room passes; may be nil
	Tokens   *pass.Keyring     // root keys for tokens, tickets and pseudonyms
	Accounts *account.Verifier // verifies the site's account tokens; may be nil
	Internal string            // key of the internal listener
	Gossip   []byte            // 32 bytes; nil disables gossip encryption
	Mail     *mail.Sender      // includes password and templates; nil disables mail
	Webhooks []feed.Endpoint   // the receivers of the feed, with their secrets
	// Providers holds the enabled payment providers by name.
	Providers map[string]order.Provider
	// TokensReplaced lets the node start even if Tokens does not match the ledger (`serve --secrets-lost`).
	TokensReplaced bool
}

// Secrets reads all configured secrets. It fails if a configured file is missing.
func (c Config) Secrets(environ []string) (s Secrets, err error) {
	if s.DSN, err = c.DSN(); err != nil {
		return s, err
	}
	if s.Rooms, err = readKeyring("room_keys_file", c.RoomKeysFile, "STOCKD_ROOM_KEYS", environ); err != nil {
		return s, err
	}
	if s.Tokens, err = c.Tokens(environ); err != nil {
		return s, err
	}
	accounts, err := c.AccountKeys(environ)
	if err != nil {
		return s, err
	}
	if accounts != nil {
		if s.Accounts, err = account.NewVerifier(accounts, c.AccountIssuer, c.AccountAudience); err != nil {
			return s, failure.ByMisuse(fmt.Errorf("account_keys_file %s: %w", c.AccountKeysFile, err))
		}
	}
	if s.Providers, err = c.openProviders(c.secretsOf(environ, s.Tokens)); err != nil {
		return s, err
	}
	if s.Mail, err = c.MailSender(environ); err != nil {
		return s, err
	}
	if s.Webhooks, err = c.webhookEndpoints(environ); err != nil {
		return s, err
	}
	internal, err := readSecret("internal_key_file", c.InternalKeyFile, "STOCKD_INTERNAL_KEY", environ)
	if err != nil {
		return s, err
	}
	s.Internal = strings.TrimSpace(string(internal))
	gossip, err := readSecret("gossip_key_file", c.GossipKeyFile, "STOCKD_GOSSIP_KEY", environ)
	if err != nil || gossip == nil {
		return s, err
	}
	s.Gossip, err = base64.StdEncoding.DecodeString(strings.TrimSpace(string(gossip)))
	if err != nil || len(s.Gossip) != 32 {
		return s, failure.ByMisuse(fmt.Errorf("gossip_key_file %s: want 32 bytes in base64; make one with `stockd keys "+
			"gossip --out FILE`", c.GossipKeyFile))
	}
	return s, nil
}

// AccountKeys reads the JWK set that verifies account tokens. It returns nil if none is configured.
func (c Config) AccountKeys(environ []string) ([]byte, error) {
	return readSecret("account_keys_file", c.AccountKeysFile, "STOCKD_ACCOUNT_KEYS", environ)
}

// DSN returns the ledger's connection string from PostgresFile or Postgres.
func (c Config) DSN() (string, error) {
	if c.PostgresFile != "" {
		text, err := textfile.Read(c.PostgresFile)
		if err != nil {
			return "", failure.ByFile(fmt.Errorf("postgres_file: %w (or correct postgres_file, %s)",
				err, EnvName("postgres_file")))
		}
		return strings.TrimSpace(string(text)), nil
	}
	if c.Postgres == "" {
		return "", failure.ByMisuse(errors.New("no Postgres connection is configured; set STOCKD_POSTGRES to a connection " +
			"string, or pass a configuration with --config"))
	}
	return c.Postgres, nil
}

// Tokens reads the secrets file, from which the keys for tokens, tickets and pseudonyms are derived. It returns nil if
// none is configured.
func (c Config) Tokens(environ []string) (*pass.Keyring, error) {
	return readKeyring("secrets_file", c.SecretsFile, "STOCKD_SECRETS", environ)
}

func readKeyring(setting, path, variable string, environ []string) (*pass.Keyring, error) {
	text, err := readSecret(setting, path, variable, environ)
	if err != nil || text == nil {
		return nil, err
	}
	ring, err := pass.ParseKeyring(text)
	if err != nil {
		return nil, failure.ByMisuse(fmt.Errorf("%s %s: %w; fix the line or restore the file: new keys from `stockd keys "+
			"new` would void all tickets and tokens",
			setting, path, err))
	}
	return ring, nil
}

// readSecret reads a secret from path or, if path is empty, from the environment variable. It returns nil if neither is
// set.
func readSecret(setting, path, variable string, environ []string) ([]byte, error) {
	if path == "" {
		for _, line := range environ {
			if value, ok := strings.CutPrefix(line, variable+"="); ok {
				return []byte(value), nil
			}
		}
		return nil, nil
	}
	text, err := textfile.Read(path)
	if err != nil {
		return nil, failure.ByFile(fmt.Errorf("%s: %w; restore the file, create it with `stockd keys` if it never "+
			"existed, or correct %s (%s)",
			setting, err, setting, EnvName(setting)))
	}
	if len(strings.TrimSpace(string(text))) == 0 {
		return nil, failure.ByMisuse(fmt.Errorf("%s: %s is empty", setting, path))
	}
	return text, nil
}
