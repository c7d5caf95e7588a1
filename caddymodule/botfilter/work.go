package botfilter

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"math"
	"time"
)

const (
	// WorkCost is the default cost for NewWork. It takes about a second on a laptop, and a few on a phone.
	WorkCost = 10000

	workTTL        = 10 * time.Minute // a challenge expires after one to two of these periods
	workIterations = 250              // per attempt; low, because the edge computes one attempt per challenge
	workKeyBytes   = 32
	payloadMax     = 4096
)

// work is a proof-of-work challenge in the ALTCHA version 2 format. The client must find a counter such that the PBKDF2
// hash of nonce and counter starts with keyPrefix. The format's optional signature is omitted, because CheckWork
// recomputes the challenge.
type work struct {
	Parameters workParameters `json:"parameters"`

	nonce, salt []byte
	counter     uint32 // the solution
}

type workParameters struct {
	Algorithm string `json:"algorithm"`
	Cost      int    `json:"cost"`      // iterations of PBKDF2 in each attempt
	ExpiresAt int64  `json:"expiresAt"` // Unix seconds
	KeyLength int    `json:"keyLength"`
	KeyPrefix string `json:"keyPrefix"`
	Nonce     string `json:"nonce"`
	Salt      string `json:"salt"`
}

// NewWork returns a proof-of-work challenge for one place, as ALTCHA JSON. The cost parameter is the maximum number of
// attempts needed to solve it; the average is half of that. Creating it takes one attempt, about 50 µs. For ten
// minutes, all edges with the same key return the same challenge for a place.
func NewWork(
	key []byte, tid [16]byte, rank uint64, edition uint16, room string, now time.Time, cost int,
) json.RawMessage {
	w := deriveWork(key, tid, rank, edition, room, now.Truncate(workTTL).Add(2*workTTL).Unix(), cost)
	w.Parameters.KeyPrefix = w.solve()[:workKeyBytes] // half of the key, in hex
	text, err := json.Marshal(w)
	if err != nil {
		panic(err) // impossible: all fields can be encoded
	}
	return text
}

// CheckWork reports whether an ALTCHA payload solves an unexpired challenge that NewWork issued for the same place and
// cost. It is stateless, so a payload can be reused for the same place.
func CheckWork(
	key []byte, tid [16]byte, rank uint64, edition uint16, room string, now time.Time, cost int, payload string,
) bool {
	var p struct {
		Challenge work `json:"challenge"`
		Solution  struct {
			Counter    uint32 `json:"counter"`
			DerivedKey string `json:"derivedKey"`
		} `json:"solution"`
	}
	text, err := base64.StdEncoding.DecodeString(payload[:min(len(payload), payloadMax)])
	if err != nil || json.Unmarshal(text, &p) != nil {
		return false
	}
	end := p.Challenge.Parameters.ExpiresAt
	if end <= now.Unix() || end > now.Add(2*workTTL).Unix() {
		return false
	}
	w := deriveWork(key, tid, rank, edition, room, end, cost)
	return p.Challenge.Parameters.Nonce == w.Parameters.Nonce && p.Solution.Counter == w.counter &&
		p.Solution.DerivedKey == w.solve() // proves that the counter was computed rather than guessed
}

// deriveWork derives a challenge's nonce, salt and solution from the key and the place.
func deriveWork(key []byte, tid [16]byte, rank uint64, edition uint16, room string, end int64, cost int) *work {
	place := append([]byte("work"), tid[:]...)
	place = binary.BigEndian.AppendUint64(place, rank)
	place = binary.BigEndian.AppendUint16(place, edition)
	place = binary.BigEndian.AppendUint64(place, uint64(end))
	mac := hmac.New(sha512.New, key)
	mac.Write(append(place, room...))
	random := mac.Sum(nil)
	nonce, salt, counter := random[:16:16], random[16:32], binary.BigEndian.Uint64(random[32:])
	return &work{
		Parameters: workParameters{
			Algorithm: "PBKDF2/SHA-256", Cost: workIterations, ExpiresAt: end, KeyLength: workKeyBytes,
			Nonce: hex.EncodeToString(nonce), Salt: hex.EncodeToString(salt),
		},
		nonce: nonce, salt: salt, counter: uint32(counter % uint64(min(max(cost, 1), math.MaxUint32))),
	}
}

// solve returns the derived key of the solution, in hex.
func (w *work) solve() string {
	password := binary.BigEndian.AppendUint32(w.nonce, w.counter)
	key, err := pbkdf2.Key(sha256.New, string(password), w.salt, workIterations, workKeyBytes)
	if err != nil {
		panic(err) // impossible: the key length is a valid constant
	}
	return hex.EncodeToString(key)
}
