package transit

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"ticketrush/stockd/textfile"
)

// blocks holds the certificates and keys found in PEM files.
type blocks struct {
	certificates []*x509.Certificate
	keys         []*pem.Block
}

// readPEM reads PEM files, whose blocks may be in any order.
func readPEM(files ...string) (all blocks, err error) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return all, err
		}
		if bytes.HasPrefix(text, []byte{0x30, 0x82}) {
			return all, fmt.Errorf("%s is in the binary format DER; save it as PEM, with openssl x509 -inform der "+
				"or openssl pkcs12", file)
		}
		if text, err = textfile.Decode(text); err != nil {
			return all, fmt.Errorf("%s: %w", file, err)
		}
		if err := all.add(text); err != nil {
			return all, fmt.Errorf("%s: %w", file, err)
		}
	}
	return all, nil
}

// add parses the blocks of one file.
func (all *blocks) add(text []byte) error {
	lines := bytes.Split(text, []byte("\n"))
	for i := range lines {
		lines[i] = bytes.TrimSpace(lines[i]) // the PEM text may have been pasted with indentation
	}
	found := false
	for block, rest := pem.Decode(bytes.Join(lines, []byte("\n"))); block != nil; block, rest = pem.Decode(rest) {
		found = true
		switch {
		case block.Type == "CERTIFICATE":
			certificate, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return fmt.Errorf("a certificate in it is damaged: copy the file again: %w", err)
			}
			all.certificates = append(all.certificates, certificate)
		case block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "":
			return errors.New("the private key has a passphrase, which is not supported; remove it with: openssl pkey -in " +
				"FILE -out NEW")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			all.keys = append(all.keys, block)
		}
	}
	if !found {
		return errors.New("it has no certificate and no private key: want PEM, lines from -----BEGIN … to -----END …")
	}
	return nil
}

var errNoKey = errors.New("there is a certificate but no private key")

// readCertificate returns a private key, its certificate and the chain to the authority.
func readCertificate(files ...string) (*tls.Certificate, error) {
	all, err := readPEM(files...)
	if err != nil {
		return nil, err
	}
	where := strings.Join(files, " and ")
	if len(all.certificates) == 0 {
		return nil, fmt.Errorf("%s: there is a private key but no certificate", where)
	}
	if len(all.keys) == 0 {
		return nil, fmt.Errorf("%s: %w", where, errNoKey)
	}
	for _, key := range all.keys {
		for i, own := range all.certificates {
			chain := append([]*x509.Certificate{own}, all.certificates[:i]...)
			chain = append(chain, all.certificates[i+1:]...)
			var text []byte
			for _, c := range chain {
				text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
			}
			var pair tls.Certificate
			if pair, err = tls.X509KeyPair(text, pem.EncodeToMemory(key)); err == nil {
				return &pair, checkValidity(own, where)
			}
		}
	}
	return nil, fmt.Errorf("%s: the certificate and the private key do not belong together: %w", where, err)
}

// checkValidity returns an error if a certificate is not valid now.
func checkValidity(c *x509.Certificate, where string) error {
	now := time.Now()
	if now.After(c.NotAfter) {
		return fmt.Errorf("%s: the certificate expired on %s", where, formatTime(c.NotAfter))
	}
	if now.Before(c.NotBefore) {
		return fmt.Errorf("%s: the certificate is valid from %s, but this machine's clock shows %s; set the clock",
			where, formatTime(c.NotBefore), formatTime(now))
	}
	return nil
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }
