package setup

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// hostsMax limits the lengths of --nodes and --postgres.
const hostsMax = 64

// includedShop is the address of `stockd site` on the edge's machine.
const includedShop = "127.0.0.1:7401"

var (
	hostName     = regexp.MustCompile(`^(\w([\w-]{0,61}\w)?\.)*[A-Za-z0-9]([\w-]{0,61}\w)?\.?$`)
	eventName    = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,31}$`) // valid both as a slug and as a room's name
	databaseName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,49}$`)
	// reservedName matches Postgres's own databases, and prefixes that would give users the names of other roles.
	reservedName = regexp.MustCompile(`^(postgres|template[01]|ledger|pg|pg_.*)$`)
)

// deployment holds validated flags, in the form that the templates need.
type deployment struct {
	Command
	PostgresHosts []string
	postgresPorts []string
	Users         []user // set by plan; the schema owner is first
}

// parse validates the flags, and returns all errors joined.
func (c *Command) parse() (*deployment, error) {
	d := &deployment{Command: *c}
	var errs []error
	check := func(ok bool, flag, value, remedy string) {
		if !ok {
			errs = append(errs, fmt.Errorf("--%s %.80q: %s", flag, value, remedy))
		}
	}
	if len(c.Nodes) == 0 || len(c.Postgres) == 0 || len(c.Nodes) > hostsMax || len(c.Postgres) > hostsMax {
		return nil, fmt.Errorf("--nodes has %d hosts and --postgres %d; give each from 1 to %d",
			len(c.Nodes), len(c.Postgres), hostsMax)
	}
	check(c.Out != "" && !strings.ContainsFunc(c.Out, unicode.IsControl), "out", c.Out,
		"name a directory, without control characters")
	for i, node := range c.Nodes {
		check(isHost(node), "nodes", node, "write IP addresses or host names without ports, separated by commas")
		check(!slices.Contains(c.Nodes[:i], node), "nodes", node, "the node is listed twice; list each once")
	}
	for _, server := range c.Postgres {
		host, port, ok := splitHost(server)
		if strings.ContainsAny(server, "=@") {
			server = "…" // a connection string, which may include a password
		}
		check(ok, "postgres", server, "write a host with an optional port, such as 10.0.0.10 or db:5433; the users "+
			"and passwords are generated")
		d.PostgresHosts, d.postgresPorts = append(d.PostgresHosts, host), append(d.postgresPorts, cmp.Or(port, "5432"))
	}
	var ok bool
	d.Site, ok = parseSite(c.Site)
	check(ok, "site", c.Site, "write a name such as tickets.example.com, or http://NAME:PORT, without a path")
	if c.Shop != "" {
		d.Shop, ok = parseShop(c.Shop)
		check(ok, "shop", c.Shop, "write a host and port such as 10.0.0.30:8080, or https://NAME, without a path")
	}
	check(eventName.MatchString(c.Event), "event", c.Event,
		"use 1 to 32 lower-case letters, digits and hyphens, and do not start with a hyphen")
	check(databaseName.MatchString(c.Database), "database", c.Database,
		"use 1 to 50 lower-case letters, digits and underscores, and start with a letter")
	check(!reservedName.MatchString(c.Database), "database", c.Database, "the name is reserved; choose another")
	check(slices.Contains([]string{"disable", "require", "verify-ca", "verify-full"}, c.SSLMode), "sslmode", c.SSLMode,
		"write disable, require, verify-ca or verify-full")
	return d, errors.Join(errs...)
}

// isHost reports whether text is a host name, or the IP address of one machine.
func isHost(text string) bool {
	if ip, err := netip.ParseAddr(text); err == nil {
		return ip.Zone() == "" && !ip.IsUnspecified() && !ip.IsMulticast()
	}
	return len(text) <= 253 && hostName.MatchString(text) && strings.Trim(text, "0123456789.") != ""
}

// splitHost splits a host with an optional port.
func splitHost(text string) (host, port string, ok bool) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		if inner, cut := strings.CutPrefix(text, "["); cut && strings.HasSuffix(inner, "]") {
			text = strings.TrimSuffix(inner, "]")
		}
		return text, "", isHost(text)
	}
	return host, port, isHost(host) && isPort(port)
}

func isPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return err == nil && n > 0
}

// parseOrigin splits [http[s]://]host[:port][/] into the scheme, including its "://", and the rest.
func parseOrigin(text string) (scheme, authority string, hasPort, ok bool) {
	for _, s := range []string{"http://", "https://"} {
		if strings.HasPrefix(text, s) {
			scheme = s
		}
	}
	host, port, ok := splitHost(strings.TrimSuffix(text[len(scheme):], "/"))
	ok = ok && scheme+port != "http://443" && scheme+port != "https://80" // Caddy rejects these pairs
	return scheme, strings.TrimSuffix(net.JoinHostPort(host, port), ":"), port != "", ok
}

// parseSite returns the site's address in the Caddyfile.
func parseSite(text string) (string, bool) {
	if port, ok := strings.CutPrefix(strings.TrimPrefix(text, "http://"), ":"); ok && isPort(port) {
		return "http://:" + port, true // any host name
	}
	scheme, authority, _, ok := parseOrigin(text)
	if scheme == "" && !strings.ContainsAny(authority, ".:") {
		scheme = "https://" // Caddy would take a bare word such as import for a directive
	}
	return scheme + authority, ok
}

// ShopURL returns the included shop's public URL. It is empty with --shop, or if the site has no host name.
func (d *deployment) ShopURL() string {
	switch {
	case d.Shop != "" || strings.HasPrefix(d.Site, "http://:") || strings.Contains(d.Site, "*"):
		return ""
	case strings.Contains(d.Site, "://"):
		return d.Site
	case strings.HasSuffix(d.Site, ":80"): // Caddy serves plain HTTP on this port
		return "http://" + d.Site
	}
	return "https://" + d.Site
}

// parseShop returns the shop's address in the Caddyfile.
func parseShop(text string) (string, bool) {
	scheme, authority, hasPort, ok := parseOrigin(text)
	return scheme + authority, ok && (hasPort || scheme != "")
}

// NodeAddrs returns each node's host:port for the given port.
func (d *deployment) NodeAddrs(port string) (addrs []string) {
	for _, node := range d.Nodes {
		addrs = append(addrs, net.JoinHostPort(node, port))
	}
	return addrs
}

// Upstream returns the address of the shop behind the edge.
func (d *deployment) Upstream() string { return cmp.Or(d.Shop, includedShop) }

// MaxConnections returns a value for Postgres's max_connections with room for two more nodes; see
// docs/operate/postgres.md.
func (d *deployment) MaxConnections() int { return max(200, 32*(len(d.Nodes)+2)+13) }
