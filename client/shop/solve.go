package shop

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// workAttemptsMax limits the work that Solve spends on a challenge.
const workAttemptsMax = 10_000_000

// Solve computes the proof of work for a challenge, and returns the solution to pass to Prove.
func Solve(challenge json.RawMessage) (string, error) {
	var c struct {
		Parameters struct {
			Algorithm, Nonce, Salt, KeyPrefix string
			Cost, KeyLength                   int
		}
	}
	if err := json.Unmarshal(challenge, &c); err != nil {
		return "", fmt.Errorf("decode the challenge: %w", err)
	}
	p := c.Parameters
	nonce, errNonce := hex.DecodeString(p.Nonce)
	salt, errSalt := hex.DecodeString(p.Salt)
	if err := errors.Join(errNonce, errSalt); err != nil || p.Algorithm != "PBKDF2/SHA-256" {
		return "", fmt.Errorf("invalid challenge with algorithm %q: %w", p.Algorithm, err)
	}
	for counter := range uint32(workAttemptsMax) {
		password := binary.BigEndian.AppendUint32(nonce[:len(nonce):len(nonce)], counter)
		key, err := pbkdf2.Key(sha256.New, string(password), salt, p.Cost, p.KeyLength)
		if err != nil {
			return "", err
		}
		text := hex.EncodeToString(key)
		if !strings.HasPrefix(text, p.KeyPrefix) {
			continue
		}
		payload, err := json.Marshal(map[string]any{
			"challenge": challenge, "solution": map[string]any{"counter": counter, "derivedKey": text},
		})
		return base64.StdEncoding.EncodeToString(payload), err
	}
	return "", errors.New("the challenge has no solution")
}
