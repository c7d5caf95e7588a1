// Package checkup defines the report that a node gives about itself to `stockd doctor`. A report contains no secrets.
package checkup

import "time"

// Path is the route of the report on a node's internal listener. It requires the internal key.
const Path = "/internal/v1/checkup"

// Report describes a running node.
type Report struct {
	Node    string    `json:"node"`
	Version string    `json:"version"`
	Now     time.Time `json:"now"` // by the machine's clock, not the ledger's
	Settings

	FilesMax        uint64    `json:"files_max"` // the process's limit of open files; 0 if unknown
	NotReady        []string  `json:"not_ready"` // the reasons that /readyz gives
	Members         []Member  `json:"members"`   // the live nodes according to gossip, including this one
	UnansweredSeeds []string  `json:"unanswered_seeds"`
	Alarms          []Problem `json:"alarms"` // about mail and account keys
}

// Settings is the part of a report that follows from a node's configuration.
type Settings struct {
	ConnectionsMax      int      `json:"connections_max"`
	PostgresConnections int      `json:"postgres_connections"` // the maximum, including lanes and the session's
	Sandbox             bool     `json:"sandbox"`
	StateFile           bool     `json:"state_file"`
	Warnings            []string `json:"warnings"`
	// Keys has the fingerprints of each keys file by setting, the signing key first.
	Keys map[string][]string `json:"keys"`
	// Shared has a hash of each setting that must be equal on all nodes.
	Shared map[string]string `json:"shared"`
}

// Member is a node as gossip reports it.
type Member struct {
	Node        string `json:"node"`
	Internal    string `json:"internal"`
	FormatLevel int    `json:"format_level"`
}

// Problem is a condition and its remedy.
type Problem struct {
	Text string `json:"text"`
	Fix  string `json:"fix"`
}
