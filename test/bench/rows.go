package bench

import (
	"context"
	"database/sql"
	"math/rand/v2"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"
)

// peerSchema creates the tables of the comparison designs, with one row per area unit (section 0) and per seat.
const peerSchema = `
CREATE TABLE seats (section int, id int, hold uuid, until timestamptz, PRIMARY KEY (section, id))
	WITH (fillfactor = 80);
INSERT INTO seats SELECT 0, n FROM generate_series(1, %d) n;
INSERT INTO seats SELECT s, n FROM generate_series(1, %d) s, generate_series(1, %d) n;
CREATE INDEX seats_free ON seats (section, id) WHERE hold IS NULL;
CREATE TABLE holds (id uuid PRIMARY KEY, key text NOT NULL UNIQUE, seats text[] NOT NULL, until timestamptz NOT NULL);
ANALYZE;
CHECKPOINT`

// rowStore keeps one Postgres row per seat, and makes each hold with one SKIP LOCKED statement.
type rowStore struct{ db *sql.DB }

const holdRows = `
WITH free AS (
	SELECT section, id FROM seats WHERE section = $1 AND hold IS NULL ORDER BY id LIMIT $2 FOR UPDATE SKIP LOCKED
), taken AS (
	UPDATE seats s SET hold = $3, until = $5 FROM free f WHERE s.section = f.section AND s.id = f.id RETURNING s.id
)
INSERT INTO holds SELECT $3, $4, array_agg(id::text), $5 FROM taken HAVING count(*) = $2 RETURNING seats`

func (r *rowStore) hold(
	ctx context.Context, kind, key string, id uuid.UUID, quantity int, until time.Time,
) (seats []string, err error) {
	section := 0
	if kind == best.kind {
		section = 1 + rand.IntN(sections)
	}
	for range sections {
		err = r.db.QueryRowContext(ctx, holdRows, section, quantity, id, key, until).Scan(pq.Array(&seats))
		if err == nil || err != sql.ErrNoRows || section == 0 {
			break
		}
		section = 1 + section%sections // this section is full; try the next
	}
	if err == sql.ErrNoRows {
		err = nil
	}
	return seats, err
}
