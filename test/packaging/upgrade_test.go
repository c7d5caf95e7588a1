//go:build deploy

package packaging

import (
	"strings"
	"testing"
)

func TestUpgradeFromLastReleaseAndRollBack(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /released.deb")
	m.startEdge("ticketrush-caddy")
	before, certificate := m.join(), m.certificate()
	for _, step := range []struct {
		file      string
		downgrade bool
	}{{"/new.deb", false}, {"/released.deb", true}} {
		pid := m.mainPID("ticketrush-caddy")
		out := m.run("dpkg -i " + step.file)
		if strings.Contains(out, "downgrading") != step.downgrade ||
			!strings.Contains(out, "systemctl restart ticketrush-caddy") {
			t.Errorf("%s: dpkg printed: %s", step.file, out)
		}
		if m.mainPID("caddy") != pid {
			t.Errorf("%s restarted the edge", step.file)
		}
		m.expect("cat /etc/ticketrush/Caddyfile", strings.TrimSpace(caddyfile))
		m.run("systemctl restart ticketrush-caddy")
		m.expectPlaceHolds(newSocket, before)
		m.expectContains(admin(oldSocket, ""), `"state":"paused"`)
		if m.certificate() != certificate {
			t.Errorf("%s changed the certificate", step.file)
		}
	}
}

// The remaining tests upgrade from version 0.0.0, which ran the edge as caddy.service.

const addDropIn = `mkdir /etc/systemd/system/caddy.service.d
	printf '[Service]\nEnvironment=SUFFIX=-drop-in\n' >/etc/systemd/system/caddy.service.d/override.conf`

func TestUpgradeKeepsRunningEdge(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /0.0.0.deb; " + addDropIn)
	m.startEdge("caddy")
	pid, before, certificate := m.mainPID("caddy"), m.join(), m.certificate()

	out := m.run("dpkg -i /new.deb")
	if strings.Contains(out, "downgrading") || !strings.Contains(out, "systemctl restart ticketrush-caddy") {
		t.Errorf("dpkg printed: %s", out)
	}
	m.expectLinks()
	m.expect("cat /etc/ticketrush/Caddyfile", strings.TrimSpace(caddyfile))
	m.expect("ls /etc/systemd/system/multi-user.target.wants", "ticketrush-caddy.service")
	m.run("systemctl reload caddy")
	if m.mainPID("ticketrush-caddy") != pid {
		t.Error("the upgrade restarted the edge")
	}

	// The old process still changes the room.
	m.run(admin(oldSocket, `/rate -d '{"rate":77}'`))
	m.run("systemctl restart caddy; test ! -e /proc/" + pid)
	m.expect("readlink /proc/"+m.mainPID("caddy")+"/exe", "/usr/bin/ticketrush-caddy")
	m.expect("systemctl show --property=ControlGroup --value caddy", "/system.slice/ticketrush-caddy.service")
	m.expectPlaceHolds(newSocket, before)
	m.expectContains(admin(oldSocket, ""), `"state":"paused"`)
	m.expectContains(admin(newSocket, ""), `"rate":77`)
	m.expect(curl+"https://localhost:8443", "edge-drop-in")
	if m.certificate() != certificate {
		t.Error("the upgrade changed the certificate")
	}

	// Later starts do not copy the old data again, and both user names work for key files.
	m.run(admin(newSocket, `/rate -d '{"rate":88}'`))
	m.run(`install -m 400 -o ticketrush-caddy -g ticketrush-caddy /root/room.keys /etc/ticketrush/
		systemctl restart ticketrush-caddy`)
	m.expectPlaceHolds(newSocket, before)
	m.expectContains(admin(newSocket, ""), `"rate":88`)

	m.run(strings.Replace(manualCommands(t, "Roll back"), "OLD.deb", "/0.0.0.deb", 1))
	m.expectPlaceHolds(oldSocket, before)
	m.expectContains(admin(oldSocket, ""), `"rate":88`)
	m.expect(curl+"https://localhost:8443", "edge-drop-in")

	m.run("dpkg -i /new.deb; systemctl restart caddy")
	m.await(admin(newSocket, "/resume -X POST"))
	m.run("test -d /var/lib/ticketrush-caddy/caddy.~1~/certificates") // the data from before the rollback
	m.await(curl + roomURL + "/claim -d '{}' -H 'Authorization: WaitingRoom " + before.Place + `' | grep '"admitted"'`)
}

// Package 0.0.0 removed Debian's caddy, which leaves its data, and a script that deletes /var/lib/caddy.
func TestUpgradeWithRemovedDebianCaddy(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /caddy.deb")
	m.await("test -f /var/lib/caddy/.config/caddy/autosave.json")
	m.run("dpkg --remove caddy; dpkg -i /0.0.0.deb; systemctl unmask caddy")
	m.startEdge("caddy")
	before, certificate := m.join(), m.certificate()

	m.run("systemctl stop caddy; dpkg -i /new.deb; test -f /var/lib/caddy/.config/caddy/autosave.json")
	m.expect("find /var/lib/ticketrush-caddy -name '.*'", "")
	m.run("dpkg --purge caddy; test ! -e /var/lib/caddy; systemctl start multi-user.target")
	m.expectPlaceHolds(newSocket, before)
	m.expectContains(admin(newSocket, ""), `"state":"paused"`)
	if m.certificate() != certificate {
		t.Error("the certificate changed")
	}
}

func TestUpgradeTogetherWithDebianCaddy(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /0.0.0.deb; " + addDropIn)
	m.startEdge("caddy")
	before := m.join()

	m.expectContains("dpkg -i /new.deb /caddy.deb", "The edge still runs as caddy.service")
	if out, err := m.try("systemctl start ticketrush-caddy"); err == nil {
		t.Errorf("a second edge started while the first was running: %s", out)
	}
	m.expectContains("cat /var/log/services", "Stop it first: systemctl stop caddy")
	m.run("systemctl stop caddy; systemctl restart ticketrush-caddy; systemctl start caddy")
	m.expectPlaceHolds(newSocket, before)
	m.expect(curl+"https://localhost:8443", "edge-drop-in")
	m.expectDebianCaddy()

	m.run("sed -i s,/var/log/caddy,/var/log/ticketrush-caddy, /etc/ticketrush/Caddyfile")
	m.run(manualCommands(t, "Separate the users"))
	m.expectPlaceHolds(newSocket, before)
	m.expectDebianCaddy()
	m.run("test $(id -g caddy) != $(id -g ticketrush-caddy)")
	m.expectContains("setpriv --reuid caddy cat /etc/ticketrush/room.keys || true", "Permission denied")
}

func TestUpgradeLeavesMaskedEdgeStopped(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /0.0.0.deb; systemctl enable caddy; systemctl mask caddy; dpkg -i /new.deb")
	m.run("systemctl start multi-user.target")
	m.expect("systemctl is-active ticketrush-caddy || systemctl is-enabled caddy ticketrush-caddy || true",
		"inactive\nmasked\ndisabled")
	m.run("systemctl enable --now ticketrush-caddy")
	m.await("curl -sS --fail localhost/.wr/v1/spring-tour/frontier")
}
