package caddymodule_test

import (
	"encoding/json"
	"fmt"
	"log"

	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"

	"ticketrush/caddymodule"
)

// This example converts a waiting_room directive to the handler's form in Caddy's JSON configuration.
func ExampleHandler_UnmarshalCaddyfile() {
	tokens, err := caddyfile.Tokenize([]byte(`waiting_room spring-tour {
		protect /buy/*
		rate 100
		max_active 2000
	}`), "Caddyfile")
	if err != nil {
		log.Fatal(err)
	}
	var handler caddymodule.Handler
	if err := handler.UnmarshalCaddyfile(caddyfile.NewDispenser(tokens)); err != nil {
		log.Fatal(err)
	}
	config, err := json.Marshal(handler)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(config))
	// Output: {"room":"spring-tour","protect":["/buy/*"],"rate":100,"max_active":2000}
}
