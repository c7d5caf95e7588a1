package pass

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// edgeKeyPrefix distinguishes an edge key from the internal key.
const edgeKeyPrefix = "edge_"

// EdgeKey derives the edges' key from the cluster's internal key, with a one-way function. On a node's internal
// listener, the edge key grants access only to the routes and the waiting rooms.
func EdgeKey(internalKey string) string {
	mac := hmac.New(sha256.New, []byte(internalKey))
	mac.Write([]byte("ticketrush/edge-key/v1"))
	return edgeKeyPrefix + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// IsEdgeKey reports whether key has the format that EdgeKey returns. It does not authenticate the key.
func IsEdgeKey(key string) bool {
	sum, ok := strings.CutPrefix(key, edgeKeyPrefix)
	return ok && len(sum) == base64.RawURLEncoding.EncodedLen(sha256.Size)
}
