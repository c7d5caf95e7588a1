package command

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"ticketrush/client/transit"
	"ticketrush/pass"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/textfile"
)

type keysCommand struct {
	New      keysNew      `cmd:"" help:"Create a keys file, for passes (room_keys_file) or for tokens and tickets (secrets_file)."`
	Rotate   keysRotate   `cmd:"" help:"Advance a key rotation by one step: add a next key, or make it current (docs/operate/keys.md)."`
	Withdraw keysWithdraw `cmd:"" help:"Mark a key as leaked. Tickets that it signed stay valid only where their codes are listed."`
	Internal keysInternal `cmd:"" help:"Create the key of the internal listener (internal_key_file)."`
	Edge     keysEdge     `cmd:"" help:"Derive the edges' key from the internal key. It grants access only to routes and waiting rooms."`
	Gossip   keysGossip   `cmd:"" help:"Create the gossip encryption key (gossip_key_file)."`
	Webhook  keysWebhook  `cmd:"" help:"Create a secret that signs a webhook's requests (webhook_secrets_file)."`

	Authority   keysAuthority   `cmd:"" help:"Create a certificate authority for TLS to the nodes, and its certificate FILE.crt."`
	Certificate keysCertificate `cmd:"" help:"Issue or renew a node's TLS certificate (tls_cert_file)."`

	Closer keysCloser `cmd:"" help:"Create the key that signs business days (stockd close-day), and its public key FILE.pub."`
}

type outFile struct {
	Out   string `required:"" type:"path" placeholder:"FILE" help:"Output file. It is created with mode 0600."`
	Force bool   `help:"Overwrite an existing file. Anything signed with a key that is lost this way becomes invalid."`
}

type keysNew struct {
	outFile
}

// Run writes a keys file with one current key.
func (k *keysNew) Run(con console) error {
	text, err := pass.NewKeysFile()
	if err != nil {
		return err
	}
	return k.write(con, text)
}

type keysRotate struct {
	File string `arg:"" type:"path" help:"The keys file."`
	outFile
}

// Run advances a key rotation by one step, and writes the updated keys file to --out.
func (k *keysRotate) Run(con console) error { return k.change(con, k.File, pass.RotateKeysFile) }

type keysWithdraw struct {
	File string `arg:"" type:"path" help:"The keys file."`
	ID   uint8  `arg:"" help:"The key's number: the second word of its line in the file."`
	outFile
}

// Run marks a key as leaked, and writes the updated keys file to --out.
func (k *keysWithdraw) Run(con console) error {
	return k.change(con, k.File, func(text string) (string, error) { return pass.WithdrawKey(text, k.ID) })
}

func (o outFile) change(con console, file string, change func(string) (string, error)) error {
	text, err := textfile.Read(file)
	if err != nil {
		return failure.ByMisuse(fmt.Errorf("read the keys: %w", err))
	}
	changed, err := change(string(text))
	if err != nil {
		return failure.ByMisuse(fmt.Errorf("%s: %w", file, err))
	}
	return o.write(con, []byte(changed))
}

type keysInternal struct {
	outFile
}

// Run generates the random 32-byte key of the nodes' internal API and writes it to --out.
func (k *keysInternal) Run(con console) error { return k.write(con, randomKey()) }

type keysEdge struct {
	File string `arg:"" type:"path" help:"The nodes' internal key file."`
	outFile
}

// Run derives a restricted key for the edges from the key of the nodes' internal API, and writes it to --out.
func (k *keysEdge) Run(con console) error {
	return k.change(con, k.File, func(text string) (string, error) {
		key := strings.TrimSpace(text)
		if _, err := pass.ParseKeyring([]byte(key)); err == nil || pass.IsEdgeKey(key) ||
			strings.Contains(key, "\n") || key == "" {
			return "", errors.New("this is not the internal key; name the file that `stockd keys internal` has written")
		}
		return pass.EdgeKey(key) + "\n", nil
	})
}

type keysGossip struct {
	outFile
}

// Run generates the random 32-byte key that encrypts gossip and writes it to --out.
func (k *keysGossip) Run(con console) error { return k.write(con, randomKey()) }

type keysCloser struct {
	outFile
	Name string `default:"ticketrush-ledger" help:"The signer's name, which is the first line of each checkpoint. It must not contain spaces or plus signs (${default})."`
}

