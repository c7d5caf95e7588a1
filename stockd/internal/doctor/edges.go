package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// edgeAddr is the address of an edge's admin API. Exactly one field is set.
type edgeAddr struct{ socket, url string }

// parseEdge parses an --edge flag. It also accepts Caddy's notations, unix//PATH and HOST:PORT.
func parseEdge(text string) (edgeAddr, error) {
	if path := strings.TrimPrefix(text, "unix/"); strings.HasPrefix(path, "/") || strings.HasPrefix(path, "./") {
		return edgeAddr{socket: path}, nil
	}
	if _, _, err := net.SplitHostPort(text); err == nil && !strings.Contains(text, "/") {
		text = "http://" + text
	}
	u, ok := parseOrigin(text)
	if !ok || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return edgeAddr{}, errors.New("--edge: want the absolute path of the admin socket, or a URL without a path " +
			"and credentials, such as http://localhost:2019")
	}
	return edgeAddr{url: u.Scheme + "://" + u.Host}, nil
}

// edge is an edge that has listed its rooms. The exported fields are decoded from its admin API.
type edge struct {
	subject string
	clock   *clockOffset // nil if the response has no date

	Rooms       []edgeRoom          `json:"rooms"`
	Version     string              `json:"version"`
	Keys        []string            `json:"keys"`         // fingerprints, the signing key's first
	ForwardAuth map[string][]string `json:"forward_auth"` // fixes, by room
	Captcha     map[string]string   `json:"captcha"`      // the latest warning, by room
	Events      map[string]string   `json:"events"`       // the option event, by room
	Nodes       map[string]edgeNode `json:"nodes"`        // by configured address
}

// edgeNode is the result of an edge's request to one of its configured nodes.
type edgeNode struct {
	Error       string `json:"error"`
	KeyRejected bool   `json:"key_rejected"`
	InternalKey bool   `json:"internal_key"`
}

// isCutOff reports whether the edge has configured nodes, and all of them fail.
func (x *edge) isCutOff() bool {
	for _, n := range x.Nodes {
		if n.Error == "" {
			return false
		}
	}
	return len(x.Nodes) > 0
}

type edgeRoom struct {
	Room        string `json:"room"`
	Edge        string `json:"edge"`
	Owner       string `json:"owner"`
	Ready       bool   `json:"ready"`
	Error       string `json:"error"`
	Passthrough bool   `json:"passthrough"`
}

func (x *edge) usesStockd() bool {
	return slices.ContainsFunc(x.Rooms, func(r edgeRoom) bool { return r.Owner == "stockd" })
}

// checkEdge checks one edge through its admin API. It returns nil if the edge does not list its rooms.
func (e *examination) checkEdge(ctx context.Context, addr edgeAddr) *edge {
	x := &edge{subject: "edge " + addr.socket + addr.url}
	api := endpoint{base: cmp.Or(addr.url, "http://localhost"), timeout: e.Timeout}
	if addr.socket != "" {
		api.dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", addr.socket)
		}
	}
	resp, err := api.get(ctx, "/waiting_room/rooms", x)
	if err != nil {
		e.addEdgeError(x, err)
		return nil
	}
	if date, err := http.ParseTime(resp.header.Get("Date")); err == nil {
		x.clock = new(measureOffset(resp.sent, resp.received, date, time.Second))
	}
	if len(x.Rooms) == 0 {
		e.add(levelWarning, "rooms", x.subject, "The edge has no waiting room.",
			"Add waiting_room to a site in its Caddyfile, and reload.")
	}
	if _, err = api.get(ctx, "/waiting_room/checkup", x); errors.Is(err, statusError(http.StatusNotFound)) {
		x.Version, err = "an older version", nil
		e.add(levelWarning, "versions", x.subject,
			"The edge runs an older version, whose keys and forward-auth errors cannot be checked.",
			"Upgrade it (docs/operate/upgrade.md).")
	}
	e.checkEdgeNodes(x)
	for _, r := range x.Rooms {
		e.checkRoom(x, r)
		if err == nil {
			err = e.checkFilter(ctx, api, x, r.Room)
		}
	}
	if err == nil {
		err = e.checkEdgeMetrics(ctx, api, x)
	}
	if err != nil {
		e.addEdgeError(x, err)
	}
	e.describe(x.subject, fmt.Sprintf("%s, rooms: %d", cmp.Or(x.Version, "unknown version"), len(x.Rooms)))
	return x
}

func (e *examination) addEdgeError(x *edge, err error) {
	e.add(levelUnreachable, "rooms", x.subject, err.Error(), "Start the edge, and pass the address of its admin API, "+
		"not of a site. Its socket needs root or the edge's user, and a URL needs the host that the option admin names.")
}

// checkEdgeNodes reports a wrong key, and the configured nodes that the edge cannot use.
func (e *examination) checkEdgeNodes(x *edge) {
	const keyFix = "Give the edge the edge.key that stockd keys edge derives from the nodes' internal key, and reload it."
	level := levelUnreachable // one node is enough to discover the others
	if x.isCutOff() {
		level = levelError
	}
	for addr, n := range x.Nodes {
		switch {
		case n.KeyRejected:
			e.add(levelError, "keys", x.subject, "The nodes reject the edge's key.", keyFix)
		case n.InternalKey:
			e.add(levelWarning, "keys", x.subject, "The edge has the internal key, which gives it a node's rights.", keyFix)
		case n.Error != "":
			e.add(level, "cluster", x.subject, "The edge cannot use the stockd address "+addr+": "+n.Error,
				"Start that node, or correct the Caddyfile: stockd lists the nodes' internal_addr (port 7301 by default).")
		}
	}
}

