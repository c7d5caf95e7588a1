//go:build deploy

package containers

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// apiServer is a Kubernetes API server without controllers or nodes. It stores objects, but runs no pod.
type apiServer struct {
	t                 *testing.T
	transport         *http.Transport
	token, kubeconfig string
}

const apiServerAddr = "127.0.0.1:6443"

// startServer runs a program until the test ends.
func startServer(t *testing.T, program string, args ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	check(t, err)
	defer log.Close()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdout, cmd.Stderr = log, log
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // the context has killed it
		if text := readFile(t, log.Name()); t.Failed() {
			t.Logf("end of the log of %s:\n%s", program, text[max(0, len(text)-1000):])
		}
	})
}

func startAPIServer(t *testing.T) *apiServer {
	t.Helper()
	dir := t.TempDir()
	authority, pair := dir+"/ca.crt", dir+"/server.pem"
	stockd(t, "keys", "authority", "--out", dir+"/ca.key")
	stockd(t, "keys", "certificate", dir+"/ca.key", "127.0.0.1", "--out", pair)
	s := &apiServer{t: t, transport: visitor(t, apiServerAddr, authority, ""), token: rand.Text()}
	s.kubeconfig = writeFile(t, dir, "kubeconfig", fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: test,
		clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}],
		users: [{name: test, user: {token: %q}}], contexts: [{name: test, context: {cluster: test, user: test}}]}`,
		apiServerAddr, authority, s.token))
	check(t, os.Chmod(s.kubeconfig, 0o600))

	const etcd = "http://127.0.0.1:2379"
	startServer(t, "etcd", "--data-dir="+dir+"/etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls=http://127.0.0.1:2380")
	startServer(t, "kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16", "--watch-cache=false",
		"--tls-cert-file="+pair, "--tls-private-key-file="+pair, "--service-account-issuer=test",
		"--service-account-key-file="+pair, "--service-account-signing-key-file="+pair,
		"--token-auth-file="+writeFile(t, dir, "tokens", s.token+",admin,admin,system:masters\n"))
	testkit.Poller{Interval: 200 * time.Millisecond}.Until(t, "the API server is ready", func() bool {
		return s.call(http.MethodGet, "/readyz", "") == nil
	})
	// The server warns of every workload whose pods would violate the restricted Pod Security Standard.
	check(t, s.call(http.MethodPatch, "/api/v1/namespaces/"+namespace+"?fieldManager=test",
		`{apiVersion: v1, kind: Namespace,
		metadata: {name: `+namespace+`, labels: {pod-security.kubernetes.io/warn: restricted}}}`))
	return s
}

// call sends a request. A warning in the response counts as an error.
func (s *apiServer) call(method, path, body string) error {
	request, err := http.NewRequestWithContext(s.t.Context(), method, "https://"+apiServerAddr+path,
		strings.NewReader(body))
	check(s.t, err)
	request.Header.Set("Authorization", "Bearer "+s.token)
	request.Header.Set("Content-Type", "application/apply-patch+yaml")
	response, err := s.transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if warnings := response.Header.Values("Warning"); len(warnings) > 0 {
		return fmt.Errorf("warnings: %s", warnings)
	} else if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s: %s", response.Status, text)
	}
	return err
}

// resources has the API group and the resource of each kind that the chart may contain. It may contain no Secret.
var resources = map[string][2]string{
	"ConfigMap":           {"/api/v1", "configmaps"},
	"Service":             {"/api/v1", "services"},
	"Deployment":          {"/apis/apps/v1", "deployments"},
	"StatefulSet":         {"/apis/apps/v1", "statefulsets"},
	"Job":                 {"/apis/batch/v1", "jobs"},
	"PodDisruptionBudget": {"/apis/policy/v1", "poddisruptionbudgets"},
	"NetworkPolicy":       {"/apis/networking.k8s.io/v1", "networkpolicies"},
}

// validate applies an object as a dry run, in which unknown and duplicate fields are errors.
func (s *apiServer) validate(o object) error {
	resource, ok := resources[o.Kind]
	if !ok {
		return fmt.Errorf("the chart must not contain a %s", o.Kind)
	}
	path := fmt.Sprintf("%s/namespaces/%s/%s/%s", resource[0], namespace, resource[1], o.Metadata.Name)
	return s.call(http.MethodPatch, path+"?fieldManager=test&dryRun=All&fieldValidation=Strict", o.text)
}

func TestAPIServerAcceptsChart(t *testing.T) {
	t.Parallel()
	server := startAPIServer(t)
	for variant, values := range variants {
		for name, o := range render(t, values) {
			if o.Kind == "PodMonitor" {
				continue // its definition is part of the Prometheus Operator
			}
			if err := server.validate(o); err != nil {
				t.Errorf("%s, %s: %v", variant, name, err)
			}
		}
	}

	node := render(t, "")["StatefulSet/ticketrush-node"]
	for field, want := range map[string]string{"readinessProbe": "not declared", "runAsNonRoot: true": "PodSecurity"} {
		broken := node
		broken.text = strings.Replace(node.text, field, strings.NewReplacer("Probe", "", "true", "false").Replace(field), 1)
		if err := server.validate(broken); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with a wrong %s: got %v, want an error with %q", field, err, want)
		}
	}

	// An upgrade fails if it changes an immutable field. Hooks are off, because nothing would run the Job.
	flags := []string{"--kubeconfig", server.kubeconfig, "--no-hooks"}
	release := strings.Repeat("a", 36)
	run(t, "helm", append(helmArgs(t, "install", release, ""), flags...)...)
	run(t, "helm", append(helmArgs(t, "upgrade", release, "{image: {tag: next}, node: {replicas: 5}}"), flags...)...)
	run(t, "helm", append([]string{"rollback", release, "--namespace", namespace}, flags...)...)
}
