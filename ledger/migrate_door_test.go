package ledger_test

import (
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
)

// storedCheckins adds four scans of one ticket to a ledger of schema 31. Only "rejected" admitted nobody.
const storedCheckins = `
INSERT INTO ledger.checkins(ticket, gate, at, offline, again, api_key, request)
SELECT (SELECT id FROM ledger.tickets ORDER BY id LIMIT 1), gate, now() + n * interval '1 minute', offline, again,
       gen_random_uuid(), CASE WHEN NOT offline THEN md5(gate)::uuid END
  FROM (VALUES (1, 'online', false, false), (2, 'rejected', false, true), (3, 'offline', true, false),
               (4, 'double', true, true)) v(n, gate, offline, again)
RETURNING gate`

func TestMigrationCopiesCheckinsToDoorScans(t *testing.T) {
	t.Parallel()
	database(t) // creates the server's roles, which a dump does not contain
	o := restoreOldLedger(t, testkit.EmptyDatabase(t).DSN, "testdata/closed/00031.sql.gz")
	o.queryText(storedCheckins)
	want := func(when, condition string) {
		t.Helper()
		got := o.queryText(`SELECT coalesce(string_agg(CASE WHEN ` + condition + ` THEN c.gate ELSE s::text END, ' '
			ORDER BY s.at), '') FROM ledger.door_scans s
			LEFT JOIN ledger.checkins c USING (ticket, gate, at, offline, api_key, recorded_at)
			LEFT JOIN ledger.tickets t ON t.id = s.ticket`)
		if got != "online offline double" {
			t.Errorf("%s, the copied scans are %q", when, got)
		}
	}
	// The functions would copy missing entries too, so check before they are installed.
	noError(t, ledger.MigrateOnly(t.Context(), o.dsn, 54))
	want("after migration 54", "(s.event, s.seat, s.type) = (t.event, t.seat, t.type) AND NOT s.exit AND NOT s.rehearsal")
	o.queryText("DELETE FROM goose_db_version WHERE version_id = 54 RETURNING version_id") // as after an interruption
	_, err := ledger.Migrate(t.Context(), o.dsn)
	noError(t, err)
	want("after a second run", "s.id = coalesce(c.request, ledger.checkin_scan_id(c.ticket, c.gate, c.at))")
}
