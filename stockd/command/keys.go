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
	New      keysNew      `cmd:"" help:"A keys file: for the passes of waiting rooms (room_keys_file), or for tokens and tickets (secrets_file)."`
	Rotate   keysRotate   `cmd:"" help:"Take a keys file one step on: first it gets a next key, then that becomes the current one. docs/operate/keys.md has all steps."`
	Withdraw keysWithdraw `cmd:"" help:"Mark a key of a keys file as leaked. Tickets that it signed are good only where a list has their codes."`
	Internal keysInternal `cmd:"" help:"The key of the internal listener (internal_key_file)."`
	Edge     keysEdge     `cmd:"" help:"The key of the edges, made from the internal key: it opens the routes and the waiting rooms only."`
	Gossip   keysGossip   `cmd:"" help:"The key of the gossip (gossip_key_file)."`

	Authority   keysAuthority   `cmd:"" help:"An authority for TLS between machines, and beside it FILE.crt, by which nodes and edges know its certificates."`
	Certificate keysCertificate `cmd:"" help:"A certificate for a node (tls_cert_file), signed by the authority. Without names it is renewed."`

	Closer keysCloser `cmd:"" help:"The key that signs closed days (stockd close-day), and beside it FILE.pub, which checks them."`
}

type outFile struct {
	Out   string `required:"" type:"path" placeholder:"FILE" help:"Where to write it. Nobody but its owner may read it."`
	Force bool   `help:"Write over a file that is there. What was signed with the old keys is void then."`
}

type keysNew struct {
	outFile
}

// Run makes a keyring with one current key.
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

// Run makes the next version of a keys file.
func (k *keysRotate) Run(con console) error { return k.change(con, k.File, pass.RotateKeysFile) }

type keysWithdraw struct {
	File string `arg:"" type:"path" help:"The keys file."`
	ID   uint8  `arg:"" help:"The key's number, the second word of its line."`
	outFile
}

// Run makes the next version of a keys file.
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

// Run makes a shared key.
func (k *keysInternal) Run(con console) error { return k.write(con, randomKey()) }

type keysEdge struct {
	File string `arg:"" type:"path" help:"The file with the internal key, as the nodes have it."`
	outFile
}

// Run derives the key of the edges.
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

// Run makes a shared key.
func (k *keysGossip) Run(con console) error { return k.write(con, randomKey()) }

type keysCloser struct {
	outFile
	Name string `default:"ticketrush-ledger" help:"Whose days are signed: it is the first line of each checkpoint. No spaces, no plus (${default})."`
}

// Run makes a pair of keys.
func (k *keysCloser) Run(con console) error {
	secret, public, err := note.GenerateKey(rand.Reader, k.Name)
	if err == nil {
		_, err = note.NewVerifier(public) // refuses a name that a note cannot have
	}
	if err != nil {
		return failure.ByMisuse(fmt.Errorf("--name %q: %w; it may have no spaces and no plus", k.Name, err))
	}
	if err := k.write(con, []byte(secret+"\n")); err != nil {
		return err
	}
	if err := os.WriteFile(k.Out+".pub", []byte(public+"\n"), 0o644); err != nil { //nolint:gosec // everybody may read it
		return failure.ByAbsence(fmt.Errorf("write the public key: %w", err))
	}
	fmt.Fprintf(con.out, "wrote %s.pub; give it to everybody who checks closings\n", k.Out)
	return nil
}

// randomKey is 32 random bytes as a line of base64.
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
		return failure.ByMisuse(fmt.Errorf("%s is there already; name another file, or replace it with --force", o.Out))
	}
	if err != nil {
		return failure.ByAbsence(fmt.Errorf("write the keys: %w", err))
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
	Days int `default:"3650" help:"How long it is good (${default})."`
}

// Run makes an authority for the certificates of nodes.
func (k *keysAuthority) Run(con console) error {
	secret, public, ends, err := transit.NewAuthority(time.Duration(k.Days) * day)
	if err != nil {
		return err
	}
	if err := k.write(con, secret); err != nil {
		return err
	}
	crt := strings.TrimSuffix(k.Out, ".key") + ".crt"
	if err := os.WriteFile(crt, public, 0o644); err != nil { //nolint:gosec // everybody may read it
		return failure.ByAbsence(fmt.Errorf("write the authority's certificate: %w", err))
	}
	fmt.Fprintf(con.out, "wrote %s, good until %s; give it to all nodes and edges\n", crt, ends.Format(time.DateOnly))
	return nil
}

type keysCertificate struct {
	Authority string   `arg:"" type:"path" help:"The secret file that stockd keys authority has written."`
	Names     []string `arg:"" optional:"" help:"The addresses and names by which others reach the node. Without any, those of the file that is replaced."`
	Out       string   `required:"" type:"path" placeholder:"FILE" help:"Where to write it, with its private key. Nobody but its owner may read it."`
	Force     bool     `help:"Replace a certificate that is there. A running node takes the new one within a second or two."`
	Days      int      `default:"730" help:"How long it is good (${default})."`
}

// Run makes or renews the certificate of a node.
func (k *keysCertificate) Run(con console) (err error) {
	if len(k.Names) == 0 {
		if k.Names, err = transit.Names(k.Out); err != nil {
			return failure.ByMisuse(fmt.Errorf("name the addresses by which others reach the node, such as 10.0.0.11, "+
				"or renew a certificate that is there: %w", err))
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
