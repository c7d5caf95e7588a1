package pass_test

import (
	"fmt"
	"log"
	"time"

	"ticketrush/pass"
)

// This example verifies an admission pass as a backend would. Verify cannot detect a pass that was revoked before its
// expiry; only the edge and the room's owner can.
func ExampleKeyring_Verify() {
	// A real program calls LoadKeyring with the keys file that the edges use.
	file, err := pass.NewKeysFile()
	if err != nil {
		log.Fatal(err)
	}
	keys, err := pass.ParseKeyring(file)
	if err != nil {
		log.Fatal(err)
	}

	// The edge signs a pass when it admits a visitor.
	room := pass.RoomNumber("spring-tour")
	now := time.Date(2026, 11, 1, 10, 0, 0, 0, time.UTC)
	signed, err := keys.Sign(&pass.Token{
		Type: pass.Pass, Room: room, Edition: 1, Issued: now, Expires: now.Add(10 * time.Minute),
	})
	if err != nil {
		log.Fatal(err)
	}

	var token pass.Token
	if err := keys.Verify(signed, pass.Pass, room, now, &token); err != nil {
		log.Fatal(err)
	}
	fmt.Println("edition", token.Edition, "valid for", token.Expires.Sub(now))
	fmt.Println(keys.Verify(signed, pass.Pass, room, now.Add(time.Hour), &token))
	fmt.Println(keys.Verify(signed, pass.Pass, pass.RoomNumber("autumn-tour"), now, &token))
	// Output:
	// edition 1 valid for 10m0s
	// token has expired
	// token is for another room
}
