//go:build deploy

package containers

import (
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
)

// helmArgs returns the arguments of a Helm command for the chart, with the manual's values and the given overrides.
func helmArgs(t *testing.T, command, release, overrides string) []string {
	dir := t.TempDir()
	return []string{command, release, projectFile("deploy/helm/ticketrush"), "--namespace", namespace,
		"--values", writeFile(t, dir, "manual.yaml", manualBlock(t, "## Kubernetes", "yaml")),
		"--values", writeFile(t, dir, "overrides.yaml", overrides)}
}

func render(t *testing.T, overrides string) map[string]object {
	t.Helper()
	return parseObjects(t, run(t, "helm", helmArgs(t, "template", "ticketrush", overrides)...))
}

const saleValues = `
node:
  # With the default move_cooldown, each replaced node would become ready only after 30 s.
  settings: {move_cooldown: 100ms, balance_after: 100ms, queue_max: 1000000, reads_per_second: 20.5}
edge:
  shutdownDelaySeconds: 5
  proxyProtocol: [10.244.0.0/16]
  siteDirectives: respond /address {client_ip}
`

// newKubelet creates the Secrets and the database as the manual describes. It returns the file of the authority that
// signed the site's certificate.
func newKubelet(t *testing.T, values string) (k *kubelet, authority string) {
	t.Helper()
	dir := t.TempDir()
	runManual(t, dir, "## Kubernetes", "stockd init")
	stockd(t, "keys", "authority", "--out", dir+"/ca.key")
	stockd(t, "keys", "certificate", dir+"/ca.key", "tickets.example.com", "--out", dir+"/site.pem")
	for _, name := range []string{"tls/tls.crt", "tls/tls.key"} {
		writeFile(t, dir, name, readFile(t, dir+"/site.pem"))
	}
	writeFile(t, dir, "owner/owner.dsn", readFile(t, dir+"/secrets/operator/owner.dsn"))
	k = &kubelet{t: t, objects: render(t, values), claims: t.TempDir(),
		network: newNetwork(t, namespace+".svc.cluster.local", "svc.cluster.local", "cluster.local"),
		secrets: map[string]string{"ticketrush-node": dir + "/secrets/node", "ticketrush-edge": dir + "/secrets/edge",
			"ticketrush-owner": dir + "/owner", "ticketrush-tls": dir + "/tls"}}
	k.network.register(k.network.gateway, "db.example.com")
	startPostgres(t, k.network, dir+"/secrets/operator/users.sql")
	return k, dir + "/ca.crt"
}

const (
	site     = "https://tickets.example.com"
	nodeSet  = "StatefulSet/ticketrush-node"
	edgeSet  = "StatefulSet/ticketrush-edge"
	balancer = "PROXY TCP4 203.0.113.7 192.0.2.1 40000 443\r\n"
)

