package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/serve"
	"ticketrush/stockd/ticket/paper/pdf"
)

type serveCommand struct {
	Config string `type:"path" env:"STOCKD_CONFIG" placeholder:"FILE" help:"The TOML configuration file. Environment variables override it: STOCKD_API_ADDR overrides api_addr."`
	Check  bool   `help:"Validate the configuration, its files and the Postgres connection, then exit."`

	SecretsLost bool `help:"Start although the secrets file does not match the ledger. Tickets and links of the lost keys become invalid."`
}

// Help returns the extended help, which points to the settings reference and lists the settings and secret variables.
func (*serveCommand) Help() string {
	return "For the meaning, type and default of each setting, see docs/reference/settings.md.\n\n" +
		"Settings: " + strings.Join(config.Names(), ", ") +
		".\n\nSecrets are read from the files that the settings name, or from STOCKD_ROOM_KEYS, STOCKD_SECRETS, " +
		"STOCKD_ACCOUNT_KEYS, " + strings.Join(config.SecretVariables(), ", ") +
		", STOCKD_MAIL_PASSWORD, STOCKD_INTERNAL_KEY and STOCKD_GOSSIP_KEY."
}

// Run validates the configuration and runs a node until ctx is cancelled. With --check it only validates.
func (s *serveCommand) Run(ctx context.Context, con console) error {
	environ := os.Environ()
	c, err := config.Load(ctx, s.Config, environ)
	if err != nil {
		return failure.ByMisuse(err)
	}
	keys, err := c.Secrets(environ)
	if err != nil {
		return err
	}
	keys.TokensReplaced = s.SecretsLost
	if live := keys.Live(); c.Sandbox.Use && live != "" {
		pair := "sandbox = true together with a live key of " + live + " would let anyone get real tickets without paying"
		if s.Check {
			return failure.ByMisuse(errors.New(pair + "; set sandbox = false"))
		}
		c.Logger(con.err).Error(pair + "; the sandbox is off")
		c.Sandbox.Use = false
		delete(keys.Providers, sandbox.Name)
	}
	for _, warning := range c.Warnings() {
		c.Logger(con.err).Warn(warning)
	}
	if err := pdf.AddFonts(c.Fonts...); errors.Is(err, fs.ErrNotExist) {
		return failure.ByAbsence(fmt.Errorf("fonts: %w; correct fonts (STOCKD_FONTS)", err))
	} else if err != nil {
		return failure.ByMisuse(fmt.Errorf("fonts (STOCKD_FONTS): %w", err))
	}
	if s.Check {
		if err := serve.Check(c, keys); err != nil {
			return err
		}
		db, err := openLedger(ctx, keys.DSN)
		if err != nil {
			return err
		}
		for _, warning := range db.NodeWarnings(ctx, c.Node, c.PostgresConnections, c.Lanes) {
			c.Logger(con.err).Warn(warning)
		}
		if err := serve.CheckDatabaseUser(ctx, db); err != nil {
			return errors.Join(err, db.Close())
		}
		if err := serve.CheckSecrets(ctx, db, keys); err != nil {
			return errors.Join(err, db.Close())
		}
		fmt.Fprintln(con.out, "the configuration is valid, and Postgres is reachable")
		return db.Close()
	}
	return serve.Run(ctx, c, keys, c.Logger(con.err))
}
