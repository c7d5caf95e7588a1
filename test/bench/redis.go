package bench

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"
	"github.com/redis/go-redis/v9"
)

// redisHold is the Lua script that makes a hold atomically. It uses a counter for the area, and sorted sets for
// sections and their free seats. It appends the hold to an outbox for Postgres.
var redisHold = redis.NewScript(`
local id, key, n, kind = ARGV[1], ARGV[2], tonumber(ARGV[3]), ARGV[4]
local known = redis.call('GET', 'key:' .. key)
if known then return known end
local seats = {}
if kind == 'area' then
	local left = redis.call('DECRBY', 'area', n)
	if left < 0 then redis.call('INCRBY', 'area', n) return '' end
	for i = 1, n do seats[i] = tostring(left + i) end
else
	local section = redis.call('ZREVRANGE', 'sections', 0, 0, 'WITHSCORES')
	if #section == 0 or tonumber(section[2]) < n then return '' end
	local free = redis.call('ZPOPMIN', 'section:' .. section[1], n)
	for i = 1, n do seats[i] = section[1] .. '-' .. free[2 * i - 1] end
	redis.call('ZINCRBY', 'sections', -n, section[1])
end
local hold = cjson.encode({id = id, key = key, seats = seats, ['until'] = ARGV[5]})
redis.call('SET', 'key:' .. key, hold)
redis.call('SET', 'hold:' .. id, hold)
redis.call('RPUSH', 'outbox', hold)
return hold`)

// redisStore stores holds in Redis, which fsyncs before it responds, and copies them to Postgres asynchronously.
type redisStore struct {
	client *redis.Client
	db     *sql.DB
}

type redisRow struct {
	ID    uuid.UUID `json:"id"`
	Key   string    `json:"key"`
	Seats []string  `json:"seats"`
	Until time.Time `json:"until"`
}

func newRedis(ctx context.Context, socket string, db *sql.DB) (*redisStore, error) {
	r := &redisStore{redis.NewClient(&redis.Options{Network: "unix", Addr: socket, PoolSize: 256}), db}
	go r.copyOutbox(ctx)
	return r, r.client.Set(ctx, "area", areaCapacity, 0).Err()
}

// fillRedis makes all seats free.
func fillRedis(ctx context.Context, socket string) error {
	client := redis.NewClient(&redis.Options{Network: "unix", Addr: socket})
	_, err := client.Pipelined(ctx, func(p redis.Pipeliner) error {
		for section := range sections {
			seats := make([]redis.Z, rowsPerSection*seatsPerRow)
			for i := range seats {
				seats[i] = redis.Z{Score: float64(i), Member: strconv.Itoa(i + 1)}
			}
			name := strconv.Itoa(section + 1)
			p.ZAdd(ctx, "section:"+name, seats...)
			p.ZAdd(ctx, "sections", redis.Z{Score: float64(len(seats)), Member: name})
		}
		return nil
	})
	return errors.Join(err, client.Close())
}

func (r *redisStore) hold(
	ctx context.Context, kind, key string, id uuid.UUID, quantity int, until time.Time,
) (seats []string, err error) {
	text, err := redisHold.Run(ctx, r.client, nil, id.String(), key, quantity, kind, until.Format(time.RFC3339)).Text()
	if err != nil || text == "" {
		return nil, err
	}
	var row redisRow
	err = json.Unmarshal([]byte(text), &row)
	return row.Seats, err
}

// copyOutbox moves holds from the outbox to Postgres in batches until ctx is done.
func (r *redisStore) copyOutbox(ctx context.Context) {
	for ctx.Err() == nil {
		texts, err := r.client.LPopCount(ctx, "outbox", 1000).Result()
		if err != nil || len(texts) == 0 {
			sleepUntil(ctx, time.Now().Add(50*time.Millisecond))
			continue
		}
		ids, keys, seats, until := make([]string, len(texts)), make([]string, len(texts)), make([]string, len(texts)),
			make([]string, len(texts))
		for i, text := range texts {
			var row redisRow
			if err := json.Unmarshal([]byte(text), &row); err != nil {
				panic(err) // redisHold writes only valid JSON
			}
			ids[i], keys[i], until[i] = row.ID.String(), row.Key, row.Until.Format(time.RFC3339)
			seats[i] = "{" + strings.Join(row.Seats, ",") + "}"
		}
		if _, err := r.db.ExecContext(ctx, `INSERT INTO holds SELECT id, key, seats::text[], until
			FROM unnest($1::uuid[], $2::text[], $3::text[], $4::timestamptz[]) AS h(id, key, seats, until)`,
			pq.Array(ids), pq.Array(keys), pq.Array(seats), pq.Array(until)); err != nil && ctx.Err() == nil {
			panic(err) // without the copy, the results would be invalid
		}
	}
}

// startRedis starts a Redis server on a Unix socket, with an fsync before every response.
func (r *peerSystem) startRedis(ctx context.Context, program string) (socket string, err error) {
	dir := filepath.Join(r.postgres.Dir(), "redis")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	socket = filepath.Join(dir, "socket")
	if err := r.run(ctx, program, "--port", "0", "--unixsocket", socket, "--dir", dir, "--save", "",
		"--appendonly", "yes", "--appendfsync", "always", "--auto-aof-rewrite-percentage", "0", "--daemonize", "no",
		"--loglevel", "warning"); err != nil {
		return "", err
	}
	for ctx.Err() == nil {
		if _, err := os.Stat(socket); err == nil {
			return socket, nil
		}
		sleepUntil(ctx, time.Now().Add(20*time.Millisecond))
	}
	return "", errors.Join(ctx.Err(), errors.New("the Redis server did not start"))
}
