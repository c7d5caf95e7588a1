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

// Roles returns the scopes that an API key may have, broadest first.
func Roles() []string {
	return []string{rest.ScopeOps, rest.ScopeOrganiser, rest.ScopeBoxOffice, rest.ScopeSupport, rest.ScopeSell,
		rest.ScopeGate, rest.ScopeFinance}
}

// keyNameMax is the maximum length, in characters, of an API key's name and of the name of the person who uses it.
const keyNameMax = 100

// objectID matches the ID of an event, order, hold or ticket, which is forbidden as an API key's name. Audit log
// entries about a key have its name as their subject. If the name were an object's ID, those entries could appear in
// the audit log of another organiser's event.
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
	// Yours is true for the caller's own key. Revocable is true for the keys that the caller may revoke.
	Yours     bool `json:"yours"`
	Revocable bool `json:"revocable"`
	// Key is the secret. It is returned only in the response that creates it.
	Key string `json:"key,omitempty"`
}

type keysDoc struct {
	Keys []keyDoc `json:"keys"`
	// Roles lists the roles that the caller may grant.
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

// canGrant reports whether k may create or revoke a key with the given scopes and organiser. A key cannot grant more
// than its own permissions.
func canGrant(k rest.Key, scopes []string, organiser string) bool {
	return (k.Organiser == "" || k.Organiser == organiser) &&
		!slices.ContainsFunc(scopes, func(scope string) bool { return !k.HasScope(scope) })
}

// rolesOf returns the key's roles, including implied ones.
func rolesOf(k rest.Key) []string {
	return slices.DeleteFunc(Roles(), func(role string) bool { return !k.HasScope(role) })
}

type meDoc struct {
	Name      string   `json:"name"`
	Person    string   `json:"person"`
	Roles     []string `json:"roles"`
	Organiser string   `json:"organiser,omitempty"`
	ShopURL   string   `json:"shop_url,omitempty"`
}

// GetMe handles GET /v1/me. It describes the caller's API key.
func (s *Server) GetMe(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, Roles()...)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusOK, meDoc{key.Name, key.Person, rolesOf(key), key.Organiser, s.ShopURL})
}

// ListKeys handles GET /v1/keys. An organiser's key sees only the keys of that organiser.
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

// check validates the fields of a new key. buildKey checks the caller's permissions.
func (b *newKeyBody) check(now time.Time) error {
	var f problem.FieldErrors
	for pointer, t := range map[string]rest.Text{"/name": b.Name, "/person": b.Person} {
		if n := t.Length(); n == 0 || n > keyNameMax {
			f.Add(pointer, "Must have 1 to %d characters.", keyNameMax)
		}
	}
	if objectID.MatchString(b.Name.String()) {
		f.Add("/name", "This has the form of an ID. Name the key after its purpose, such as counter-1.")
	}
	if len(b.Roles) == 0 {
		f.Add("/roles", "Send one or more of the roles %q.", Roles())
	}
	for i, role := range b.Roles {
		switch {
		case !slices.Contains(Roles(), role):
			f.Add(fmt.Sprintf("/roles/%d", i), "There is no role %q; there are %q.", role, Roles())
		case slices.Contains(b.Roles[:i], role):
			f.Add(fmt.Sprintf("/roles/%d", i), "%s is listed twice.", role)
		}
	}
	if b.Organiser != nil && !rest.IsSlug(*b.Organiser) {
		f.Add("/organiser", "Use up to 63 lower case letters, digits and dashes, or omit it for all events.")
	}
	if b.EndsAt != nil && !b.EndsAt.After(now) {
		f.Add("/ends_at", "Must be in the future.")
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

// buildKey returns the requested API key. It returns an error if the new key would have more roles, access to more
// organisers or a later expiry than the key that creates it (the by parameter).
func (b *newKeyBody) buildKey(by rest.Key) (ledger.APIKey, error) {
	k := ledger.APIKey{ID: uuid.New(), Name: b.Name.String(), Person: b.Person.String(), Scopes: b.Roles,
		Organiser: rest.ValueOr(b.Organiser, by.Organiser), EndsAt: rest.ValueOr(b.EndsAt, by.EndsAt)}
	if by.Organiser != "" && k.Organiser != by.Organiser {
		return k, by.WrongOrganiser()
	}
	for _, role := range b.Roles {
		if !by.HasScope(role) {
			return k, problem.New(problem.Forbidden,
				fmt.Sprintf("The API key %s lacks the role %s, so it cannot grant it. Use a key that has the role.", by.Name, role))
		}
	}
	if !by.EndsAt.IsZero() && k.EndsAt.After(by.EndsAt) {
		return k, problem.New(problem.Forbidden, fmt.Sprintf("The API key %s expires at %s, and cannot create a key that "+
			"expires later.",
			by.Name,
			rest.FormatTime(by.EndsAt)))
	}
	return k, nil
}

// CreateKey handles POST /v1/keys. The secret is returned only once, so a retry fails with NameTaken.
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
	k, err := body.buildKey(by)
	if err != nil {
		return err
	}
	text := ledger.NewAPIKey()
	switch err := s.Node.APIKeyInsert(r.Context(), k, text); {
	case errors.Is(err, ledger.ErrExists):
		return problem.New(problem.NameTaken,
			fmt.Sprintf("A key named %q exists or existed. Choose another name; if an earlier response was lost, revoke that "+
				"key.", k.Name))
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

// RevokeKey handles DELETE /v1/keys/{name}. Nodes look up the key of every request, so the revocation takes effect on
// all of them immediately.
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
		return problem.New(problem.Forbidden, fmt.Sprintf("The API key %s lacks permissions that %s has, so it cannot "+
			"revoke it.",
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