func TestChartSells(t *testing.T) {
	t.Parallel()
	k, authority := newKubelet(t, saleValues)
	k.start("Job/ticketrush-migration", 0).wait(testkit.Timeout)
	edge, shop := k.start(edgeSet, 0), k.start("Deployment/ticketrush-shop", 0)
	edge.await("the liveness probe passes", func() bool { return edge.passes(edge.Liveness) })
	if edge.passes(edge.Startup) {
		t.Error("an edge that has never reached a node passes its startup probe")
	}
	nodes := []*pod{k.start(nodeSet, 0), k.start(nodeSet, 1), k.start(nodeSet, 2)}
	k.awaitReady(append(nodes, edge, shop)...)
	awaitCluster(nodes[0].container, nodes[1].container, nodes[2].container)
	output, err := nodes[0].exec("stockd", "apikey", "create", "ops", "--person", "Operator", "--role", "ops")
	check(t, err)
	operator := newOperator(t, output)
	operator.openSale(nodes[0].container)

	browser := visitor(t, k.serviceAddr("ticketrush-edge", 443, edge), authority, balancer)
	expectPrivate(t, browser, site)
	expect(t, visitor(t, k.serviceAddr("ticketrush-edge", 80, edge), authority, balancer),
		"http://tickets.example.com/buy/", http.StatusPermanentRedirect, site+"/buy/")
	internal := "http://" + edge.portAddr("metrics")
	expect(t, http.DefaultTransport, internal+"/metrics", http.StatusOK, "ticketrush_room_")
	expect(t, http.DefaultTransport, internal+"/.wr/v1/spring-tour/frontier", http.StatusNotFound, "")
	buy(t, browser, site, "A-1-1")
	if status := operator.run(nodes[0].container, "status", "--json"); !strings.Contains(status, `"max_active":2000`) {
		t.Errorf("the room lacks the options in room.options: %s", status)
	}
	expectWrongKeysStopRollout(k)

	// An upgrade migrates again, and replaces every pod with one at a new address.
	k.start("Job/ticketrush-migration", 1).wait(testkit.Timeout)
	edge.stop(func() {
		edge.await("the readiness probe fails", func() bool { return !edge.passes(edge.Readiness) })
		expect(t, browser, site+"/address", http.StatusOK, "203.0.113.7")
	})
	edge = k.start(edgeSet, 0)
	for i := range slices.Backward(nodes) {
		nodes[i].stop()
		nodes[i] = k.start(nodeSet, i)
		k.awaitReady(nodes[i], edge)
	}
	awaitCluster(nodes[0].container, nodes[1].container, nodes[2].container)
	buy(t, visitor(t, k.serviceAddr("ticketrush-edge", 443, edge), authority, balancer), site, "A-1-2")
	if readFile(t, filepath.Join(k.claims, "data-ticketrush-node-0/state.json")) == "" {
		t.Error("the node's state file is empty")
	}

	for _, p := range append(nodes, shop) {
		p.stop()
	}
	edge.await("the room is unhealthy", func() bool { return !edge.passes(edge.Startup) })
	if !edge.passes(edge.Readiness) || !edge.passes(edge.Liveness) {
		t.Error("an outage of the nodes removes the edge from its Service")
	}
}

// expectWrongKeysStopRollout starts an edge whose room keys the nodes do not have.
func expectWrongKeysStopRollout(k *kubelet) {
	t, right, wrong := k.t, k.secrets["ticketrush-edge"], k.t.TempDir()
	writeFile(t, wrong, "edge.key", readFile(t, right+"/edge.key"))
	stockd(t, "keys", "new", "--out", wrong+"/room.keys")
	k.secrets["ticketrush-edge"] = wrong
	edge := k.start(edgeSet, 1)
	k.secrets["ticketrush-edge"] = right
	edge.await("it logs the mismatch", func() bool { return strings.Contains(readFile(t, edge.log), "different keys") })
	if edge.passes(edge.Startup) {
		t.Error("an edge with the wrong room keys passes its startup probe")
	}
}

func TestChartRejectsBadValues(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		`host: ""`:                      "/host",
		`host: "a.example.com {"`:       "/host",
		`image: {tag: ""}`:              "/image/tag",
		`node: {replica: 5}`:            "replica",
		`node: {replicas: 0}`:           "/node/replicas",
		`edge: {replicas: 256}`:         "/edge/replicas",
		`edge: {trustedProxies: [any]}`: "/edge/trustedProxies",
		`room: {name: Spring Tour}`:     "/room/name",
		`room: {event: ""}`:             "the included shop needs room.event",
		`node: {settings: {join: [a]}}`: "node.settings.join: the chart sets this itself",
		`edge: {tls: {mode: external}}`: "edge.trustedProxies",
		`edge: {tls: {mode: acme}}`:     "edge.persistence.sharedClaim",

		`edge: {replicas: 1, tls: {mode: acme}, persistence: {enabled: false}}`: "edge.persistence.enabled",
	} {
		expectRejected(t, "ticketrush", values, want)
	}
	expectRejected(t, strings.Repeat("a", 37), "", "at most 36 characters")
}

func expectRejected(t *testing.T, release, values, want string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "helm", helmArgs(t, "template", release, values)...).CombinedOutput()
	if err == nil || !strings.Contains(string(out), want) {
		t.Errorf("%s with %s: got %v, %.300q; want an error with %q", release, values, err, out, want)
	}
}

