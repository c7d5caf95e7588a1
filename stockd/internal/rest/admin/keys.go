package api

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// Roles are the scopes that a key may have, the widest first.
func Roles() []string {
	return []string{scopeOps, scopeOrganiser, scopeBoxOffice, scopeSupport, scopeSell, scopeGate, scopeFinance}
}

// keyNameMax bounds the name of a key and that of its person, in letters.
const keyNameMax = 100

// objectID matches the ID of an event, order, hold or ticket. A key's name is the subject of audit entries, so an ID
// as the name would put them into the journal of another organiser's event.
var objectID = regexp.MustCompile(`^(evt|ord|hold|tkt)_[0-9a-f-]{36}$`)

type newKeyBody struct {
	Name      text       `json:"name"`
	Person    text       `json:"person"`
	Roles     []string   `json:"roles"`
	Organiser *string    `json:"organiser,omitempty"`
	EndsAt    *time.Time `json:"ends_at,omitempty"`
}

type keyDoc struct {
	Name      string   `json:"name"`
	Person    string   `json:"person"`
	Roles     []string `json:"roles"`
	Organiser string   `json:"organiser,omitempty"`
	CreatedAt string   `json:"created_at"`
	EndsAt    string   `json:"ends_at,omitempty"`
	RevokedAt string   `json:"revoked_at,omitempty"`
	// Yours is set on the key of the request, and Revocable on those that it may revoke.
	Yours     bool `json:"yours"`
	Revocable bool `json:"revocable"`
	// Key is the key itself, in the answer that makes it and in no other.
	Key string `json:"key,omitempty"`
}

type keysDoc struct {
	Keys []keyDoc `json:"keys"`
	// Roles are those that the key of the request may give.
	Roles     []string `json:"roles"`
	Organiser string   `json:"organiser,omitempty"`
}

func keyDocOf(k *ledger.APIKey) keyDoc {
	doc := keyDoc{Name: k.Name, Person: k.Person, Roles: k.Scopes, Organiser: k.Organiser, CreatedAt: stamp(k.CreatedAt)}
	if !k.EndsAt.IsZero() {
		doc.EndsAt = stamp(k.EndsAt)
	}
	if !k.RevokedAt.IsZero() {
		doc.RevokedAt = stamp(k.RevokedAt)
	}
	return doc
}

// gives reports whether the key may make, and revoke, one with these scopes for an organiser: nobody gives more than
// they have.
func (k Key) gives(scopes []string, organiser string) bool {
	return (k.Organiser == "" || k.Organiser == organiser) &&
		!slices.ContainsFunc(scopes, func(scope string) bool { return !k.may(scope) })
}

// roles are those of the key, and those that they include.
func (k Key) roles() []string {
	return slices.DeleteFunc(Roles(), func(role string) bool { return !k.may(role) })
}

type meDoc struct {
	Name      string   `json:"name"`
	Person    string   `json:"person"`
	Roles     []string `json:"roles"`
	Organiser string   `json:"organiser,omitempty"`
}

// getMe describes the key of the request.
func (s *server) getMe(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, Roles()...)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return answer(w, http.StatusOK, meDoc{key.Name, key.Person, key.roles(), key.Organiser})
}

// getKeys lists the keys that are good for the events of the request's key.
func (s *server) getKeys(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	keys, err := s.Node.APIKeyList(r.Context())
	if err != nil {
		return err
	}
	doc := keysDoc{Keys: []keyDoc{}, Roles: key.roles(), Organiser: key.Organiser}
	for i := range keys {
		k := &keys[i]
		if key.Organiser != "" && key.Organiser != k.Organiser {
			continue
		}
		one := keyDocOf(k)
		one.Yours, one.Revocable = k.ID == key.ID, k.RevokedAt.IsZero() && key.gives(k.Scopes, k.Organiser)
		doc.Keys = append(doc.Keys, one)
	}
	w.Header().Set("Cache-Control", "no-store")
	return answer(w, http.StatusOK, doc)
}

