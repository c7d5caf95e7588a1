//go:build deploy

package packaging

import "testing"

func TestInstallRemovePurge(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /new.deb")
	m.expectLinks()
	m.expect("systemctl is-active stockd ticketrush-caddy || systemctl is-enabled stockd ticketrush-caddy || true",
		"inactive\ninactive\ndisabled\ndisabled")
	m.expect("systemd-analyze verify --man=no stockd.service ticketrush-caddy.service caddy.service", "")
	m.run("test -f /etc/ticketrush/stockd.toml; systemctl enable --now caddy")
	m.expect("ls /etc/systemd/system/multi-user.target.wants", "ticketrush-caddy.service")
	m.await("curl -sS --fail localhost/.wr/v1/spring-tour/frontier") // the example Caddyfile
	m.run("systemctl stop ticketrush-caddy")

	m.startEdge("ticketrush-caddy")
	pid, before, certificate := m.mainPID("caddy"), m.join(), m.certificate()
	m.expect("stat -c %U /proc/"+pid, "ticketrush-caddy")
	m.run("systemctl reload caddy; test -s /var/log/caddy/access.log; " + admin(oldSocket, ""))

	m.expectContains("dpkg -i /new.deb", "ticketrush-caddy still runs the previous version")
	if m.mainPID("caddy") != pid {
		t.Error("an upgrade restarted the edge")
	}

	m.run("dpkg --remove ticketrush")
	m.expect("test ! -e /proc/"+pid+"; find /usr /etc/systemd /run/caddy ! -type d -path '*caddy*'", "")
	m.run("dpkg -i /new.deb; systemctl start caddy")
	m.expectPlaceHolds(newSocket, before)
	if m.certificate() != certificate {
		t.Error("the certificate changed after a reinstallation")
	}

	m.run("dpkg --purge ticketrush")
	m.expect("ls /etc/ticketrush", "room.keys")
	m.run("cd /var/lib/ticketrush-caddy/caddy; test -d waiting_room/sale; test -d certificates")
}

// Configuration management may create the groups first, and mount the configuration directory.
func TestInstallAndPurgeOnPreparedMachine(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("mkdir /etc/ticketrush; mount -t tmpfs tmpfs /etc/ticketrush")
	m.run("groupadd --system ticketrush-caddy")
	m.run("dpkg -i /new.deb")
	m.expect("id -gn ticketrush-caddy; ls /etc/ticketrush", "ticketrush-caddy\nCaddyfile\nstockd.toml")
	m.run("dpkg --purge ticketrush")
	m.expect("ls /etc/ticketrush", "")
}

func TestDebianCaddyInstalledBefore(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /caddy.deb")
	const settings = "find /var/lib/caddy /etc/caddy /etc/systemd/system/caddy* -printf '%p %u %T@\n'"
	m.run(`mkdir /etc/systemd/system/caddy.service.d
		printf '[Service]\nEnvironment=SUFFIX=-debian\n' >/etc/systemd/system/caddy.service.d/override.conf`)
	m.await("test -f /var/lib/caddy/.config/caddy/autosave.json")
	pid, before := m.mainPID("caddy"), m.run(settings)

	m.run("dpkg -i /new.deb; chmod 777 /var/log/caddy") // the test's Caddyfile logs there
	m.startEdge("ticketrush-caddy")
	m.expectDebianCaddy()
	m.expect("test $(id -u caddy) != $(id -u ticketrush-caddy); find /run/caddy 2>/dev/null || true", "")
	m.run("dpkg --purge ticketrush")
	m.expectDebianCaddy()
	m.expect(settings, before)
	if m.mainPID("caddy") != pid {
		t.Error("Debian's caddy was restarted")
	}

	// Its drop-in remains after a purge, and must not apply to the edge.
	m.run("dpkg -i /new.deb; dpkg --purge caddy")
	m.expectContains("caddy version", "+ticketrush.")
	m.expect("systemctl cat ticketrush-caddy | grep SUFFIX || true", "")
}

func TestDebianCaddyInstalledAfter(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /new.deb")
	m.startEdge("ticketrush-caddy")
	pid, before := m.mainPID("ticketrush-caddy"), m.join()

	// Debian's script starts caddy.service before it reloads systemd, while the name still refers to the edge.
	m.run("dpkg -i /caddy.deb; systemctl start caddy")
	m.expectDebianCaddy()
	m.run("systemctl reload ticketrush-caddy caddy")

	m.run("dpkg --remove caddy")
	m.expectContains("caddy version", "+ticketrush.")
	m.expect("systemctl is-enabled caddy ticketrush-caddy", "masked\nenabled")
	if m.mainPID("ticketrush-caddy") != pid {
		t.Error("installing or removing Debian's caddy restarted the edge")
	}
	m.run("systemctl restart ticketrush-caddy")

	m.run("dpkg --purge caddy; systemctl daemon-reload")
	m.expectLinks()
	m.expect("systemctl is-enabled ticketrush-caddy; systemctl restart caddy", "enabled")
	m.expectPlaceHolds(oldSocket, before)
}

// TestDebianCaddyDoesNotStartEdge covers a node's machine, where caddy.service is an alias of a stopped edge.
func TestDebianCaddyDoesNotStartEdge(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.run("dpkg -i /new.deb")
	m.expectLinks()
	m.run("dpkg -i /caddy.deb")
	m.expectDebianCaddy()
	m.expect("systemctl is-active ticketrush-caddy || systemctl is-enabled ticketrush-caddy || true", "inactive\ndisabled")
}