// checkRoom reports a room in passthrough, and the errors of its CAPTCHA and its forward-auth proxy.
func (e *examination) checkRoom(x *edge, r edgeRoom) {
	if r.Passthrough {
		e.add(levelWarning, "rooms", x.subject, "Room "+r.Room+" is in passthrough, so it admits everybody.",
			"Send POST /waiting_room/rooms/"+r.Room+"/enforce to the admin API.")
	}
	if warning := x.Captcha[r.Room]; warning != "" {
		e.addMessage(levelWarning, "services", x.subject, "Room "+r.Room+": "+warning,
			"Look for the details in the edge's log, correct the option proof, and reload.")
	}
	// Any visitor can cause these, so they are only warnings.
	for _, fix := range x.ForwardAuth[r.Room] {
		problem := "Room " + r.Room + " has rejected a malformed or untrusted forward-auth request."
		if fix == "endpoint" {
			problem = "A proxy seems to use the site behind room " + r.Room + " as its forward-auth endpoint."
			fix = "point it at /.wr/v1/" + r.Room + "/check"
		}
		e.add(levelWarning, "proxies", x.subject, problem,
			"If the proxy is yours, "+fix+" (docs/waiting-room/proxies.md), and reload the edge.")
	}
}

// checkFilter reports a proxy that the room has seen and does not trust.
func (e *examination) checkFilter(ctx context.Context, api endpoint, x *edge, room string) error {
	var filter struct {
		Proxy *struct{ Address, Warning string } `json:"untrusted_proxy"`
	}
	_, err := api.get(ctx, "/waiting_room/rooms/"+url.PathEscape(room)+"/filter", &filter)
	if errors.Is(err, statusError(http.StatusServiceUnavailable)) {
		return nil // the room is starting
	}
	if filter.Proxy != nil {
		level := levelWarning
		if ip, err := netip.ParseAddr(filter.Proxy.Address); err == nil && (ip.IsLoopback() || ip.IsPrivate()) {
			level = levelError // no visitor connects from there
		}
		e.addMessage(level, "proxies", x.subject,
			"Room "+room+", requests from "+filter.Proxy.Address+": "+filter.Proxy.Warning, "Set trusted_proxies.")
	}
	return err
}

var (
	filesMetric     = regexp.MustCompile(`(?m)^process_max_fds (\S+)$`)
	wrongHostMetric = regexp.MustCompile(`(?m)^ticketrush_room_requests_total\{decision="wrong_host",room="(.*)"\} [1-9]`)
)

// edgeSpareFiles is the number of files that an edge needs for its upstream connections, journals and logs.
const edgeSpareFiles = 3000

// checkEdgeMetrics reports a low limit of open files, and requests outside cookie_domain.
func (e *examination) checkEdgeMetrics(ctx context.Context, api endpoint, x *edge) error {
	resp, err := api.get(ctx, "/metrics", nil)
	if err != nil {
		return err
	}
	if m := filesMetric.FindSubmatch(resp.body); m != nil {
		needed := float64(e.EdgeConnections) + edgeSpareFiles
		if files, err := strconv.ParseFloat(string(m[1]), 64); err == nil && files < needed {
			e.add(levelWarning, "files", x.subject, fmt.Sprintf("The edge may open %.0f files, too few for %d "+
				"connections.", files, e.EdgeConnections), fmt.Sprintf("Raise LimitNOFILE (systemd) or ulimit -n to %.0f.", needed))
		}
	}
	for _, m := range wrongHostMetric.FindAllSubmatch(resp.body, -1) {
		e.add(levelWarning, "rooms", x.subject,
			"Room "+string(m[1])+" has rejected requests for a host outside its cookie_domain.",
			"Set cookie_domain to a domain of all the room's hosts, or remove it. The edge's log names the host.")
	}
	return nil
}

// compareEdges reports rooms that are not ready, and edges that cannot work together.
func (e *examination) compareEdges(edges []*edge) {
	versions, names, servers, owners := groups{}, groups{}, groups{}, groups{}
	for _, x := range edges {
		if x.Version != "" {
			versions.add(x.Version, x.subject)
		}
		if x.usesStockd() {
			names.add(x.Rooms[0].Edge, x.subject)
		}
		for _, r := range x.Rooms {
			if r.Ready { // a standby, which waits for the storage's lock, is not
				servers.add(r.Room, x.subject)
				if r.Owner == "edge" {
					owners.add(r.Room, x.subject)
				}
			}
		}
	}
	for _, x := range edges {
		for _, r := range x.Rooms {
			if r.Owner == "stockd" && x.isCutOff() {
				continue // checkEdgeNodes has reported the cause
			}
			if standby := r.Owner == "edge" && owners[r.Room] != nil; !r.Ready && !standby {
				e.add(levelError, "rooms", x.subject, "Room "+r.Room+" is not ready: "+cmp.Or(r.Error, "it is starting"),
					e.notReadyFix("Check the edge's room keys and its log. If it is a standby, pass the active edge too."))
			}
		}
	}
	if len(versions) > 1 {
		e.add(levelWarning, "versions", "edges", "The edges run different versions: "+versions.withValues()+".",
			"Finish the upgrade before the sale (docs/operate/upgrade.md).")
	}
	for name, subjects := range names {
		if len(subjects) > 1 {
			e.add(levelError, "rooms", strings.Join(subjects, ", "), "Several edges have the name "+name+".",
				"Give each its own name with the global option edge, and restart them.")
		}
	}
	for room := range owners {
		if subjects := servers[room]; len(subjects) > 1 {
			e.add(levelError, "rooms", strings.Join(subjects, ", "),
				"Room "+room+" has a separate queue at each edge, so rate and max_active apply several times.",
				"Let stockd own the room, or run one edge with the other as its standby (docs/waiting-room/outages.md).")
		}
	}
}
