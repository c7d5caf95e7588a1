package admin

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Roles are the scopes that a key may have, the widest first.
func Roles() []string {
	return []string{rest.ScopeOps, rest.ScopeOrganiser, rest.ScopeBoxOffice, rest.ScopeSupport, rest.ScopeSell,
		rest.ScopeGate, rest.ScopeFinance}
}

// keyNameMax bounds the name of a key and that of its person, in letters.
const keyNameMax = 100

// objectID matches the ID of an event, order, hold or ticket. A key's name is the subject of audit entries, so an ID
// as the name would put them into the journal of another organiser's event.
var objectID = regexp.MustCompile(`^(evt|ord|hold|tkt)_[0-9a-f-]{36}$`)

type newKeyBody struct {
	Name      rest.Text  `json:"name"`
	Person    rest.Text  `json:"person"`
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
	doc := keyDoc{Name: k.Name, Person: k.Person, Roles: k.Scopes, Organiser: k.Organiser,
		CreatedAt: rest.FormatTime(k.CreatedAt)}
	if !k.EndsAt.IsZero() {
		doc.EndsAt = rest.FormatTime(k.EndsAt)
	}
	if !k.RevokedAt.IsZero() {
		doc.RevokedAt = rest.FormatTime(k.RevokedAt)
	}
	return doc
}

// canGrant reports whether the key may make, and revoke, one with these scopes for an organiser: nobody gives more than
// they have.
func canGrant(k rest.Key, scopes []string, organiser string) bool {
	return (k.Organiser == "" || k.Organiser == organiser) &&
		!slices.ContainsFunc(scopes, func(scope string) bool { return !k.HasScope(scope) })
}

// rolesOf are those of the key, and those that they include.
func rolesOf(k rest.Key) []string {
	return slices.DeleteFunc(Roles(), func(role string) bool { return !k.HasScope(role) })
}

type meDoc struct {
	Name      string   `json:"name"`
	Person    string   `json:"person"`
	Roles     []string `json:"roles"`
	Organiser string   `json:"organiser,omitempty"`
}

// GetMe handles GET /v1/me.
// It describes the key of the request.
func (s *Server) GetMe(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, Roles()...)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusOK, meDoc{key.Name, key.Person, rolesOf(key), key.Organiser})
}

