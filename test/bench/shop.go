package bench

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"database/sql"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/lib/pq"
)

// shopSchema is the schema of the plain shop. %d is the number of seats.
const shopSchema = `
CREATE TABLE seats (id int PRIMARY KEY, state smallint NOT NULL DEFAULT 0, hold text);
INSERT INTO seats(id) SELECT generate_series(1, %d);
CREATE INDEX seats_free ON seats (id) WHERE state = 0;
CREATE TABLE holds (id text PRIMARY KEY, request text UNIQUE, seats int[], expires timestamptz);
CREATE TABLE orders (id text PRIMARY KEY, hold text UNIQUE, buyer jsonb, state text, total bigint);
CREATE TABLE order_lines (order_id text, seat int, price bigint, PRIMARY KEY (order_id, seat));
CREATE TABLE payments (id text PRIMARY KEY, order_id text, state text);
CREATE INDEX payments_order ON payments (order_id);
CREATE TABLE bank (payment text PRIMARY KEY, state text);
CREATE TABLE tickets (order_id text, seat int UNIQUE, PRIMARY KEY (order_id, seat));
CREATE TABLE postings (id bigserial PRIMARY KEY, order_id text, account text, amount bigint);
ANALYZE seats`

// shopPoolSize is the Postgres pool size of the plain shop, and shopPlanner restricts its plans to index lookups.
const (
	shopPoolSize = 8
	shopPlanner  = " options='-c enable_seqscan=off -c enable_hashjoin=off -c enable_mergejoin=off'"
)

// The plain shop's statements. Each is one transaction.
const (
	shopHold = `
WITH taken AS (
    UPDATE seats SET state = 1, hold = $1
     WHERE id = ANY (ARRAY(SELECT id FROM seats WHERE state = 0 ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED))
    RETURNING id)
INSERT INTO holds SELECT $1, $2, array_agg(id), now() + interval '10 minutes' FROM taken RETURNING seats`
	shopOrder = `
WITH live AS (SELECT seats FROM holds WHERE id = $2 AND expires > now()),
     priced AS (INSERT INTO order_lines SELECT $1, unnest(seats), 5000 FROM live)
INSERT INTO orders SELECT $1, $2, $3, 'pending_payment', 10000 FROM live RETURNING state`
	shopPayment = `INSERT INTO payments SELECT $1, id, 'created' FROM orders WHERE id = $2 RETURNING state`
	shopBank    = `INSERT INTO bank VALUES ($1, $2) ON CONFLICT (payment) DO UPDATE SET state = $2 RETURNING state`
	shopSell    = `
WITH paid AS (UPDATE payments SET state = 'paid' WHERE id = $1 AND state = 'created' RETURNING order_id),
     issued AS (UPDATE orders SET state = 'issued' WHERE id = (SELECT order_id FROM paid) RETURNING id, total),
     sold AS (
         UPDATE seats SET state = 2
          WHERE state = 1 AND id = ANY (ARRAY(SELECT seat FROM order_lines WHERE order_id = (SELECT id FROM issued)))
         RETURNING id),
     ticketed AS (INSERT INTO tickets SELECT issued.id, sold.id FROM issued, sold),
     posted AS (
         INSERT INTO postings(order_id, account, amount)
         SELECT id, account, total FROM issued, unnest(ARRAY['clearing', 'sales']) account)
SELECT id FROM issued`
	shopState   = `SELECT state FROM orders WHERE id = $1`
	shopTickets = `SELECT array_agg(seat) FROM tickets WHERE order_id = $1`
)

// plainShop is the usual Go and Postgres shop, with ticketrush's routes for a purchase.
type plainShop struct {
	statements map[string]*sql.Stmt
	ticketKey  ed25519.PrivateKey
}

// document is a JSON object in a request or response.
type document = map[string]any

func newPlainShop(ctx context.Context, db *sql.DB) (http.Handler, error) {
	s := &plainShop{statements: map[string]*sql.Stmt{}}
	var err error
	if _, s.ticketKey, err = ed25519.GenerateKey(nil); err != nil {
		return nil, err
	}
	for _, query := range []string{shopHold, shopOrder, shopPayment, shopBank, shopSell, shopState, shopTickets} {
		//nolint:sqlclosecheck // the statements end with the process
		if s.statements[query], err = db.PrepareContext(ctx, query); err != nil {
			return nil, err
		}
	}
	mux := http.NewServeMux()
	for pattern, handle := range map[string]func(*http.Request, document) (document, error){
		"POST /v1/events/{id}/holds": s.hold, "POST /v1/holds/{id}/order": s.order,
		"POST /v1/orders/{id}/payments": s.startPayment, "POST /bank/{id}": s.pay,
		"GET /v1/orders/{id}": s.state, "GET /v1/orders/{id}/tickets": s.tickets,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			var body document
			_ = json.NewDecoder(r.Body).Decode(&body) // a GET has no body
			if response, err := handle(r, body); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			} else {
				_ = json.NewEncoder(w).Encode(response)
			}
		})
	}
	return mux, nil
}

// run runs a statement and scans its only value. A context that cannot be cancelled spares lib/pq a goroutine.
func (s *plainShop) run(query string, result any, args ...any) error {
	return s.statements[query].QueryRowContext(context.Background(), args...).Scan(result)
}

func (s *plainShop) hold(r *http.Request, _ document) (document, error) {
	id := rand.Text()
	var seats pq.Int64Array
	err := s.run(shopHold, &seats, id, r.Header.Get("Idempotency-Key"))
	return document{"id": id, "token": id, "seats": seats}, err
}

func (s *plainShop) order(r *http.Request, body document) (document, error) {
	buyer, err := json.Marshal(body["buyer"])
	if err != nil {
		return nil, err
	}
	id, state := rand.Text(), ""
	err = s.run(shopOrder, &state, id, r.PathValue("id"), string(buyer))
	return document{"id": id, "token": id, "state": state}, err
}

func (s *plainShop) startPayment(r *http.Request, _ document) (document, error) {
	id := rand.Text()
	if err := s.run(shopPayment, new(string), id, r.PathValue("id")); err != nil {
		return nil, err
	}
	return document{"pay_url": "/bank/" + id}, s.run(shopBank, new(string), id, "created")
}

func (s *plainShop) pay(r *http.Request, _ document) (document, error) {
	id := r.PathValue("id")
	if err := s.run(shopBank, new(string), id, "authorized"); err != nil {
		return nil, err
	}
	if err := s.run(shopSell, new(string), id); err != nil {
		return nil, err
	}
	return document{}, s.run(shopBank, new(string), id, "captured")
}

func (s *plainShop) state(r *http.Request, _ document) (document, error) {
	var state string
	err := s.run(shopState, &state, r.PathValue("id"))
	return document{"state": state}, err
}

func (s *plainShop) tickets(r *http.Request, _ document) (document, error) {
	var seats pq.Int64Array
	err := s.run(shopTickets, &seats, r.PathValue("id"))
	tickets := make([]document, len(seats))
	for i, seat := range seats {
		id := fmt.Sprint(r.PathValue("id"), "-", seat)
		code := base64.RawURLEncoding.EncodeToString(ed25519.Sign(s.ticketKey, []byte(id)))
		tickets[i] = document{"id": id, "code": code}
	}
	return document{"tickets": tickets}, err
}
