package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/venuetime"
	"ticketrush/ledger"
	"ticketrush/stockd/api"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
)

type apikeyCommand struct {
	Create apikeyCreate `cmd:"" help:"Create an API key. It is printed once; only its hash is stored."`
	List   apikeyList   `cmd:"" help:"List all API keys with their owner, roles, expiry and revocation time."`
	Revoke apikeyRevoke `cmd:"" help:"Revoke an API key. It is rejected from the next request on."`
}

type apikeyCreate struct {
	ledgerFlags
	Name      string   `arg:"" help:"A unique name for the key, such as box-office."`
	Person    string   `required:"" help:"The key's owner, who is named in the audit log."`
	Role      []string `enum:"organiser,box_office,support,gate,finance,ops" help:"Roles of the key: organiser manages events; box_office sells, prints and refunds; support finds orders, resends their links and refunds; gate checks tickets in; finance reads the accounts; ops may do everything."`
	Scope     []string `enum:"ops,sell,gate,finance" help:"Scopes for programs: sell creates holds without a waiting room; ops, gate and finance equal the roles. Without --role and --scope, the key gets ops."`
	Organiser string   `placeholder:"NAME" help:"Restrict the key to the events of this organiser. Default: all events."`
	Until     string   `placeholder:"2027-06-30" help:"When the key expires: its last valid day in UTC, a time ('2027-06-30 18:00' in UTC, or 2027-06-30T18:00:00+02:00), or a duration (90d, 12h). Default: never."`
	Out       string   `type:"path" placeholder:"FILE" help:"Write the key to a file with mode 0600 instead of printing it."`
}

// parseExpiry parses the --until flag, which is a date (the key's last valid day), a timestamp, or a duration from now.
// It returns the zero time for an empty string.
func parseExpiry(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	end, err := time.Parse(time.DateOnly, text)
	end = end.AddDate(0, 0, 1)
	at, notTime := venuetime.Parse(text, "UTC")
	var long config.Duration
	switch {
	case err == nil:
	case notTime == nil:
		end = at
	case long.UnmarshalText([]byte(text)) == nil:
		end = now.Add(time.Duration(long))
	default:
		return end, failure.ByMisuse(fmt.Errorf("--until %q is not a day (2027-06-30), a time (2027-06-30T18:00:00+02:00) "+
			"or a duration (90d, 12h)", text))
	}
	if !end.After(now) {
		return end, failure.ByMisuse(fmt.Errorf("--until %s is in the past; the key would never be valid", text))
	}
	return end, nil
}

// Run creates the API key and prints it, or writes it to --out.
func (a *apikeyCreate) Run(ctx context.Context, con console) error {
	end, err := parseExpiry(a.Until, time.Now())
	if err != nil {
		return err
	}
	if a.Organiser != "" && !api.IsSlug(a.Organiser) {
		return failure.ByMisuse(fmt.Errorf("--organiser %q: use at most 63 lower case letters, digits and dashes",
			a.Organiser))
	}
	scopes := a.Role
	for _, scope := range a.Scope {
		if !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	if len(scopes) == 0 {
		scopes = []string{"ops"}
		what := "everything"
		if a.Organiser != "" {
			what += " with the events of " + a.Organiser
		}
		fmt.Fprintln(con.err, "warning: without --role the key may do "+what)
	}
	text, out := ledger.NewAPIKey(), con.out
	var file *os.File
	if a.Out != "" {
		if file, err = openKeyFile(a.Out); err != nil {
			return err
		}
		defer closeKeyFile(file)
		out = file
	}
	err = a.with(ctx, func(db *ledger.DB) error {
		if a.Organiser != "" {
			known, err := db.OrganiserKnown(ctx, a.Organiser)
			if err != nil {
				return err
			}
			if !known && a.Organiser == api.OperatorSeries {
				return failure.ByMisuse(fmt.Errorf("--organiser %s is the operator's invoice series; choose another name, "+
					"or omit the flag for a key of the operator", a.Organiser))
			}
			if !known {
				fmt.Fprintf(con.err, "warning: no event has the organiser %s yet; check the name\n", a.Organiser)
			}
		}
		return db.APIKeyInsert(ctx, ledger.APIKey{ID: uuid.New(), Name: a.Name, Person: a.Person, Scopes: scopes,
			Organiser: a.Organiser, EndsAt: end}, text)
	})
	switch {
	case errors.Is(err, ledger.ErrExists):
		return failure.ByMisuse(fmt.Errorf("a key named %q already exists; choose another name", a.Name))
	case err != nil:
		return err
	}
	if file != nil {
		_ = file.Truncate(0) // fails harmlessly on a pipe
	}
	if _, err := fmt.Fprintln(out, text); err != nil {
		return fmt.Errorf("write the key: %w; revoke it with `stockd apikey revoke %s` and create another", err, a.Name)
	}
	return nil
}

// openKeyFile opens the output file with mode 0600. It runs before the key is created, because a key that cannot be
// saved is lost. It does not truncate, so a failed command preserves the old content.
func openKeyFile(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, failure.ByAbsence(fmt.Errorf("--out: %w", err))
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		err = f.Chmod(0o600)
		if err != nil {
			return nil, errors.Join(failure.ByAbsence(fmt.Errorf("--out: %w", err)), f.Close())
		}
	}
	return f, nil
}

// closeKeyFile closes f, and removes it if it is still empty.
func closeKeyFile(f *os.File) {
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() == 0 {
		_ = os.Remove(f.Name())
	}
	_ = f.Close()
}

type apikeyList struct {
	ledgerFlags
}

// Run prints a table of all API keys.
func (a *apikeyList) Run(ctx context.Context, con console) error {
	return a.with(ctx, func(db *ledger.DB) error {
		keys, err := db.APIKeyList(ctx)
		if err != nil {
			return err
		}
		w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "NAME\tPERSON\tROLES\tORGANISER\tMADE\tENDS\tREVOKED")
		at := func(t time.Time) string {
			if t.IsZero() {
				return "-"
			}
			return t.UTC().Format(time.DateTime)
		}
		for _, k := range keys {
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", k.Name, k.Person, strings.Join(k.Scopes, ","),
				orDash(k.Organiser), at(k.CreatedAt), at(k.EndsAt), at(k.RevokedAt))
		}
		return w.Flush()
	})
}

type apikeyRevoke struct {
	ledgerFlags
	Name string `arg:"" help:"The key's name, as shown by stockd apikey list."`
}

// Run revokes the API key.
func (a *apikeyRevoke) Run(ctx context.Context, con console) error {
	return a.with(ctx, func(db *ledger.DB) error {
		n, err := db.APIKeyRevoke(ctx, time.Now(), a.Name)
		if err != nil {
			return err
		}
		if n == 0 {
			return failure.ByMisuse(fmt.Errorf("no key named %q is active; see `stockd apikey list`", a.Name))
		}
		fmt.Fprintf(con.out, "%s is revoked\n", a.Name)
		return nil
	})
}