// ListKeys handles GET /v1/keys.
// It lists the keys that are good for the events of the request's key.
func (s *Server) ListKeys(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	keys, err := s.Node.APIKeyList(r.Context())
	if err != nil {
		return err
	}
	doc := keysDoc{Keys: []keyDoc{}, Roles: rolesOf(key), Organiser: key.Organiser}
	for i := range keys {
		k := &keys[i]
		if key.Organiser != "" && key.Organiser != k.Organiser {
			continue
		}
		one := keyDocOf(k)
		one.Yours, one.Revocable = k.ID == key.ID, k.RevokedAt.IsZero() && canGrant(key, k.Scopes, k.Organiser)
		doc.Keys = append(doc.Keys, one)
	}
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// check says everything that is wrong with a new key, as far as its maker does not matter.
func (b *newKeyBody) check(now time.Time) error {
	var f problem.FieldErrors
	for pointer, t := range map[string]rest.Text{"/name": b.Name, "/person": b.Person} {
		if n := t.Length(); n == 0 || n > keyNameMax {
			f.Add(pointer, "1 to %d letters.", keyNameMax)
		}
	}
	if objectID.MatchString(b.Name.String()) {
		f.Add("/name", "This has the form of an ID. Name the key after its purpose, such as counter-1.")
	}
	if len(b.Roles) == 0 {
		f.Add("/roles", "Say what the key may do: one or more of %q.", Roles())
	}
	for i, role := range b.Roles {
		switch {
		case !slices.Contains(Roles(), role):
			f.Add(fmt.Sprintf("/roles/%d", i), "There is no role %q; there are %q.", role, Roles())
		case slices.Contains(b.Roles[:i], role):
			f.Add(fmt.Sprintf("/roles/%d", i), "%s is there twice.", role)
		}
	}
	if b.Organiser != nil && !rest.IsSlug(*b.Organiser) {
		f.Add("/organiser", "Lower case letters, digits and dashes, at most 63; leave it out for all events.")
	}
	if b.EndsAt != nil && !b.EndsAt.After(now) {
		f.Add("/ends_at", "This is over: the key would never be good.")
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

// made is the key that the body asks for, made by another one: it may do no more, is for the same organiser, and ends
// no later.
func (b *newKeyBody) made(by rest.Key) (ledger.APIKey, error) {
	k := ledger.APIKey{ID: uuid.New(), Name: b.Name.String(), Person: b.Person.String(), Scopes: b.Roles,
		Organiser: rest.ValueOr(b.Organiser, by.Organiser), EndsAt: rest.ValueOr(b.EndsAt, by.EndsAt)}
	if by.Organiser != "" && k.Organiser != by.Organiser {
		return k, by.WrongOrganiser()
	}
	for _, role := range b.Roles {
		if !by.HasScope(role) {
			return k, problem.New(problem.Forbidden,
				fmt.Sprintf("The API key %s may not do everything that %s may, so it cannot "+
					"give that role. Ask somebody whose key has it.", by.Name, role))
		}
	}
	if !by.EndsAt.IsZero() && k.EndsAt.After(by.EndsAt) {
		return k, problem.New(problem.Forbidden, fmt.Sprintf("The API key %s ends at %s, and so do those that it makes.",
			by.Name,
			rest.FormatTime(by.EndsAt)))
	}
	return k, nil
}

// CreateKey handles POST /v1/keys.
// It makes a key. The answer is the only place where it is ever shown, so a repeated request finds the name taken.
func (s *Server) CreateKey(w http.ResponseWriter, r *http.Request) error {
	by, err := s.RequireKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var body newKeyBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := body.check(s.Now()); err != nil {
		return err
	}
	var f problem.FieldErrors
	if s.CheckOrganiser(by, rest.StringValue(body.Organiser), &f); len(f) > 0 {
		return problem.Validation(f...)
	}
	k, err := body.made(by)
	if err != nil {
		return err
	}
	text := ledger.NewAPIKey()
	switch err := s.Node.APIKeyInsert(r.Context(), k, text); {
	case errors.Is(err, ledger.ErrExists):
		return problem.New(problem.NameTaken,
			fmt.Sprintf("There is, or was, a key named %q. Choose another name; if the first "+
				"answer was lost, revoke the key that it had.", k.Name))
	case err != nil:
		return err
	}
	s.Audit(r, by, "key.create", k.Name, fmt.Sprintf("%v for %s, organiser %q", k.Scopes, k.Person, k.Organiser))
	k.CreatedAt = s.Now()
	doc := keyDocOf(&k)
	doc.Key, doc.Revocable = text, true
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusCreated, doc)
}

// RevokeKey handles DELETE /v1/keys/{name}.
// It revokes a key. Nodes look keys up for each request, so it counts at once on all of them.
func (s *Server) RevokeKey(w http.ResponseWriter, r *http.Request) error {
	by, err := s.RequireKey(r, rest.ScopeOrganiser)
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
		return problem.New(problem.NotFound, "There is no such key; GET /v1/keys lists them.")
	case !canGrant(by, keys[i].Scopes, keys[i].Organiser):
		return problem.New(problem.Forbidden, fmt.Sprintf("The API key %s may do less than %s, so it cannot revoke it.",
			by.Name,
			name))
	}
	n, err := s.Node.APIKeyRevoke(r.Context(), s.Now(), name)
	if err != nil {
		return err
	}
	if n > 0 {
		s.Audit(r, by, "key.revoke", name, "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
