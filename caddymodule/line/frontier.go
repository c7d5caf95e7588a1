package line

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"sync"

	"ticketrush/room"
)

// Frontier is the signed document that waiting visitors poll to learn how far the queue has advanced, encoded once for
// all HTTP responses.
type Frontier struct {
	Body, Gzip []byte
	Etag       string
	Key        string // the public key that verifies its signature, in base64
	Room       *room.Document

	tag string

	summarize sync.Once
	summary   []byte
}

// Summary returns the document without its histograms, which are most of its size, and without its signature. It is
// enough for a visitor who knows their position. The result is nil if Body is not a JSON object.
func (f *Frontier) Summary() json.RawMessage {
	f.summarize.Do(func() {
		var fields map[string]json.RawMessage
		if json.Unmarshal(f.Body, &fields) != nil {
			return
		}
		for _, name := range []string{"histogram", "backlog", "signature"} {
			delete(fields, name)
		}
		f.summary, _ = json.Marshal(fields) // the fields are valid JSON
	})
	return f.summary
}

func newFrontier(body []byte, tag string, key ed25519.PublicKey, state *room.Document) (*Frontier, error) {
	var gz bytes.Buffer
	zip, _ := gzip.NewWriterLevel(&gz, gzip.BestSpeed)
	if _, err := zip.Write(body); err != nil {
		return nil, err
	}
	if err := zip.Close(); err != nil {
		return nil, err
	}
	return &Frontier{
		Body: body, Gzip: gz.Bytes(), Etag: `W/"` + tag + `"`,
		Key: base64.StdEncoding.EncodeToString(key), Room: state, tag: tag,
	}, nil
}

// Frontier returns the current document, or nil before the first successful sync.
func (k *Room) Frontier() *Frontier { return k.doc.Load() }
