package setup

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"ticketrush/pass"
)

// The names of the files in the output directory, except for the users' connection strings.
const (
	nodeRoomKeys = "node/room.keys"
	secretsKeys  = "node/secrets.keys"
	internalKey  = "node/internal.key"
	gossipKey    = "node/gossip.key"
	nodeConfig   = "node/stockd.toml"
	edgeRoomKeys = "edge/room.keys"
	edgeKey      = "edge/edge.key"
	caddyfile    = "edge/Caddyfile"
	shopUnit     = "edge/stockd-site.service"
	usersSQL     = "operator/users.sql"
	serverSQL    = "operator/server.sql"
)

// file is one file of the output.
type file struct {
	name   string // relative to the output directory
	text   []byte
	secret bool
	newKey bool // text is a key that this run generated
}

// user is a database user.
type user struct {
	Name, Password string
	Roles          string // the group roles of docs/operate/postgres.md
	suffix         string // follows the database's name in Name
	file           string // holds the connection string
}

var users = []user{
	{suffix: "_owner", file: "operator/owner.dsn"},
	{suffix: "_node", file: "node/postgres.dsn", Roles: "ledger_stockd, ledger_checkout"},
	{suffix: "_finance", file: "operator/finance.dsn", Roles: "ledger_finance"},
	{suffix: "_closer", file: "operator/closer.dsn", Roles: "ledger_closer"},
	{suffix: "_audit", file: "operator/audit.dsn", Roles: "ledger_audit"},
}

// plan returns all files of the deployment, reusing the keys and passwords in dir. A file follows those from which it
// is derived, so that a later run can complete an interrupted one.
func (d *deployment) plan(dir *directory) ([]file, error) {
	files, err := planKeys(dir)
	if err != nil {
		return nil, err
	}
	for _, u := range users {
		u.Name = d.Database + u.suffix
		if u.Password, err = findPassword(dir, u); err != nil {
			return nil, err
		}
		d.Users = append(d.Users, u)
		files = append(files, file{name: u.file, text: d.dsn(u), secret: true})
	}
	files = append(files,
		file{name: usersSQL, text: d.render("users.sql"), secret: true},
		file{name: serverSQL, text: d.render("server.sql")},
		file{name: nodeConfig, text: d.render("stockd.toml")},
		file{name: caddyfile, text: d.render("Caddyfile")})
	if d.Shop == "" {
		files = append(files, file{name: shopUnit, text: d.render("stockd-site.service")})
	}
	return files, nil
}

// dsn returns a user's connection string.
func (d *deployment) dsn(u user) []byte {
	ports := d.postgresPorts
	if len(slices.Compact(slices.Clone(ports))) == 1 {
		ports = ports[:1]
	}
	return fmt.Appendf(nil, "host=%s port=%s dbname=%s user=%s password=%s sslmode=%s\n",
		strings.Join(d.PostgresHosts, ","), strings.Join(ports, ","), d.Database, u.Name, u.Password, d.SSLMode)
}

// dsnPassword matches a password that needs quoting neither in a connection string nor in SQL.
var dsnPassword = regexp.MustCompile(`(?:^|\s)password=([\w+/=.-]+)(?:\s|$)`)

// findPassword returns the user's password from the existing connection string or SQL, or else a new one.
func findPassword(dir *directory, u user) (string, error) {
	dsn, hasDSN := dir.existing[u.file]
	sql, hasSQL := dir.existing[usersSQL]
	if m := dsnPassword.FindSubmatch(dsn); m != nil {
		return string(m[1]), nil
	}
	if m := regexp.MustCompile(`"` + u.Name + `" LOGIN PASSWORD '([\w+/=.-]+)'`).FindSubmatch(sql); m != nil {
		return string(m[1]), nil
	}
	switch {
	case hasDSN:
		return "", fmt.Errorf("%s has no password=… of letters and digits; restore the file, or delete it to get a new "+
			"password", dir.path(u.file))
	case hasSQL:
		return "", fmt.Errorf("%s is missing, and %s has no password for %s; use the first run's --database, restore "+
			"the missing file, or delete the SQL file", dir.path(u.file), dir.path(usersSQL), u.Name)
	}
	return rand.Text(), nil
}

// keySpecs lists the keys that are generated. A key with several names is stored under each.
var keySpecs = []struct {
	names    []string
	generate func() ([]byte, error)
	valid    func([]byte) bool
}{
	{[]string{nodeRoomKeys, edgeRoomKeys}, pass.NewKeysFile, isKeyring},
	{[]string{secretsKeys}, pass.NewKeysFile, isKeyring},
	{[]string{gossipKey}, randomKey, isGossipKey},
	{[]string{internalKey}, randomKey, isInternalKey},
}

// planKeys returns the key files. It fails if an existing key is damaged or does not match its counterpart.
func planKeys(dir *directory) (files []file, err error) {
	for _, spec := range keySpecs {
		var key []byte
		for _, name := range spec.names {
			text, ok := dir.existing[name]
			switch {
			case !ok:
			case !spec.valid(text):
				return nil, fmt.Errorf("%s is not a valid key file; restore it, or delete it if it was never used",
					dir.path(name))
			case key != nil && !bytes.Equal(key, text):
				return nil, fmt.Errorf("%s and %s differ; delete the outdated one", dir.path(spec.names[0]), dir.path(name))
			default:
				key = text
			}
		}
		isNew := key == nil
		if isNew {
			if key, err = spec.generate(); err != nil {
				return nil, err
			}
		}
		for _, name := range spec.names {
			files = append(files, file{name: name, text: key, secret: true, newKey: isNew})
		}
	}
	internal := files[slices.IndexFunc(files, func(f file) bool { return f.name == internalKey })]
	derived := pass.EdgeKey(string(bytes.TrimSpace(internal.text)))
	if text, ok := dir.existing[edgeKey]; ok && string(bytes.TrimSpace(text)) != derived {
		return nil, fmt.Errorf("%s was derived from a key that is not in %s; restore that key, or delete %[1]s",
			dir.path(edgeKey), dir.path(internalKey))
	}
	return append(files, file{name: edgeKey, text: []byte(derived + "\n"), secret: true}), nil
}

// randomKey returns 32 random bytes as a line of base64.
func randomKey() ([]byte, error) {
	var raw [32]byte
	_, err := rand.Read(raw[:])
	return append(base64.StdEncoding.AppendEncode(nil, raw[:]), '\n'), err
}

func isKeyring(text []byte) bool {
	_, err := pass.ParseKeyring(text)
	return err == nil
}

func isGossipKey(text []byte) bool {
	raw, err := base64.StdEncoding.AppendDecode(nil, bytes.TrimSpace(text))
	return err == nil && len(raw) == 32
}

func isInternalKey(text []byte) bool {
	key := string(bytes.TrimSpace(text))
	return len(key) >= 16 && !pass.IsEdgeKey(key)
}
