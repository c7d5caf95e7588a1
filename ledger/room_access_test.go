package ledger_test

import (
	"errors"
	"testing"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
)

// storedAccess fills a ledger of schema 31. store_event inserts an event as a node of that release does, with a batch
// of codes with places, and with the audit entries of the API keys that created them.
const storedAccess = `
INSERT INTO ledger.charts(uid, name, digest, body) VALUES (gen_random_uuid(), 'hall', sha256(''), '');
INSERT INTO ledger.api_keys(id, name, person, scopes, hash, organiser)
SELECT md5(k)::uuid, k, 'Ada', '{ops}', sha256(k::bytea), nullif(k, 'ops') FROM unnest('{ops,arts,rival}'::text[]) k;
INSERT INTO ledger.rooms(room, number, part, settings) VALUES ('site', 1, 1, '{}'), ('own', 2, 1, '{}');
CREATE PROCEDURE store_event(p_slug text, p_room text, p_organiser text, p_days int, p_event_key text, p_codes_key text)
BEGIN ATOMIC
    INSERT INTO ledger.events(uid, slug, name, chart, state, starts_at, currency, hold_ttl_s, max_hold_ttl_s, limit_tid,
        limit_account, limit_document, room, organiser)
    VALUES (md5(p_slug)::uuid, p_slug, p_slug, 1, 'on_sale', now() + p_days * interval '1 day', 'EUR', 600, 1200, 0, 0,
        0, p_room, p_organiser);
    INSERT INTO ledger.code_batches SELECT uid, id, 'fans', '{"places": 2}', now() FROM ledger.events WHERE slug = p_slug;
    INSERT INTO ledger.audit_log(actor, action, subject, detail)
    SELECT 'Ada', a, 'evt_' || md5(p_slug)::uuid, jsonb_build_object('key', k, 'detail', d)
      FROM (VALUES ('event.create', p_event_key, p_slug), ('codes.create', p_codes_key, 'fans: 1 codes'),
                   ('codes.create', 'ops', 'fans-2: 1 codes')) v(a, k, d);
END;
CALL store_event('arena', 'arena', NULL, 30, 'ops', 'ops');
CALL store_event('attack', 'arena', 'rival', 30, 'rival', 'rival');
CALL store_event('attached', 'arena', 'arts', 30, 'ops', 'arts');
CALL store_event('issued', 'arena', 'arts', 30, 'arts', 'ops');
CALL store_event('own', 'own', 'arts', 30, 'arts', 'arts');
CALL store_event('first', 'shared', 'rival', 30, 'rival', 'rival');
CALL store_event('second', 'shared', 'arts', 30, 'arts', 'arts');
CALL store_event('past', 'reused', 'rival', -30, 'rival', 'rival');
CALL store_event('next', 'reused', 'arts', 30, 'arts', 'arts');
INSERT INTO ledger.audit_log(actor, action, subject, detail)
SELECT 'Ada', a, 'ord_' || md5(o)::uuid, jsonb_build_object('key', k)
  FROM (VALUES ('order.open', 'sold', 'arts'), ('order.open', 'sold', 'ops'), ('order.link', 'bought', 'ops')) v(a, o, k);
INSERT INTO ledger.audit_log(actor, action, subject, detail, event)
SELECT 'Ada', 'guests.add', 'evt_' || e.uid, jsonb_build_object('key', k), e.id
  FROM (VALUES ('own', 'arts'), ('own', 'arts'), ('next', 'arts'), ('next', 'ops')) v(slug, k)
  JOIN ledger.events e USING (slug);
SET LOCAL session_replication_role = replica; -- the guests have no orders
INSERT INTO ledger.guests(order_id, event, list, position, fingerprint, name, email, note)
SELECT md5(guest)::uuid, e.id, md5(list)::uuid, n, e.uid, '', '', ''
  FROM (VALUES ('own', 'press', 0, 'ann'), ('own', 'press', 1, 'bob'), ('own', 'crew', 0, 'cy'),
               ('next', 'sponsors', 0, 'dee')) v(slug, list, n, guest)
  JOIN ledger.events e USING (slug);`

func TestMigrationDerivesAccessFromStoredData(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	d := testkit.EmptyDatabase(t)
	for version := range int64(31) {
		if err := ledger.MigrateOnly(ctx, d.DSN, version+1); err != nil {
			t.Fatal(err)
		}
	}
	plain := openPlain(t, d.DSN)
	if _, err := plain.ExecContext(ctx, storedAccess); err != nil {
		t.Fatal(err)
	}
	if _, err := ledger.Migrate(ctx, d.DSN); err != nil {
		t.Fatal(err)
	}
	// An older node continues to create events during the rolling upgrade.
	if _, err := plain.ExecContext(ctx, `
		CALL store_event('late-attack', 'own', 'rival', 30, 'rival', 'rival');
		CALL store_event('late-site', 'site', 'rival', 30, 'rival', 'rival');
		CALL store_event('late-own', 'fresh', 'arts', 30, 'arts', 'arts');
		CALL store_event('late-squat', 'tour', 'rival', 30, 'rival', 'rival');
		CALL store_event('late-tour', 'tour', NULL, 30, 'ops', 'ops')`); err != nil {
		t.Fatal(err)
	}
	l, err := ledger.Open(ctx, d.DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	events, err := l.Events(ctx)
	if err != nil || len(events) != 14 {
		t.Fatalf("%d events: %v", len(events), err)
	}
	owners := map[string]string{"arena": "", "own": "arts", "shared": "", "reused": "arts", "site": "", "fresh": "arts",
		"tour": ""}
	places := map[string]bool{"arena": true, "attached": true, "issued": true, "own": true, "next": true,
		"late-own": true, "late-tour": true}
	for _, e := range events {
		room, err := l.RoomAccess(ctx, e.Room)
		if err != nil || room.Organiser != owners[e.Room] {
			t.Errorf("%s: room %+v, want the owner %q: %v", e.Slug, room, owners[e.Room], err)
		}
		batches, err := l.CodeBatches(ctx, e.ID, "fans")
		if err != nil || batches[0].Terms.Places != 2 {
			t.Fatalf("%s: %+v: %v", e.Slug, batches, err)
		}
		if got := room.Allows(e.Organiser) || batches[0].Terms.ByOperator; got != places[e.Slug] {
			t.Errorf("the codes of %s give places: %v", e.Slug, got)
		}
	}
	id := func(name string) (id uuid.UUID) {
		if err := plain.QueryRowContext(ctx, "SELECT md5($1)::uuid", name).Scan(&id); err != nil {
			t.Fatal(err)
		}
		return id
	}
	for _, order := range []string{"sold", "ann", "bob", "cy"} {
		if key, err := l.KeyOrigin(ctx, id(order)); err != nil || key != id("arts") {
			t.Errorf("the origin of %s is %v, want the first key that opened the order: %v", order, key, err)
		}
	}
	for _, order := range []string{"bought", "dee"} { // a buyer's order, and a guest that either of two keys invited
		if key, err := l.KeyOrigin(ctx, id(order)); !errors.Is(err, ledger.ErrNotFound) {
			t.Errorf("%s has the origin %v: %v", order, key, err)
		}
	}
}
