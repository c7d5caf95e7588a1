package bench

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"time"

	"github.com/google/uuid"
	_ "github.com/lib/pq" // the driver of both peers

	"ticketrush/ledger/pgdev"
)

// holdStore is the hold storage of a design that ticketrush is compared with. Its hold method returns the IDs of the
// seats taken, or none if too few are free.
type holdStore interface {
	hold(ctx context.Context, kind, key string, id uuid.UUID, quantity int, until time.Time) (seats []string, err error)
}

// Peer configures the server of a design that ticketrush is compared with.
type Peer struct {
	Design      string // "redis" or "rows" for holds, "shop" for whole purchases
	Listen      string
	Redis       string // path of the Redis socket
	Postgres    string // connection string
	Connections int    // size of the Postgres pool
}

// Serve runs the HTTP server of the comparison design p until ctx is done.
func Serve(ctx context.Context, p Peer) error {
	if p.Design == "shop" {
		p.Postgres += shopPlanner
	}
	db, err := sql.Open("postgres", p.Postgres)
	if err != nil {
		return err
	}
	db.SetMaxOpenConns(p.Connections)
	db.SetMaxIdleConns(p.Connections)
	var handler http.Handler = &peer{&rowStore{db}}
	switch p.Design {
	case "redis":
		var store holdStore
		store, err = newRedis(ctx, p.Redis, db)
		handler = &peer{store}
	case "shop":
		handler, err = newPlainShop(ctx, db)
	}
	if err != nil {
		return err
	}
	server := &http.Server{Handler: handler, Addr: p.Listen, ReadHeaderTimeout: 10 * time.Second}
	go func() {
		<-ctx.Done()
		_ = server.Close()
	}()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

type peer struct{ holdStore }

type peerResponse struct {
	ID      uuid.UUID `json:"id"`
	Seats   []string  `json:"seats"`
	Expires time.Time `json:"expires_at"`
}

func (p *peer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var in struct {
		Items []struct{ Quantity int } `json:"items"`
		Best  struct{ Quantity int }   `json:"best_available"`
	}
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<16)).Decode(&in); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	quantity := in.Best.Quantity
	if len(in.Items) > 0 {
		quantity = in.Items[0].Quantity
	}
	out := peerResponse{ID: uuid.New(), Expires: time.Now().Add(10 * time.Minute).UTC()}
	var err error
	out.Seats, err = p.hold(r.Context(), r.URL.Path[1:], r.Header.Get("Idempotency-Key"), out.ID, quantity, out.Expires)
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case len(out.Seats) == 0:
		http.Error(w, "nothing is free", http.StatusConflict)
	default:
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusCreated)
		_ = json.NewEncoder(w).Encode(out)
	}
}

// peerSystem manages the processes of a design that ticketrush is compared with.
type peerSystem struct {
	label    string
	design   string
	listen   string
	redis    string // path of the Redis socket; empty for the other designs
	postgres *pgdev.Server
	children []*exec.Cmd
}

func (r *peerSystem) name() string                  { return r.label }
func (r *peerSystem) url(c *workload, _ int) string { return "http://" + r.listen + "/" + c.kind }

func (r *peerSystem) storefront() storefront {
	return storefront{urls: []string{"http://" + r.listen}, event: best.event}
}

// DSN returns the connection string of the peer's database.
func (r *peerSystem) DSN() string { return r.postgres.DSN("postgres") }

func (r *peerSystem) pids() []int {
	pids := []int{r.postgres.Pid()}
	for _, c := range r.children {
		pids = append(pids, c.Process.Pid)
	}
	return pids
}

func (r *peerSystem) refill(ctx context.Context) error {
	switch r.design {
	case "redis":
		return fillRedis(ctx, r.redis)
	case "shop":
		return nil // its seats last for a whole run
	}
	return errors.Join(
		r.postgres.Exec(ctx, "postgres", "UPDATE seats SET hold = NULL WHERE section > 0 AND hold IS NOT NULL"),
		r.postgres.Exec(ctx, "postgres", "VACUUM seats"))
}

func startPeer(ctx context.Context, label string, p Peer, redisServer string) (r *peerSystem, err error) {
	r = &peerSystem{label: label, design: p.Design, listen: p.Listen}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Stop())
		}
	}()
	if r.postgres, err = pgdev.Start(ctx, pgdev.Options{Durable: true}); err != nil {
		return r, err
	}
	p.Postgres = r.DSN()
	schema := fmt.Sprintf(peerSchema, areaCapacity, sections, rowsPerSection*seatsPerRow)
	if p.Design == "shop" {
		schema = fmt.Sprintf(shopSchema, seatCount)
	}
	if err := r.postgres.Exec(ctx, "postgres", schema); err != nil {
		return r, err
	}
	if p.Design == "redis" {
		if p.Redis, err = r.startRedis(ctx, redisServer); err != nil {
			return r, err
		}
		r.redis = p.Redis
	}
	self, err := os.Executable()
	if err != nil {
		return r, err
	}
	err = r.run(ctx, self, "-serve", p.Design, "-listen", p.Listen, "-redis", p.Redis, "-postgres", p.Postgres,
		"-connections-db", strconv.Itoa(p.Connections))
	return r, errors.Join(err, awaitPort(ctx, p.Listen))
}

func (r *peerSystem) run(ctx context.Context, program string, arguments ...string) error {
	c := exec.CommandContext(ctx, program, arguments...)
	c.Stderr = os.Stderr
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = 5 * time.Second
	if err := c.Start(); err != nil {
		return err
	}
	r.children = append(r.children, c)
	return nil
}

// awaitPort waits until the address accepts TCP connections.
func awaitPort(ctx context.Context, address string) error {
	for ctx.Err() == nil {
		if c, err := new(net.Dialer).DialContext(ctx, "tcp", address); err == nil {
			return c.Close()
		}
		sleepUntil(ctx, time.Now().Add(50*time.Millisecond))
	}
	return ctx.Err()
}

// Stop terminates the peer's processes.
func (r *peerSystem) Stop() (err error) {
	for _, c := range r.children {
		_ = c.Process.Signal(os.Interrupt)
		_ = c.Wait() // an interrupted process exits with an error
	}
	if r.postgres != nil {
		err = r.postgres.Stop()
	}
	return err
}
