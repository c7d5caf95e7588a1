//go:build deploy

package containers

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// composeProject is the output of `docker-compose config`.
type composeProject struct {
	Services         map[string]composeService
	Configs, Secrets map[string]struct{ File string }
}

type composeService struct {
	Image, Hostname           string
	Command                   []string
	Environment               map[string]string
	Configs, Secrets, Volumes []struct{ Source, Target string }
	Networks                  map[string]struct{ Aliases []string }
	Healthcheck               struct{ Test []string }
	ReadOnly                  bool          `yaml:"read_only"`
	StopGracePeriod           time.Duration `yaml:"stop_grace_period"`
	Ports                     []struct {
		HostIP    string `yaml:"host_ip"`
		Target    int
		Published string
	}
}

// compose runs a project's services.
type compose struct {
	composeProject
	t       *testing.T
	network *network
	volumes string
}

// newCompose prepares a copy of deploy/compose as the manual describes.
func newCompose(t *testing.T) *compose {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"compose.yaml", "stockd.toml", "Caddyfile"} {
		writeFile(t, dir, name, readFile(t, projectFile("deploy/compose/"+name)))
	}
	runManual(t, dir, "## Docker Compose", "stockd init", "openssl", "chmod")
	project := decode[composeProject](t, run(t, "docker-compose", "--project-directory", dir, "config"))
	return &compose{project, t, newNetwork(t), t.TempDir()}
}

// up starts a service at a new address. Arguments replace its command.
func (c *compose) up(name string, args ...string) *container {
	t, service := c.t, c.Services[name]
	t.Helper()
	if !service.ReadOnly {
		t.Errorf("%s has a writable root", name)
	}
	spec := containerSpec{name: cmp.Or(service.Hostname, name), image: loadImage(t, service.Image), args: service.Command,
		addr: c.network.allocate(), grace: cmp.Or(service.StopGracePeriod, 10*time.Second)}
	if len(args) > 0 {
		spec.args = args
	}
	for key, value := range service.Environment {
		spec.env = append(spec.env, key+"="+value)
	}
	for _, config := range service.Configs {
		spec.mounts = append(spec.mounts, mount{c.Configs[config.Source].File, config.Target, true})
	}
	for _, secret := range service.Secrets {
		target := cmp.Or(secret.Target, path.Join("/run/secrets", secret.Source))
		spec.mounts = append(spec.mounts, mount{c.Secrets[secret.Source].File, target, true})
	}
	for _, volume := range service.Volumes {
		dir := filepath.Join(c.volumes, volume.Source)
		uid, gid := parseUser(t, cmp.Or(spec.image.owners[volume.Target], "0:0"))
		check(t, os.MkdirAll(dir, 0o755))
		check(t, os.Chown(dir, uid, gid))
		spec.mounts = append(spec.mounts, mount{dir, volume.Target, false})
	}
	c.network.register(spec.addr, append(service.Networks["default"].Aliases, name)...)
	return c.network.start(t, spec)
}

func (c *compose) healthy(service *container) bool {
	_, err := service.exec(c.Services[service.name].Healthcheck.Test[1:]...)
	return err == nil
}

func (c *compose) awaitHealthy(services ...*container) {
	for _, service := range services {
		service.await("the health check passes", func() bool { return c.healthy(service) })
	}
}

// publicPorts returns the ports that other machines can reach, with the container's port for each.
func (c *compose) publicPorts() map[string]int {
	ports := map[string]int{}
	for name, service := range c.Services {
		for _, port := range service.Ports {
			if port.HostIP != "127.0.0.1" {
				ports[name+":"+port.Published] = port.Target
			}
		}
	}
	return ports
}

func TestComposeSells(t *testing.T) {
	t.Parallel()
	c := newCompose(t)
	ports := c.publicPorts()
	if len(ports) != 2 {
		t.Errorf("the public ports are %v, want only the edge's 80 and 443", ports)
	}
	c.network.register(c.network.gateway, "postgres")
	startPostgres(t, c.network, c.Secrets["users.sql"].File)
	c.up("migrate").wait(testkit.Timeout)
	create := c.up("migrate", "apikey", "create", "ops", "--person=Operator", "--role=ops")
	create.wait(testkit.Timeout)
	operator := newOperator(t, findAPIKey(t, readFile(t, create.log)))

	nodes := []*container{c.up("node1"), c.up("node2"), c.up("node3")}
	shop, edge := c.up("shop"), c.up("edge")
	c.awaitHealthy(append(nodes, edge)...)
	awaitCluster(nodes...)
	operator.openSale(nodes[0])

	authority := filepath.Join(c.volumes, "edge/caddy/pki/authorities/local/root.crt")
	browser := visitor(t, fmt.Sprintf("%s:%d", edge.addr, ports["edge:443"]), authority, "")
	edge.await("the site has a certificate", func() bool {
		status, _ := get(t, browser, "https://localhost/")
		return status == http.StatusOK
	})
	expectPrivate(t, browser, "https://localhost")
	expect(t, visitor(t, fmt.Sprintf("%s:%d", edge.addr, ports["edge:80"]), authority, ""), "http://localhost/buy/",
		http.StatusPermanentRedirect, "https://localhost/buy/")
	expect(t, http.DefaultTransport, fmt.Sprintf("http://%s:9180/metrics", edge.addr), http.StatusOK, "ticketrush_room_")
	buy(t, browser, "https://localhost", "A-1-1")

	// A new edge container finds the certificate in the volume.
	edge.stop()
	edge = c.up("edge")
	browser.DialContext = visitor(t, fmt.Sprintf("%s:%d", edge.addr, ports["edge:443"]), authority, "").DialContext
	c.awaitHealthy(edge)
	nodes[0].stop()
	buy(t, browser, "https://localhost", "A-1-2")
	if log := readFile(t, edge.log); strings.Contains(log, "obtaining certificate") {
		t.Error("the new edge did not reuse the certificate")
	}
	if readFile(t, filepath.Join(c.volumes, "node1/state.json")) == "" {
		t.Error("the node's state file is empty")
	}

	for _, service := range []*container{shop, nodes[1], nodes[2]} {
		service.stop()
	}
	edge.await("the health check fails without nodes", func() bool { return !c.healthy(edge) })
	edge.stop()
}
