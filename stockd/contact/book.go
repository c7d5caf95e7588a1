package contact

import (
	"context"
	"errors"
	"strings"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/batch"
	"ticketrush/stockd/stock"
)

// Contact is the buyer of an order. Each field may be empty. Its JSON is stored.
type Contact struct {
	Email    string `json:"email,omitempty"`
	Name     string `json:"name,omitempty"`
	Language string `json:"language,omitempty"`
}

// ErrNoKey says that none of the keys opens a contact.
var ErrNoKey = errors.New("the buyer's contact was encrypted with a key that is not in the secrets file")

const batchMax = 256

// Book stores, reads and finds contacts. It is safe for concurrent use.
type Book struct {
	ledger *ledger.DB
	keys   []Key
	puts   *batch.Batcher[ledger.Contact, struct{}]
}

// NewBook writes with the current key, and reads with the others too.
func NewBook(l *ledger.DB, current Key, others ...Key) *Book {
	return &Book{ledger: l, keys: append([]Key{current}, others...),
		puts: batch.New(batchMax, func(ctx context.Context, all []ledger.Contact) ([]struct{}, error) {
			return make([]struct{}, len(all)), l.ContactsInsert(ctx, all)
		})}
}

// Rest waits for the writes that are under way.
func (b *Book) Rest() { b.puts.Rest() }

func (b *Book) seal(order uuid.UUID, c Contact) ledger.Contact {
	return ledger.Contact{Order: order, Sealed: b.keys[0].seal(order, c), Addressed: c.Email != "",
		Words: b.keys[0].hashes(indexed(c.Name))}
}

func (b *Book) open(order uuid.UUID, sealed []byte) (Contact, error) {
	if len(sealed) == 0 {
		return Contact{}, nil
	}
	for _, key := range b.keys {
		if c, ok := key.open(order, sealed); ok {
			return c, nil
		}
	}
	return Contact{}, ErrNoKey
}

// Put stores the first contact of an order that is in the ledger, and returns after the commit. Concurrent calls
// share a commit. A buyer without address and name is not stored.
func (b *Book) Put(ctx context.Context, order uuid.UUID, c Contact) (err error) {
	if c.Email != "" || c.Name != "" {
		_, err = b.puts.Do(ctx, b.seal(order, c))
	}
	return err
}

// Get returns the contact of an order, or ErrNoKey. It is zero if the order has none, or no longer.
func (b *Book) Get(ctx context.Context, order uuid.UUID) (Contact, error) {
	sealed, err := b.ledger.ContactGet(ctx, order)
	if err != nil && !errors.Is(err, ledger.ErrNotFound) {
		return Contact{}, err
	}
	return b.open(order, sealed)
}

// Correct gives an order another address. The former one no longer finds it.
func (b *Book) Correct(ctx context.Context, order uuid.UUID, email string) error {
	return b.ledger.ContactChange(ctx, order, b.keys[0].Buyer(email, ""), func(sealed []byte) ledger.Contact {
		c, _ := b.open(order, sealed) // without its key the name is lost already
		c.Email = email
		return b.seal(order, c)
	})
}

// OrdersOf returns the newest orders of an address at an event, in any state, with a contact or without.
func (b *Book) OrdersOf(ctx context.Context, email string, event stock.EventID, most int32) ([]uuid.UUID, error) {
	return b.ByAddress(ctx, email, []int32{int32(event)}, most)
}

// ByAddress is OrdersOf for several events.
func (b *Book) ByAddress(ctx context.Context, email string, events []int32, most int32) ([]uuid.UUID, error) {
	return b.ledger.SearchBuyer(ctx, b.pseudonyms(email, ""), events, most)
}

func (b *Book) pseudonyms(email, name string) (all []string) {
	for _, key := range b.keys {
		all = append(all, key.Buyers(email, name)...)
	}
	return all
}

// ByName returns orders whose buyer's name has all the words of name. most bounds each of several look-ups, and an
// order may be returned twice.
func (b *Book) ByName(ctx context.Context, name string, events []int32, most int32) ([]uuid.UUID, error) {
	words := nameWords(name)
	if len(words) == 0 {
		return nil, nil
	}
	// An order without an address has the pseudonym of its exact name, even if it has no contact.
	orders, err := b.ledger.SearchBuyer(ctx, b.pseudonyms("", name), events, most)
	if err != nil {
		return nil, err
	}
	for _, key := range b.keys {
		for _, spelling := range [][]string{words, {strings.Join(words, "")}}[:min(2, len(words))] {
			found, err := b.ledger.SearchName(ctx, key.hashes(spelling), events, most)
			if err != nil {
				return nil, err
			}
			orders = append(orders, found...)
		}
	}
	return orders, nil
}

// OpenGuests fills in the addresses of guests. A guest whose key is gone stays without one.
func (b *Book) OpenGuests(guests []ledger.Guest) []ledger.Guest {
	for i, g := range guests {
		if c, err := b.open(g.OrderID, g.Contact); err == nil && c.Email != "" {
			guests[i].Email = c.Email
		}
	}
	return guests
}

// SealGuests moves the addresses that earlier versions stored in plain into contacts.
func (b *Book) SealGuests(ctx context.Context) error {
	for {
		guests, err := b.ledger.GuestsPlain(ctx, batchMax)
		if err != nil || len(guests) == 0 {
			return err
		}
		orders, contacts := make([]uuid.UUID, len(guests)), make([]ledger.Contact, len(guests))
		for i, g := range guests {
			orders[i], contacts[i] = g.OrderID, b.seal(g.OrderID, Contact{Email: g.Email, Name: g.Name})
		}
		if err := b.ledger.ContactsInsert(ctx, contacts); err != nil {
			return err
		}
		if err := b.ledger.GuestsSealed(ctx, orders); err != nil {
			return err
		}
	}
}
