package transit

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// backdate is how long before its creation a certificate becomes valid, to tolerate clock skew.
const backdate = 24 * time.Hour

// NewAuthority creates a certificate authority for node certificates. It returns the private key together with the
// certificate, the certificate alone (both in PEM), and the expiry time.
func NewAuthority(validity time.Duration) (secret, public []byte, ends time.Time, err error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, nil, ends, err
	}
	ends = time.Now().Add(validity)
	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: fmt.Sprintf("ticketrush authority %.8s", serial.Text(16))},
		NotBefore:    time.Now().Add(-backdate), NotAfter: ends,
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	secret, public, err = issue(template, nil, nil)
	return append(secret, public...), public, ends, err
}

// Issue creates a node certificate for the given host names and addresses. It returns the certificate together with its
// private key in PEM, and the expiry time.
func Issue(authorityFile string, names []string, validity time.Duration) (text []byte, ends time.Time, err error) {
	authority, err := readCertificate(authorityFile)
	if err == nil && !authority.Leaf.IsCA {
		err = fmt.Errorf("%s: the certificate belongs to a node", authorityFile)
	}
	if err != nil {
		return nil, ends, fmt.Errorf("%w; name the authority's secret file, as `stockd keys authority` writes it", err)
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127))
	if err != nil {
		return nil, ends, err
	}
	ends = time.Now().Add(validity)
	if authority.Leaf.NotAfter.Before(ends) {
		ends = authority.Leaf.NotAfter // a certificate is useless after its authority expires
	}
	template := &x509.Certificate{
		SerialNumber: serial, NotBefore: time.Now().Add(-backdate), NotAfter: ends,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	if err := addNames(template, names); err != nil {
		return nil, ends, err
	}
	key, certificate, err := issue(template, authority.Leaf, authority.PrivateKey)
	return append(certificate, key...), ends, err
}

// Names returns the names and addresses of the certificate in a file.
func Names(file string) ([]string, error) {
	all, err := readPEM(file)
	if err != nil {
		return nil, err
	}
	for _, c := range all.certificates {
		if !c.IsCA {
			return namesOf(c), nil
		}
	}
	return nil, fmt.Errorf("%s has no certificate of a node", file)
}

func namesOf(c *x509.Certificate) []string {
	list := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		list = append(list, ip.String())
	}
	return list
}

// hostName matches the host names that are valid in a certificate.
var hostName = regexp.MustCompile(`^(\*\.)?(\w([\w-]*\w)?\.)*\w([\w-]*\w)?$`)

// addNames adds names and addresses to a certificate. It also accepts URLs and takes the host.
func addNames(template *x509.Certificate, names []string) error {
	if len(names) == 0 {
		return errors.New("name the addresses and names by which nodes and edges reach the node, such as 10.0.0.11")
	}
	for _, name := range names {
		host := strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(name, "http://"), "https://"), "/")
		if h, port, err := net.SplitHostPort(host); err == nil {
			if _, err := strconv.ParseUint(port, 10, 16); err == nil {
				host = h
			}
		}
		host = strings.Trim(host, "[]")
		ip := net.ParseIP(host)
		switch {
		case ip != nil && ip.IsUnspecified():
			return fmt.Errorf("%q means all addresses of a machine; use the one by which others reach it", name)
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		case hostName.MatchString(host):
			template.DNSNames = append(template.DNSNames, host)
		default:
			return fmt.Errorf("%q is neither an IP address nor a host's name, such as 10.0.0.11 or n1.example.org", name)
		}
	}
	template.Subject.CommonName = fmt.Sprintf("%.64s", namesOf(template)[0])
	return nil
}

// issue generates a key and a certificate for it, self-signed if parent is nil.
func issue(template, parent *x509.Certificate, signer crypto.PrivateKey) (key, certificate []byte, err error) {
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if parent == nil {
		parent, signer = template, own
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, parent, own.Public(), signer)
	if err != nil {
		return nil, nil, err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(own)
	if err != nil {
		return nil, nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}), nil
}
