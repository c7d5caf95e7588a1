package upstream

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"

	"ticketrush/client"
	"ticketrush/stockd/textfile"
)

// StockdNodes configures the addresses of stockd and the credentials for them.
type StockdNodes struct {
	// Nodes are the URLs of internal listeners, for example https://10.0.0.11:7301. One reachable node is enough to
	// discover the others. If all URLs use https, no node is contacted without TLS.
	Nodes []string `json:"nodes,omitempty"`
	// CA is the path of a PEM file with the authorities that sign the nodes' certificates. It is reloaded when it changes.
	// Default: the system's authorities.
	CA string `json:"ca,omitempty"`
	// Key is the path of the edge key file (`stockd keys edge`), or a placeholder for its content such as
	// `{file./etc/ticketrush/edge.key}`. The internal key also works.
	Key string `json:"key,omitempty"`
}

// Secret resolves a secret that is given as a file path or as a single placeholder. A placeholder's value is never
// treated as a path, because one base64 key in 64 starts with a slash. A missing or empty secret is an error.
func Secret(value string) (string, error) {
	text, err := caddy.NewReplacer().ReplaceOrErr(value, true, true)
	if err != nil {
		return "", err
	}
	placeholder := strings.HasPrefix(value, "{") && strings.IndexByte(value, '}') == len(value)-1
	if !placeholder && (filepath.IsAbs(text) || strings.HasPrefix(text, "./")) {
		file, err := os.ReadFile(text)
		if err != nil {
			return "", err
		}
		text = string(file)
	}
	decoded, err := textfile.Decode([]byte(text))
	if err != nil {
		return "", err
	}
	text = string(decoded)
	if strings.TrimSpace(text) == "" {
		return "", errors.New("the secret is empty")
	}
	return text, nil
}

// pool holds the stockd clients by configuration, so that routes and connections survive reloads.
var pool = caddy.NewUsagePool()

// pooled adapts a client to caddy.Destructor.
type pooled struct{ *client.Client }

// Destruct closes the client. Requests in flight still complete.
func (c pooled) Destruct() error {
	c.Close()
	return nil
}

// Cluster is a reference to a pooled stockd client.
type Cluster struct {
	*client.Client
	ID string // a hash of the nodes and credentials
}

// Release drops the reference. The client is closed when no configuration uses it.
func (c *Cluster) Release() error {
	_, err := pool.Delete(c.ID)
	return err
}

// NodeStatus is the result of a request to a configured node.
type NodeStatus struct {
	Error       string `json:"error,omitempty"`
	KeyRejected bool   `json:"key_rejected,omitempty"`
	InternalKey bool   `json:"internal_key,omitempty"` // the node accepts the key, and it is not an edge key
}

// probeTimeout is shorter than the default timeout of `stockd doctor`, which waits for the result.
const probeTimeout = 3 * time.Second

// ProbeNodes sends a request to each configured node of the clusters, and returns the results by address.
func ProbeNodes(ctx context.Context, clusters []*Cluster) map[string]NodeStatus {
	nodes, probed := map[string]NodeStatus{}, map[string]bool{}
	for _, c := range clusters {
		if probed[c.ID] {
			continue
		}
		probed[c.ID] = true
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		for addr, err := range c.ProbeSeeds(ctx) {
			if err != nil {
				nodes[addr] = NodeStatus{Error: err.Error(), KeyRejected: errors.Is(err, client.ErrKeyRejected)}
			} else if nodes[addr] == (NodeStatus{}) { // keep the problem of another cluster with this address
				nodes[addr] = NodeStatus{InternalKey: !c.UsesEdgeKey()}
			}
		}
		cancel()
	}
	return nodes
}

// Connect returns the pooled client for nodes. The caller must call Release. The client dials only after its Start
// method is called.
func Connect(nodes StockdNodes, log *slog.Logger) (*Cluster, error) {
	config, err := nodes.resolve()
	if err != nil {
		return nil, err
	}
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(append(config.Seeds, config.InternalKey, config.CAFile),
		"\x00"))))
	value, _, err := pool.LoadOrNew(id, func() (caddy.Destructor, error) {
		config.Log = log
		c, err := client.New(config)
		return pooled{c}, err
	})
	if err != nil {
		return nil, err
	}
	return &Cluster{value.(pooled).Client, id}, nil
}
