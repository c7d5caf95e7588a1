package contact

import (
	"context"
	"errors"
	"strings"

	"github.com/google/uuid"

	"ticketrush/internal/batch"
	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// Contact holds the details of an order's buyer. All fields are optional. It is stored as encrypted JSON.
type Contact struct {
	Email    string `json:"email,omitempty"`
	Name     string `json:"name,omitempty"`
	Language string `json:"language,omitempty"`
}

// ErrNoKey means that none of the configured keys can decrypt a contact.
var ErrNoKey = errors.New("the buyer's contact was encrypted with a key that is not in the secrets file")

const batchMax = 256

// Book stores, reads and searches encrypted contacts. It is safe for concurrent use.
type Book struct {
	ledger store
	keys   []Key
	puts   *batch.Batcher[ledger.Contact, struct{}]
}

// NewBook returns a Book that encrypts with the current key, and decrypts and searches with all keys.
func NewBook(l *ledger.DB, current Key, others ...Key) *Book {
	return &Book{ledger: l, keys: append([]Key{current}, others...),
		puts: batch.New(batchMax, l.Turns(), func(ctx context.Context, all []ledger.Contact) ([]struct{}, error) {
			return make([]struct{}, len(all)), l.ContactsInsert(ctx, all)
		})}
}

// Rest blocks until all pending writes have completed.
func (b *Book) Rest() { b.puts.Wait() }

func (b *Book) seal(order uuid.UUID, c Contact) ledger.Contact {
	return ledger.Contact{Order: order, Sealed: b.keys[0].seal(order, c), Addressed: c.Email != "",
		Words: b.keys[0].hashWords(indexTerms(c.Name))}
}

// Open decrypts the stored contact of an order. It returns ErrNoKey if none of the keys fits.
func (b *Book) Open(order uuid.UUID, sealed []byte) (Contact, error) {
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

// Put stores the contact of an existing order, unless it already has one, and returns after the commit. Concurrent
// calls are batched. A contact with neither address nor name is not stored.
func (b *Book) Put(ctx context.Context, order uuid.UUID, c Contact) error {
	return b.PutWithConsent(ctx, order, c, steps.Consent{})
}

// PutWithConsent is like Put, and stores the buyer's consent in the same row. Erasing the contact keeps the consent.
func (b *Book) PutWithConsent(ctx context.Context, order uuid.UUID, c Contact, consent steps.Consent) (err error) {
	if c.Email != "" || c.Name != "" || consent.Version > 0 {
		row := b.seal(order, c)
		row.Consent = consent
		_, err = b.puts.Do(ctx, row)
	}
	return err
}

// Get returns the contact of an order, or the zero Contact if it has none or it was erased. It returns ErrNoKey if the
// contact cannot be decrypted.
func (b *Book) Get(ctx context.Context, order uuid.UUID) (Contact, error) {
	sealed, err := b.ledger.ContactGet(ctx, order)
	if err != nil && !errors.Is(err, ledger.ErrNotFound) {
		return Contact{}, err
	}
	return b.Open(order, sealed)
}

// Correct replaces the e-mail address of an order. Searches for the old address no longer find the order.
func (b *Book) Correct(ctx context.Context, order uuid.UUID, email string) error {
	return b.ledger.ContactChange(ctx, order, b.keys[0].Buyer(email, ""), func(sealed []byte) ledger.Contact {
		c, _ := b.Open(order, sealed) // if the key is gone, the name cannot be preserved
		c.Email = email
		return b.seal(order, c)
	})
}

// OrdersOf returns the newest orders, at most limit, that were placed with an e-mail address for an event. It includes
// orders in any state and orders without a stored contact.
func (b *Book) OrdersOf(ctx context.Context, email string, event stock.EventID, limit int32) ([]uuid.UUID, error) {
	return b.ByAddress(ctx, email, []int32{int32(event)}, limit)
}

// ByAddress is like OrdersOf but searches several events.
func (b *Book) ByAddress(ctx context.Context, email string, events []int32, limit int32) ([]uuid.UUID, error) {
	return b.ledger.SearchBuyer(ctx, b.pseudonyms(email, ""), events, limit)
}

func (b *Book) pseudonyms(email, name string) (all []string) {
	for _, key := range b.keys {
		all = append(all, key.Buyers(email, name)...)
	}
	return all
}

// ByName returns the orders whose buyer's name contains every word of the given name. It runs several queries and
// applies the limit to each, so the result may exceed the limit and contain duplicates.
func (b *Book) ByName(ctx context.Context, name string, events []int32, limit int32) ([]uuid.UUID, error) {
	words := nameWords(name)
	if len(words) == 0 {
		return nil, nil
	}
	// An order without an e-mail address is stored under the pseudonym of the buyer's exact name, so it can be found even
	// if it has no stored contact.
	orders, err := b.ledger.SearchBuyer(ctx, b.pseudonyms("", name), events, limit)
	if err != nil {
		return nil, err
	}
	for _, key := range b.keys {
		for _, spelling := range [][]string{words, {strings.Join(words, "")}}[:min(2, len(words))] {
			found, err := b.ledger.SearchName(ctx, key.hashWords(spelling), events, limit)
			if err != nil {
				return nil, err
			}
			orders = append(orders, found...)
		}
	}
	return orders, nil
}

// OpenGuests decrypts the guests' e-mail addresses in place. It skips those for which no key is configured.
func (b *Book) OpenGuests(guests []ledger.Guest) []ledger.Guest {
	for i, g := range guests {
		if c, err := b.Open(g.OrderID, g.Contact); err == nil && c.Email != "" {
			guests[i].Email = c.Email
		}
	}
	return guests
}

// SealGuests encrypts the guest addresses that earlier versions stored in plaintext.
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
