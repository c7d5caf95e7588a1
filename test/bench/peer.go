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

// keeper is a peer's way to keep holds. It returns the ids of what it has taken, none when nothing is free.
type keeper interface {
	hold(ctx context.Context, kind, key string, id uuid.UUID, quantity int, until time.Time) (seats []string, err error)
}

// Peer says what a process of this program serves.
type Peer struct {
	Design      string // redis or rows
	Listen      string
	Redis       string // its socket
	Postgres    string // the connection string
	Connections int    // to Postgres
}

// Serve is the peer's program: HTTP in front of its keeper. It ends with its parent's pipe.
func Serve(ctx context.Context, p Peer) error {
	db, err := sql.Open("postgres", p.Postgres)
	if err != nil {
		return err
	}
	db.SetMaxOpenConns(p.Connections)
	db.SetMaxIdleConns(p.Connections)
	var k keeper = &rows{db}
	if p.Design == "redis" {
		if k, err = newRedis(ctx, p.Redis, db); err != nil {
			return err
		}
	}
	server := &http.Server{Handler: &peer{k}, Addr: p.Listen, ReadHeaderTimeout: 10 * time.Second}
	go func() {
		<-ctx.Done()
		_ = server.Close()
	}()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

type peer struct{ keeper }

type peerAnswer struct {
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
	out := peerAnswer{ID: uuid.New(), Expires: time.Now().Add(10 * time.Minute).UTC()}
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

// rival is a peer that runs as processes of its own.
type rival struct {
	label    string
	listen   string
	redis    string // its socket; "": the seats are rows
	postgres *pgdev.Server
	children []*exec.Cmd
}

func (r *rival) name() string                 { return r.label }
func (r *rival) url(c *contest, _ int) string { return "http://" + r.listen + "/" + c.kind }

func (r *rival) pids() []int {
	pids := []int{r.postgres.Pid()}
	for _, c := range r.children {
		pids = append(pids, c.Process.Pid)
	}
	return pids
}

func (r *rival) refill(ctx context.Context) error {
	if r.redis != "" {
		return fillRedis(ctx, r.redis)
	}
	return errors.Join(
		r.postgres.Exec(ctx, "postgres", "UPDATE seats SET hold = NULL WHERE section > 0 AND hold IS NOT NULL"),
		r.postgres.Exec(ctx, "postgres", "VACUUM seats"))
}

func startRival(ctx context.Context, label string, p Peer, redisServer string) (r *rival, err error) {
	r = &rival{label: label, listen: p.Listen}
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Stop())
		}
	}()
	if r.postgres, err = pgdev.Start(ctx, pgdev.Options{Durable: true}); err != nil {
		return r, err
	}
	p.Postgres = r.postgres.DSN("postgres")
	if err := r.postgres.Exec(ctx, "postgres", fmt.Sprintf(peerSchema, areaPlaces, sections,
		rowsOf*seatsOfARow)); err != nil {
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

func (r *rival) run(ctx context.Context, program string, arguments ...string) error {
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

// awaitPort waits until somebody listens.
func awaitPort(ctx context.Context, address string) error {
	for ctx.Err() == nil {
		if c, err := new(net.Dialer).DialContext(ctx, "tcp", address); err == nil {
			return c.Close()
		}
		sleepUntil(ctx, time.Now().Add(50*time.Millisecond))
	}
	return ctx.Err()
}

// Stop ends the peer's processes.
func (r *rival) Stop() (err error) {
	for _, c := range r.children {
		_ = c.Process.Signal(os.Interrupt)
		_ = c.Wait() // it was asked to end
	}
	if r.postgres != nil {
		err = r.postgres.Stop()
	}
	return err
}