// check says everything that is wrong with a new key, as far as its maker does not matter.
func (b *newKeyBody) check(now time.Time) error {
	var f faults
	for pointer, t := range map[string]text{"/name": b.Name, "/person": b.Person} {
		if n := t.letters(); n == 0 || n > keyNameMax {
			f.add(pointer, "1 to %d letters.", keyNameMax)
		}
	}
	if objectID.MatchString(b.Name.String()) {
		f.add("/name", "This has the form of an ID. Name the key after its purpose, such as counter-1.")
	}
	if len(b.Roles) == 0 {
		f.add("/roles", "Say what the key may do: one or more of %q.", Roles())
	}
	for i, role := range b.Roles {
		switch {
		case !slices.Contains(Roles(), role):
			f.add(fmt.Sprintf("/roles/%d", i), "There is no role %q; there are %q.", role, Roles())
		case slices.Contains(b.Roles[:i], role):
			f.add(fmt.Sprintf("/roles/%d", i), "%s is there twice.", role)
		}
	}
	if b.Organiser != nil && !IsSlug(*b.Organiser) {
		f.add("/organiser", "Lower case letters, digits and dashes, at most 63; leave it out for all events.")
	}
	if b.EndsAt != nil && !b.EndsAt.After(now) {
		f.add("/ends_at", "This is over: the key would never be good.")
	}
	if len(f) > 0 {
		return invalid(f...)
	}
	return nil
}

// made is the key that the body asks for, made by another one: it may do no more, is for the same organiser, and ends
// no later.
func (b *newKeyBody) made(by Key) (ledger.APIKey, error) {
	k := ledger.APIKey{ID: uuid.New(), Name: b.Name.String(), Person: b.Person.String(), Scopes: b.Roles,
		Organiser: valueOr(b.Organiser, by.Organiser), EndsAt: valueOr(b.EndsAt, by.EndsAt)}
	if by.Organiser != "" && k.Organiser != by.Organiser {
		return k, by.foreign()
	}
	for _, role := range b.Roles {
		if !by.may(role) {
			return k, refuse(kindForbidden, fmt.Sprintf("The API key %s may not do everything that %s may, so it cannot "+
				"give that role. Ask somebody whose key has it.", by.Name, role))
		}
	}
	if !by.EndsAt.IsZero() && k.EndsAt.After(by.EndsAt) {
		return k, refuse(kindForbidden, fmt.Sprintf("The API key %s ends at %s, and so do those that it makes.", by.Name,
			stamp(by.EndsAt)))
	}
	return k, nil
}

// postKey makes a key. The answer is the only place where it is ever shown, so a repeated request finds the name taken.
func (s *server) postKey(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scopedKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	var body newKeyBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := body.check(s.Now()); err != nil {
		return err
	}
	var f faults
	if s.checkOrganiser(by, value(body.Organiser), &f); len(f) > 0 {
		return invalid(f...)
	}
	k, err := body.made(by)
	if err != nil {
		return err
	}
	text := ledger.NewAPIKey()
	switch err := s.Node.APIKeyInsert(r.Context(), k, text); {
	case errors.Is(err, ledger.ErrExists):
		return refuse(kindNameTaken, fmt.Sprintf("There is, or was, a key named %q. Choose another name; if the first "+
			"answer was lost, revoke the key that it had.", k.Name))
	case err != nil:
		return err
	}
	s.audit(r, by, "key.create", k.Name, fmt.Sprintf("%v for %s, organiser %q", k.Scopes, k.Person, k.Organiser))
	k.CreatedAt = s.Now()
	doc := keyDocOf(&k)
	doc.Key, doc.Revocable = text, true
	w.Header().Set("Cache-Control", "no-store")
	return answer(w, http.StatusCreated, doc)
}

// deleteKey revokes a key. Nodes look keys up for each request, so it counts at once on all of them.
func (s *server) deleteKey(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scopedKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	keys, err := s.Node.APIKeyList(r.Context())
	if err != nil {
		return err
	}
	name := r.PathValue("name")
	i := slices.IndexFunc(keys, func(k ledger.APIKey) bool {
		return k.Name == name && (by.Organiser == "" || by.Organiser == k.Organiser)
	})
	switch {
	case i < 0:
		return refuse(kindNotFound, "There is no such key; GET /v1/keys lists them.")
	case !by.gives(keys[i].Scopes, keys[i].Organiser):
		return refuse(kindForbidden, fmt.Sprintf("The API key %s may do less than %s, so it cannot revoke it.", by.Name,
			name))
	}
	n, err := s.Node.APIKeyRevoke(r.Context(), s.Now(), name)
	if err != nil {
		return err
	}
	if n > 0 {
		s.audit(r, by, "key.revoke", name, "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
