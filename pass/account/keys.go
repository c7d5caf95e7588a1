package account

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// Limits of a JWK set.
const (
	setBytesMax   = 256 << 10
	keysMax       = 100
	secretBytes   = 32 // RFC 7518, 3.2: at least as long as the hash
	rsaBitsMin    = 2048
	rsaBitsMax    = 8192
	coordinateLen = 32 // of P-256
)

// ErrKeys is wrapped by every error for an invalid JWK set.
var ErrKeys = errors.New("account keys")

// key is a verification key and its algorithm.
type key struct {
	algorithm string
	verify    any // of the type that the jwt signing method expects
}

// jwk is a JSON Web Key (RFC 7517 and 7518), reduced to the fields that affect verification.
type jwk struct {
	Kty string   `json:"kty"`
	Kid string   `json:"kid"`
	Use string   `json:"use"`
	Alg string   `json:"alg"`
	Crv string   `json:"crv"`
	K   string   `json:"k"`
	X   string   `json:"x"`
	Y   string   `json:"y"`
	N   string   `json:"n"`
	E   string   `json:"e"`
	D   *string  `json:"d"`
	Ops []string `json:"key_ops"`
}

// keySet is the usable part of a JWK set.
type keySet struct {
	keys       map[string]key // by kid
	algorithms []string
	skipped    []string // why each of the other keys is unusable
}

// errPrivateKey invalidates the whole set: the file exposes a signing key, which the operator has to fix.
var errPrivateKey = errors.New("it is a private key (d); keep that on the signing site and use the public key here")

// parseKeys reads a JWK set: {"keys":[…]}, with keys of the types oct (HS256), OKP with Ed25519 (EdDSA), EC with P-256
// (ES256) and RSA (RS256). It skips all other keys (RFC 7517, section 5). Errors are logged, so they quote no key.
func parseKeys(text []byte) (*keySet, error) {
	if len(text) > setBytesMax {
		return nil, fmt.Errorf("%w: the set is larger than %d bytes", ErrKeys, setBytesMax)
	}
	var file struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(bytes.TrimSpace(text), &file); err != nil {
		return nil, fmt.Errorf("%w: want a JWK set, {\"keys\":[…]}: %w", ErrKeys, err)
	}
	if len(file.Keys) == 0 || len(file.Keys) > keysMax {
		return nil, fmt.Errorf("%w: the set has %d keys, want 1 to %d", ErrKeys, len(file.Keys), keysMax)
	}
	set := &keySet{keys: map[string]key{}}
	for i, raw := range file.Keys {
		var k jwk
		parsed, err := k.parse(raw)
		if errors.Is(err, errPrivateKey) {
			return nil, fmt.Errorf("%w: key %d (kid %q): %w", ErrKeys, i+1, k.Kid, err)
		} else if err != nil {
			set.skipped = append(set.skipped, fmt.Sprintf("key %d (kid %q): %v", i+1, k.Kid, err))
			continue
		}
		if _, twice := set.keys[k.Kid]; twice && k.Kid != "" {
			return nil, fmt.Errorf("%w: duplicate kid %q", ErrKeys, k.Kid)
		}
		if _, unnamed := set.keys[""]; unnamed || k.Kid == "" && len(set.keys) > 0 {
			return nil, fmt.Errorf("%w: a key has no kid: with several keys each needs one, and each token names its key",
				ErrKeys)
		}
		set.keys[k.Kid] = parsed
		if !slices.Contains(set.algorithms, parsed.algorithm) {
			set.algorithms = append(set.algorithms, parsed.algorithm)
		}
	}
	if len(set.keys) == 0 {
		return nil, fmt.Errorf("%w: no key can verify signatures; add the public signing key: %s", ErrKeys,
			strings.Join(set.skipped, "; "))
	}
	return set, nil
}

// parse decodes raw into k and returns its verification key.
func (k *jwk) parse(raw []byte) (out key, err error) {
	if err := json.Unmarshal(raw, k); err != nil {
		return key{}, err
	}
	switch {
	case k.Use != "" && k.Use != "sig":
		return key{}, fmt.Errorf("its use is %q, want sig", k.Use)
	case k.D != nil:
		return key{}, errPrivateKey
	case k.Ops != nil && !slices.Contains(k.Ops, "verify") && !slices.Contains(k.Ops, "sign"):
		return key{}, fmt.Errorf("its key_ops are %q, want verify", k.Ops)
	}
	switch {
	case k.Kty == "oct":
		out, err = k.hmacKey()
	case k.Kty == "OKP" && k.Crv == "Ed25519":
		out, err = k.ed25519Key()
	case k.Kty == "EC" && k.Crv == "P-256":
		out, err = k.ecdsaKey()
	case k.Kty == "RSA":
		out, err = k.rsaKey()
	default:
		return key{}, fmt.Errorf("its type is %q %q, want oct, OKP Ed25519, EC P-256 or RSA", k.Kty, k.Crv)
	}
	if err == nil && k.Alg != "" && k.Alg != out.algorithm {
		return key{}, fmt.Errorf("its alg is %q, a key of this type is for %s", k.Alg, out.algorithm)
	}
	return out, err
}

// decodeField decodes the base64url value of the named JWK field.
func decodeField(name, text string) ([]byte, error) {
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(raw) == 0 {
		return nil, fmt.Errorf("%s is not base64url without padding", name)
	}
	return raw, nil
}

func (k *jwk) hmacKey() (key, error) {
	raw, err := decodeField("k", k.K)
	if err == nil && len(raw) < secretBytes {
		err = fmt.Errorf("the secret has %d bytes, at least %d are needed", len(raw), secretBytes)
	}
	return key{"HS256", raw}, err
}

func (k *jwk) ed25519Key() (key, error) {
	raw, err := decodeField("x", k.X)
	if err == nil && len(raw) != ed25519.PublicKeySize {
		err = fmt.Errorf("x has %d bytes, want %d", len(raw), ed25519.PublicKeySize)
	}
	return key{"EdDSA", ed25519.PublicKey(raw)}, err
}

func (k *jwk) ecdsaKey() (key, error) {
	x, errX := decodeField("x", k.X)
	y, errY := decodeField("y", k.Y)
	if err := errors.Join(errX, errY); err != nil {
		return key{}, err
	}
	if len(x) != coordinateLen || len(y) != coordinateLen {
		return key{}, fmt.Errorf("x and y have %d and %d bytes, want %d", len(x), len(y), coordinateLen)
	}
	public, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), append(append([]byte{4}, x...), y...))
	if err != nil {
		return key{}, errors.New("x and y are not a point on the curve")
	}
	return key{"ES256", public}, nil
}

func (k *jwk) rsaKey() (key, error) {
	n, errN := decodeField("n", k.N)
	e, errE := decodeField("e", k.E)
	if err := errors.Join(errN, errE); err != nil {
		return key{}, err
	}
	modulus, exponent := new(big.Int).SetBytes(n), new(big.Int).SetBytes(e)
	if bits := modulus.BitLen(); bits < rsaBitsMin || bits > rsaBitsMax {
		return key{}, fmt.Errorf("n has %d bits, want %d to %d", bits, rsaBitsMin, rsaBitsMax)
	}
	if exponent.BitLen() > 31 || exponent.Int64() < 3 || exponent.Bit(0) == 0 {
		return key{}, errors.New("e is not an odd number from 3 to 2147483647")
	}
	return key{"RS256", &rsa.PublicKey{N: modulus, E: int(exponent.Int64())}}, nil
}