// variants together reach every branch of the templates.
var variants = map[string]string{
	"default": "",
	"acme":    "edge: {tls: {mode: acme, email: ops@example.com}, persistence: {sharedClaim: certificates}}",
	"ingress": `
edge:
  upstream: shop.example.svc:8000
  tls: {mode: external}
  trustedProxies: [10.0.0.0/8, "fd00::/8"]
  service: {type: ClusterIP}
  persistence: {enabled: false}
node: {persistence: {enabled: false}}
migration: {enabled: false}
networkPolicy: {enabled: false}`,
	"everything": `
image: {pullSecrets: [registry]}
migration: {finalize: true, podAnnotations: {example.com/mesh: "false"}}
node: &node
  spread: required
  persistence: {storageClass: fast}
  podAnnotations: {example.com/team: sales}
  nodeSelector: {pool: sales}
  tolerations: [{key: pool, operator: Exists}]
  priorityClassName: system-cluster-critical
  extraEnv: [{name: GOGC, value: "200"}]
  extraVolumes: [{name: pages, configMap: {name: pages}}]
  extraVolumeMounts: [{name: pages, mountPath: /pages}]
edge:
  <<: *node
  tls: {mode: external}
  trustedProxies: [192.0.2.0/24]
  proxyProtocol: [10.0.0.0/8]
  globalOptions: "log {\n\tlevel warn\n}"
  service:
    annotations: {example.com/scheme: public}
    loadBalancerClass: example.com/balancer
    loadBalancerSourceRanges: [192.0.2.0/24]
shop: {spread: required, extraArgs: [--provider=stripe]}
networkPolicy: {apiClients: [{podSelector: {matchLabels: {app: shop}}}], scrapers: []}
metrics: {annotations: true, podMonitor: {enabled: true, labels: {release: prometheus}}}`,
}

func TestPodMonitorsMatchPods(t *testing.T) {
	t.Parallel()
	objects := render(t, variants["everything"])
	for _, name := range []string{"ticketrush-node", "ticketrush-edge"} {
		monitor := decode[struct {
			Spec struct {
				Selector struct {
					Labels map[string]string `yaml:"matchLabels"`
				}
				Endpoints []struct{ Port string } `yaml:"podMetricsEndpoints"`
			}
		}](t, objects["PodMonitor/"+name].text).Spec
		template := objects["StatefulSet/"+name].Spec.Template
		if !maps.Equal(monitor.Selector.Labels, template.Metadata.Labels) || len(monitor.Endpoints) != 1 {
			t.Fatalf("%s: %+v does not select the pods %v", name, monitor, template.Metadata.Labels)
		}
		ports := map[string]int{}
		for _, port := range template.Spec.Containers[0].Ports {
			ports[port.Name] = port.Port
		}
		annotation := fmt.Sprintf(`prometheus.io/port: "%d"`, ports[monitor.Endpoints[0].Port])
		if !strings.Contains(objects["StatefulSet/"+name].text, annotation) {
			t.Errorf("%s: the PodMonitor and the annotation name different ports", name)
		}
		if !strings.Contains(objects["PodMonitor/"+name].text, "replacement: "+name) {
			t.Errorf("the job does not start with %s, which the alert rules select", name)
		}
	}
}

func TestChartCaddyfilesAdapt(t *testing.T) {
	t.Parallel()
	for name, values := range variants {
		text := render(t, values)["ConfigMap/ticketrush-edge"].Data["Caddyfile"]
		if strings.Count(text, "request>headers>X-Wr-Pass delete") != 1 {
			t.Errorf("the default log lacks its filter:\n%s", text)
		}
		file := writeFile(t, t.TempDir(), "Caddyfile", strings.ReplaceAll(text, "{$POD_NAME}", "edge-0"))
		config := run(t, projectFile("bin/caddy"), "adapt", "--config", file)
		if strings.Contains(config, `":8443"`) == strings.Contains(values, "external") {
			t.Errorf("%s: the edge must listen for TLS unless a proxy terminates it:\n%s", name, config)
		}
		if strings.Contains(config, "trusted_proxies_strict") != strings.Contains(values, "trustedProxies") {
			t.Errorf("%s: the edge must trust proxies only if they are listed:\n%s", name, config)
		}
	}
}
