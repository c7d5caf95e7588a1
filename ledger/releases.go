package ledger

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"ticketrush/internal/pgconn"
)

// releasedChannel is the NOTIFY channel of PartRelease. Only handovers notify: NOTIFY takes a server-wide lock at
// commit, which would serialize flushes.
const releasedChannel = "ledger_part_released"

// Releases calls notify with the partitions that owners release, until ctx is done. Delivery is best effort:
// notifications are lost while disconnected, so notify is called with nil after each connect.
func (l *DB) Releases(ctx context.Context, notify func(parts []int32)) error {
	err := l.group.Listen(ctx, pgconn.Options{Config: l.config}, releasedChannel,
		func() { notify(nil) }, func(payload string) { notify(parsePartitions(payload)) })
	if err != nil {
		return fmt.Errorf("listen to %s: %w", releasedChannel, err)
	}
	return nil
}

// parsePartitions parses a comma-separated list of partition numbers. It skips invalid entries, because any database
// user can send a notification.
func parsePartitions(list string) []int32 {
	var parts []int32
	for field := range strings.SplitSeq(list, ",") {
		if part, err := strconv.ParseInt(field, 10, 32); err == nil && part >= 0 {
			parts = append(parts, int32(part))
		}
	}
	return parts
}
