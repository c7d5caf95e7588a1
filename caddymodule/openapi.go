package caddymodule

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"net/http"

	"ticketrush/caddymodule/internal/respond"
)

// contract is the OpenAPI document of a room's endpoints.
//
//go:embed openapi.yaml
var contract []byte

var contractTag = fmt.Sprintf(`W/"%.8x"`, sha256.Sum256(contract))

func (*Handler) serveContract(w http.ResponseWriter, r *http.Request) {
	respond.SetHeaders(w.Header(),
		"Content-Type", "application/yaml",
		"Cache-Control", "public, max-age=60",
		"X-Content-Type-Options", "nosniff",
	)
	respond.Bytes(w, r, contract, nil, contractTag)
}