// Run generates the key pair that signs closed business days. It writes the private key to --out, and the public key to
// the same path with ".pub" appended.
func (k *keysCloser) Run(con console) error {
	secret, public, err := note.GenerateKey(rand.Reader, k.Name)
	if err == nil {
		_, err = note.NewVerifier(public) // rejects names that are invalid in a signed note
	}
	if err != nil {
		return failure.ByMisuse(fmt.Errorf("--name %q: %w; it must contain no spaces or plus signs", k.Name, err))
	}
	if err := k.write(con, []byte(secret+"\n")); err != nil {
		return err
	}
	if err := os.WriteFile(k.Out+".pub", []byte(public+"\n"), 0o644); err != nil { //nolint:gosec // the file is public
		return failure.ByAbsence(fmt.Errorf("write the public key: %w", err))
	}
	fmt.Fprintf(con.out, "wrote %s.pub; give it to everybody who checks closings\n", k.Out)
	return nil
}

// randomKey returns 32 random bytes as a line of base64.
func randomKey() []byte {
	var raw [32]byte
	_, _ = rand.Read(raw[:]) // never fails
	return []byte(base64.StdEncoding.EncodeToString(raw[:]) + "\n")
}

func (o outFile) write(con console, text []byte) error {
	flags := os.O_WRONLY | os.O_CREATE | os.O_EXCL
	if o.Force {
		flags = os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	}
	f, err := os.OpenFile(o.Out, flags, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return failure.ByMisuse(fmt.Errorf("%s already exists; choose another file, or overwrite it with --force", o.Out))
	}
	if err != nil {
		return failure.ByAbsence(fmt.Errorf("write the keys: %w", err))
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o077 != 0 {
		if err := f.Chmod(0o600); err != nil { // OpenFile keeps the mode of an existing file
			fmt.Fprintf(con.err, "warning: other users may be able to read %s: %v; change its mode to 0600\n", o.Out, err)
		}
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Close()); err != nil {
		return failure.ByAbsence(fmt.Errorf("write the keys: %w", err))
	}
	fmt.Fprintf(con.out, "wrote %s; keep it secret, and keep a copy\n", o.Out)
	return nil
}

const day = 24 * time.Hour

type keysAuthority struct {
	outFile
	Days int `default:"3650" help:"Validity in days (${default})."`
}

// Run creates a certificate authority and writes its private key and certificate.
func (k *keysAuthority) Run(con console) error {
	secret, public, ends, err := transit.NewAuthority(time.Duration(k.Days) * day)
	if err != nil {
		return err
	}
	if err := k.write(con, secret); err != nil {
		return err
	}
	crt := strings.TrimSuffix(k.Out, ".key") + ".crt"
	if err := os.WriteFile(crt, public, 0o644); err != nil { //nolint:gosec // the file is public
		return failure.ByAbsence(fmt.Errorf("write the authority's certificate: %w", err))
	}
	fmt.Fprintf(con.out, "wrote %s, good until %s; give it to all nodes and edges\n", crt, ends.Format(time.DateOnly))
	return nil
}

type keysCertificate struct {
	Authority string   `arg:"" type:"path" help:"The private key file written by stockd keys authority."`
	Names     []string `arg:"" optional:"" help:"The node's IP addresses and host names. Default: those of the certificate being replaced."`
	Out       string   `required:"" type:"path" placeholder:"FILE" help:"Output file for the certificate and its private key. It is created with mode 0600."`
	Force     bool     `help:"Replace an existing certificate. A running node reloads it within about two seconds."`
	Days      int      `default:"730" help:"Validity in days (${default})."`
}

// Run issues or renews a node's certificate.
func (k *keysCertificate) Run(con console) (err error) {
	if len(k.Names) == 0 {
		if k.Names, err = transit.Names(k.Out); err != nil {
			return failure.ByMisuse(fmt.Errorf("give the node's addresses, such as 10.0.0.11, or point --out at an existing "+
				"certificate to renew: %w", err))
		}
	}
	text, ends, err := transit.Issue(k.Authority, k.Names, time.Duration(k.Days)*day)
	if err != nil {
		return failure.ByMisuse(err)
	}
	if err := (outFile{k.Out, k.Force}).write(con, text); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "it is good for %s until %s; before that, renew it: stockd keys certificate %s --out %s "+
		"--force\n",
		strings.Join(k.Names, ", "), ends.Format(time.DateOnly), k.Authority, k.Out)
	return nil
}
