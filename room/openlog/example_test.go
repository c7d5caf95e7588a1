package openlog_test

import (
	"crypto/ed25519"
	"fmt"
	"log"

	"golang.org/x/mod/sumdb/note"

	"ticketrush/room/openlog"
)

// publishedLog is a signed log in memory. A real Source fetches the same paths from the room over HTTP.
type publishedLog struct {
	checkpoint []byte
	entries    [][]byte
}

func (p *publishedLog) Read(path string) ([]byte, error) {
	if path == "checkpoint" {
		return p.checkpoint, nil
	}
	return openlog.NewTiles(p).Serve(path, int64(len(p.entries)))
}

func (p *publishedLog) ReadEntries(from, to int64) ([][]byte, error) { return p.entries[from:to], nil }

// publishLog returns a signed log of the given entries, and the room's verifier key.
func publishLog(entries ...string) (src *publishedLog, verifierKey string) {
	const origin = "ticketrush/room/spring-tour"
	src = new(publishedLog)
	var tree openlog.Log
	for _, entry := range entries {
		if _, _, err := tree.Append([]byte(entry)); err != nil {
			log.Fatal(err)
		}
		src.entries = append(src.entries, []byte(entry))
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) // fixed for the example
	signer, err := openlog.NewSigner(origin, key)
	if err != nil {
		log.Fatal(err)
	}
	if src.checkpoint, err = tree.Checkpoint(origin).Sign(signer); err != nil {
		log.Fatal(err)
	}
	if verifierKey, err = openlog.VerifierKey(origin, key.Public().(ed25519.PublicKey)); err != nil {
		log.Fatal(err)
	}
	return src, verifierKey
}

// This example verifies a log, and then uses its checkpoint to detect that the operator rewrote an entry.
func ExampleVerify() {
	src, verifierKey := publishLog(`{"n":0,"kind":"pause","edition":1,"why":"site overloaded"}`)
	key, err := note.NewVerifier(verifierKey)
	if err != nil {
		log.Fatal(err)
	}
	first, err := openlog.Verify(src, openlog.Options{Key: key})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(first.Checkpoint.Origin, "valid:", first.OK())

	src, _ = publishLog(`{"n":0,"kind":"pause","edition":1,"why":"planned maintenance"}`)
	second, err := openlog.Verify(src, openlog.Options{Key: key, Seen: []openlog.Checkpoint{first.Checkpoint}})
	if err != nil {
		log.Fatal(err)
	}
	for _, check := range second.Checks {
		if check.Err != nil {
			fmt.Println("failed step:", check.Step)
		}
	}
	// Output:
	// ticketrush/room/spring-tour valid: true
	// failed step: seen
}
