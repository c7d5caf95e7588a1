package serve

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"ticketrush/client"
	"ticketrush/internal/keywatch"
	"ticketrush/ledger"
	"ticketrush/stockd/api/conns"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/checkup"
)

// withCheckup adds the report for `stockd doctor` to the internal listener. Requests without the internal key go to
// next, which rejects them.
func withCheckup(next http.Handler, c config.Config, s config.Secrets, status *status) http.Handler {
	settings := CheckupSettings(c, s)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != checkup.Path || r.Method != http.MethodGet ||
			subtle.ConstantTimeCompare([]byte(r.Header.Get(client.KeyHeader)), []byte(s.Internal)) != 1 {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(status.checkup(settings)) // fails only if the caller is gone
	})
}

// CheckupSettings summarizes a configuration for `stockd doctor`, which compares those of all nodes.
func CheckupSettings(c config.Config, s config.Secrets) checkup.Settings {
	const probeAndListener = 2
	out := checkup.Settings{
		ConnectionsMax:      c.ConnectionsMax,
		PostgresConnections: c.PostgresConnections + c.Lanes + ledger.RoomLanes + probeAndListener,
		Sandbox:             c.Sandbox.Use, StateFile: c.StateFile != "", Warnings: c.Warnings(),
		Keys:   map[string][]string{"secrets_file": s.Tokens.Marks(), "room_keys_file": nil},
		Shared: map[string]string{},
	}
	if s.Rooms != nil {
		out.Keys["room_keys_file"] = s.Rooms.Marks()
	}
	for setting, value := range map[string]any{
		"cluster": c.Cluster, "gossip_key_file": s.Gossip, "ledger_replication": c.LedgerReplication,
		"account_keys_file": s.Accounts != nil, "account_audience": c.AccountAudience, "account_issuer": c.AccountIssuer,
		"account_required": c.AccountRequired, "keep_access": c.KeepAccess, "fonts": len(c.Fonts),
		"webhooks":              slices.Sorted(slices.Values(c.Webhooks)),
		"external_providers":    slices.Sorted(slices.Values(c.ExternalProviders)),
		"the payment providers": slices.Sorted(maps.Keys(s.Providers)),
	} {
		out.Shared[setting] = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "checkup/%s=%v", setting, value)))
	}
	return out
}

// checkup builds the node's report from memory, so that it is available while the ledger is not.
func (s *status) checkup(settings checkup.Settings) checkup.Report {
	out := checkup.Report{Node: s.node.ID(), Version: Version(), Now: time.Now(), Settings: settings,
		FilesMax: conns.FilesMax(), NotReady: s.node.Ready(), UnansweredSeeds: s.node.UnansweredSeeds()}
	for _, m := range s.node.Members() {
		out.Members = append(out.Members, checkup.Member{Node: m.ID, Internal: m.Internal, FormatLevel: m.FormatLevel})
	}
	if text, _ := s.mail.Alarm(); text != "" {
		out.Alarms = append(out.Alarms, checkup.Problem{Text: text, Fix: mailRemedy})
	}
	for _, p := range s.keys.Problems() {
		out.Alarms = append(out.Alarms, checkup.Problem{Text: p.Text, Fix: keywatch.Remedy})
	}
	return out
}
