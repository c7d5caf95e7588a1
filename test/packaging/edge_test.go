//go:build deploy

package packaging

import (
	"encoding/json"
	"fmt"
	"strings"
)

const (
	oldSocket = "/run/caddy/admin.sock"
	newSocket = "/run/ticketrush-caddy/admin.sock"
	roomURL   = "https://localhost:8443/.wr/v1/sale"
	// curl trusts only the certificate authority that the edge created when it first ran.
	curl = "curl -sS --fail-with-body --cacert /root/ca.crt "
)

// caddyfile is an operator's configuration. Its ports differ from those of Debian's caddy.
const caddyfile = `{
	grace_period 1s
	skip_install_trust
	http_port 8080
	waiting_room {
		keys {file./etc/ticketrush/room.keys}
	}
}
localhost:8443 {
	tls internal
	log {
		output file /var/log/caddy/access.log
	}
	waiting_room /buy/* sale {
		rate 1
		max_active 1
	}
	respond "edge{$SUFFIX}"
}
`

// startEdge configures and enables the edge whose unit and user have the given name, and pauses its room.
func (m *machine) startEdge(name string) {
	m.t.Helper()
	m.run(fmt.Sprintf(`cat >/etc/ticketrush/Caddyfile <<'END'
%sEND
		stockd keys new --out /root/room.keys
		install -m 400 -o %s /root/room.keys /etc/ticketrush/
		systemctl enable --now %[2]s`, caddyfile, name))
	m.await("cp $(find /var/lib/" + name + " -name root.crt) /root/ca.crt; " + curl + "https://localhost:8443")
	m.await(admin("/run/"+name+"/admin.sock", "/pause -X POST"))
}

func admin(socket, request string) string {
	return "curl -sS --fail-with-body --unix-socket " + socket + " localhost/waiting_room/rooms/sale" + request
}

type place struct{ TID, Rank, Place, State string }

func (m *machine) requestPlace(arguments string) (p place) {
	m.t.Helper()
	if err := json.Unmarshal([]byte(m.run(curl+arguments)), &p); err != nil || p.Rank == "" {
		m.t.Fatalf("%s returned %+v: %v", arguments, p, err)
	}
	return p
}

func (m *machine) join() place {
	m.t.Helper()
	return m.requestPlace(roomURL + `/join -d '{"nonce":"` + strings.Repeat("n", 22) + `"}'`)
}

// expectPlaceHolds waits for the edge's room, and checks that the place has kept its rank.
func (m *machine) expectPlaceHolds(socket string, want place) {
	m.t.Helper()
	m.await(admin(socket, ` | grep '"ready":true'`))
	got := m.requestPlace(roomURL + "/place -H 'Authorization: WaitingRoom " + want.Place + "'")
	if got.TID != want.TID || got.Rank != want.Rank {
		m.t.Errorf("the place is %+v, want %+v", got, want)
	}
}

// certificate returns the certificate that the edge presents.
func (m *machine) certificate() string {
	m.t.Helper()
	_, pem, found := strings.Cut(m.run(curl+"-w '%{certs}' https://localhost:8443"), "BEGIN CERTIFICATE")
	if !found {
		m.t.Fatal("curl printed no certificate")
	}
	return pem
}

func (m *machine) mainPID(unit string) string {
	m.t.Helper()
	pid := m.run("systemctl show --property=MainPID --value " + unit)
	if pid == "0" {
		m.t.Fatalf("%s is not running", unit)
	}
	return pid
}

// expectLinks checks that the program and the unit named caddy are the edge's.
func (m *machine) expectLinks() {
	m.t.Helper()
	m.expectContains("caddy version", "+ticketrush.")
	m.expect("systemctl show --property=Id --value caddy", "ticketrush-caddy.service")
}

// expectDebianCaddy checks that Debian's caddy is intact, enabled and serving its own site.
func (m *machine) expectDebianCaddy() {
	m.t.Helper()
	m.expect("dpkg --verify caddy; systemctl is-enabled caddy", "enabled")
	m.expect("readlink /proc/"+m.mainPID("caddy")+"/exe", "/usr/bin/caddy")
	m.expectContains("curl -sS localhost", "Caddy works!")
}
