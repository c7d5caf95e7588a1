package draw_test

import (
	"bytes"
	"fmt"
	"log"

	"ticketrush/room/draw"
)

// exampleDraw draws a lobby of five visitors with a fixed secret. A real room uses NewSecret.
func exampleDraw() *draw.Drawn {
	var lobby draw.List
	for i := range byte(5) {
		if err := lobby.Append(draw.Tid{i}); err != nil {
			log.Fatal(err)
		}
	}
	drawn, err := draw.Seal(&lobby).Draw("spring-tour", 1, draw.Secret{42}, draw.Beacon{})
	if err != nil {
		log.Fatal(err)
	}
	return drawn
}

// This example verifies a published draw and finds one visitor's position in it.
func ExampleVerifyDraw() {
	var file bytes.Buffer // a real verifier downloads this file from the room
	if err := exampleDraw().WriteFile(&file, nil); err != nil {
		log.Fatal(err)
	}

	report, err := draw.VerifyDraw(&file, draw.Tid{3})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("valid:", report.OK())
	fmt.Println("position", report.Places[0].Ordinal, "of", report.Header.N)
	// Output:
	// valid: true
	// position 4 of 5
}

// This example verifies one visitor's receipt without the full list.
func ExampleReceipt_Verify() {
	drawn := exampleDraw()
	receipt, _ := drawn.Receipt(draw.Tid{3})

	// A real verifier takes these values from the room's signed log.
	trusted := draw.Trusted{Commitment: drawn.Terms().Commitment, Root: drawn.Root()}
	fmt.Println("valid:", receipt.Verify(trusted) == nil)

	receipt.Rank--
	fmt.Println("valid with a changed rank:", receipt.Verify(trusted) == nil)
	// Output:
	// valid: true
	// valid with a changed rank: false
}
