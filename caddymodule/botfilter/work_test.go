package botfilter

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

// attempts is the cost in these tests.
const attempts = 300

// libraryChallenge and librarySolution were made by altcha-lib 2.8.0 with createChallenge and solveChallenge.
const (
	libraryChallenge = `{"parameters":{"algorithm":"PBKDF2/SHA-256","cost":100,"keyLength":32,` +
		`"keyPrefix":"8ad2d438b2de6321810adc169f50c5a0",` +
		`"keySignature":"49b16e8678d7f4b125c7ab4115aa71a8ce39ee4b4c2489db16403e02fa1f11f6",` +
		`"nonce":"9f70ff9387d3e506362d602b9761ac84","salt":"7ddc512c14778624c312f4fe8c93218c"},` +
		`"signature":"7b2ec1cac82fd5fc74d74186bb1def471c3c59c9abf2cf15130c2eb094b4decd"}`
	librarySolution = `{"counter":137,"derivedKey":"8ad2d438b2de6321810adc169f50c5a03f21adbbf1756631e0204ac5843255f9"}`
)

// ourChallenge is the output of deriveWork, and ourSolution is altcha-lib's solution for it.
const (
	ourChallenge = `{"parameters":{"algorithm":"PBKDF2/SHA-256","cost":250,"expiresAt":1796120400,"keyLength":32,` +
		`"keyPrefix":"723fb5882cb6cff67b1dfb7503ce0070","nonce":"694c508e41c0ef17814fd17678b96234",` +
		`"salt":"130fc65ca3b21270ae91f4e2531ab74c"}}`
	ourSolution = `{"counter":4,"derivedKey":"723fb5882cb6cff67b1dfb7503ce0070b77bc9cc794274072b4866d08112f960"}`
)

// place identifies the place that a challenge is bound to.
type place struct {
	key     string
	tid     [16]byte
	rank    uint64
	edition uint16
	room    string
	cost    int
}

var first = place{"key", [16]byte{1, 2, 3}, 77, 5, "spring-tour", attempts}

func (p place) work(now time.Time) string {
	return string(NewWork([]byte(p.key), p.tid, p.rank, p.edition, p.room, now, p.cost))
}

func (p place) check(now time.Time, payload string) bool {
	return CheckWork([]byte(p.key), p.tid, p.rank, p.edition, p.room, now, p.cost, payload)
}

// solve tries each counter in turn, as browsers do, and returns the solution as JSON.
func solve(t *testing.T, challenge string) string {
	t.Helper()
	var w work
	if err := json.Unmarshal([]byte(challenge), &w); err != nil {
		t.Fatal(err)
	}
	nonce, errNonce := hex.DecodeString(w.Parameters.Nonce)
	salt, errSalt := hex.DecodeString(w.Parameters.Salt)
	if errNonce != nil || errSalt != nil {
		t.Fatal(errNonce, errSalt)
	}
	for counter := range uint32(attempts) {
		password := string(binary.BigEndian.AppendUint32(nonce, counter))
		key, err := pbkdf2.Key(sha256.New, password, salt, w.Parameters.Cost, w.Parameters.KeyLength)
		if err != nil {
			t.Fatal(err)
		}
		if text := hex.EncodeToString(key); strings.HasPrefix(text, w.Parameters.KeyPrefix) {
			return fmt.Sprintf(`{"counter":%d,"derivedKey":"%s"}`, counter, text)
		}
	}
	t.Fatalf("%s takes more than %d attempts", challenge, attempts)
	return ""
}

func payload(challenge, solution string) string {
	return base64.StdEncoding.EncodeToString([]byte(`{"challenge":` + challenge + `,"solution":` + solution + `}`))
}

func TestWorkIsInTheFormatOfAltcha(t *testing.T) {
	t.Parallel()
	if got := first.work(opening); got != ourChallenge {
		t.Errorf("got  %s\nwant %s", got, ourChallenge)
	}
	if !first.check(opening, payload(ourChallenge, ourSolution)) {
		t.Error("the library's solution was rejected")
	}
	if got := solve(t, libraryChallenge); got != librarySolution {
		t.Errorf("the library's challenge: got  %s\nwant %s", got, librarySolution)
	}
}

func TestWorkIsForOnePlace(t *testing.T) {
	t.Parallel()
	solved := payload(ourChallenge, ourSolution)
	for name, change := range map[string]func(*place){
		"key": func(p *place) { p.key = "other" },
		"tid": func(p *place) { p.tid[15] = 1 }, "rank": func(p *place) { p.rank++ },
		"edition": func(p *place) { p.edition++ }, "room": func(p *place) { p.room = "autumn-tour" },
		"cost": func(p *place) { p.cost = 3 },
	} {
		other := first
		change(&other)
		if other.check(opening, solved) {
			t.Errorf("the solution was accepted for another %s", name)
		}
	}
}

func TestWorkExpires(t *testing.T) {
	t.Parallel()
	late := opening.Add(9*time.Minute + 59*time.Second)
	if first.work(late) != ourChallenge || first.work(late.Add(time.Second)) == ourChallenge {
		t.Error("the challenge does not change after exactly ten minutes")
	}
	solved := payload(ourChallenge, ourSolution)
	for after, want := range map[time.Duration]bool{
		0: true, 20*time.Minute - time.Second: true, 20 * time.Minute: false, -time.Second: false,
	} {
		if first.check(opening.Add(after), solved) != want {
			t.Errorf("after %v: want %v", after, want)
		}
	}
}

func TestWorkRejectsGuessedSolutions(t *testing.T) {
	t.Parallel()
	for name, wrong := range map[string]string{
		"nothing":             "",
		"no base64":           "{}",
		"no JSON":             base64.StdEncoding.EncodeToString([]byte("{")),
		"null":                base64.StdEncoding.EncodeToString([]byte("null")),
		"no solution":         payload(ourChallenge, "null"),
		"another counter":     payload(ourChallenge, strings.Replace(ourSolution, ":4,", ":5,", 1)),
		"a negative counter":  payload(ourChallenge, strings.Replace(ourSolution, ":4,", ":-4,", 1)),
		"a guessed counter":   payload(ourChallenge, `{"counter":4,"derivedKey":"723fb588"}`),
		"a later expiry":      payload(strings.Replace(ourChallenge, "1796120400", "1796120401", 1), ourSolution),
		"a foreign challenge": payload(libraryChallenge, librarySolution),
		"oversized payload":   payload(ourChallenge, ourSolution+strings.Repeat(" ", payloadMax)),
	} {
		if first.check(opening, wrong) {
			t.Errorf("%s: accepted", name)
		}
	}
}

func TestWorkIsSolvableWithinCost(t *testing.T) {
	t.Parallel()
	p, sum := first, 0
	const places = 2000
	for p.rank = range uint64(places) {
		w := deriveWork([]byte(p.key), p.tid, p.rank, p.edition, p.room, opening.Unix(), p.cost)
		if w.counter >= attempts {
			t.Fatalf("rank %d takes %d attempts", p.rank, w.counter+1)
		}
		sum += int(w.counter) + 1
	}
	if mean := sum / places; mean < attempts*9/20 || mean > attempts*11/20 {
		t.Errorf("a place takes %d attempts on average", mean)
	}
	for _, p.cost = range []int{1, 0, -1} {
		if challenge := p.work(opening); !p.check(opening, payload(challenge, solve(t, challenge))) {
			t.Errorf("cost %d: the first attempt is not the solution", p.cost)
		}
	}
}
