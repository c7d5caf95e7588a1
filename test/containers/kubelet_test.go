//go:build deploy

package containers

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

const namespace = "tickets"

// object holds the fields of the rendered Kubernetes objects that the tests interpret.
type object struct {
	text     string
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Replicas int
		Template struct {
			Metadata struct{ Labels map[string]string }
			Spec     podSpec
		}
		Claims       []struct{ Metadata struct{ Name string } } `yaml:"volumeClaimTemplates"`
		Selector     map[string]any
		ClusterIP    string `yaml:"clusterIP"`
		WithNotReady bool   `yaml:"publishNotReadyAddresses"`
		Ports        []struct {
			Port       int
			TargetPort string `yaml:"targetPort"`
		}
	}
}

type podSpec struct {
	GraceSeconds int `yaml:"terminationGracePeriodSeconds"`
	Security     struct {
		User    int `yaml:"runAsUser"`
		Group   int `yaml:"runAsGroup"`
		FSGroup int `yaml:"fsGroup"`
	} `yaml:"securityContext"`
	Containers []podContainer
	Volumes    []struct {
		Name      string
		ConfigMap struct{ Name string } `yaml:"configMap"`
		Secret    struct {
			Name string      `yaml:"secretName"`
			Mode os.FileMode `yaml:"defaultMode"`
		}
	}
}

type podContainer struct {
	Image string
	Args  []string
	Env   []struct {
		Name, Value string
		From        struct {
			Field struct {
				Path string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
		} `yaml:"valueFrom"`
	}
	Ports []struct {
		Name string
		Port int `yaml:"containerPort"`
	}
	Mounts []struct {
		Name     string
		Path     string `yaml:"mountPath"`
		ReadOnly bool   `yaml:"readOnly"`
	} `yaml:"volumeMounts"`
	Security struct {
		ReadOnlyRoot bool `yaml:"readOnlyRootFilesystem"`
	} `yaml:"securityContext"`
	Startup   *probe `yaml:"startupProbe"`
	Readiness *probe `yaml:"readinessProbe"`
	Liveness  *probe `yaml:"livenessProbe"`
	Lifecycle struct {
		PreStop struct{ Sleep struct{ Seconds int } } `yaml:"preStop"`
	}
}

type probe struct {
	HTTP struct{ Path, Port string } `yaml:"httpGet"`
	TCP  struct{ Port string }       `yaml:"tcpSocket"`
}

// parseObjects parses the output of `helm template`. The keys are "Kind/name".
func parseObjects(t *testing.T, manifest string) map[string]object {
	t.Helper()
	objects := map[string]object{}
	for decoder := yaml.NewDecoder(strings.NewReader(manifest)); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return objects
		} else {
			check(t, err)
		}
		text, err := yaml.Marshal(&document)
		check(t, err)
		if o := decode[object](t, string(text)); o.Kind != "" {
			o.text = string(text)
			objects[o.Kind+"/"+o.Metadata.Name] = o
		}
	}
}

// kubelet runs the pods of rendered objects.
type kubelet struct {
	t       *testing.T
	network *network
	objects map[string]object
	secrets map[string]string // name → the directory with its files
	claims  string            // has a directory for each persistent volume
}

type pod struct {
	*container
	podContainer
	labels map[string]string
}

// serviceVariables are what Kubernetes sets for Services named stockd and stockd-api. The chart turns them off, but the
// nodes must also start if a policy turns them on.
var serviceVariables = []string{
	"KUBERNETES_SERVICE_HOST=10.96.0.1", "KUBERNETES_SERVICE_PORT=443", "KUBERNETES_PORT=tcp://10.96.0.1:443",
	"STOCKD_SERVICE_HOST=10.96.0.7", "STOCKD_SERVICE_PORT=7101", "STOCKD_SERVICE_PORT_API=7101",
	"STOCKD_PORT=tcp://10.96.0.7:7101", "STOCKD_PORT_7101_TCP=tcp://10.96.0.7:7101", "STOCKD_PORT_7101_TCP_PROTO=tcp",
	"STOCKD_PORT_7101_TCP_PORT=7101", "STOCKD_PORT_7101_TCP_ADDR=10.96.0.7",
	"STOCKD_API_SERVICE_HOST=10.96.0.8", "STOCKD_API_SERVICE_PORT=7101", "STOCKD_API_PORT=tcp://10.96.0.8:7101",
}

// start starts a pod of a workload at a new address.
func (k *kubelet) start(workload string, ordinal int) *pod {
	t, o := k.t, k.objects[workload]
	t.Helper()
	template := o.Spec.Template.Spec
	if len(template.Containers) != 1 || !template.Containers[0].Security.ReadOnlyRoot {
		t.Fatalf("%s: want one container, with a read-only root", workload)
	}
	p := &pod{podContainer: template.Containers[0], labels: o.Spec.Template.Metadata.Labels}
	spec := containerSpec{name: fmt.Sprint(o.Metadata.Name, "-", ordinal), image: loadImage(t, p.Image), args: p.Args,
		addr: k.network.allocate(), user: fmt.Sprint(template.Security.User, ":", template.Security.Group),
		grace: time.Duration(template.GraceSeconds-p.Lifecycle.PreStop.Sleep.Seconds) * time.Second}
	fields := map[string]string{"metadata.name": spec.name, "status.podIP": spec.addr.String()}
	spec.env = append(spec.env, serviceVariables...)
	for _, variable := range p.Env {
		value := strings.ReplaceAll(variable.Value, "$$", "$") + fields[variable.From.Field.Path]
		spec.env = append(spec.env, variable.Name+"="+value)
	}
	volumes := k.prepareVolumes(o, spec.name)
	for _, m := range p.Mounts {
		spec.mounts = append(spec.mounts, mount{volumes[m.Name], m.Path, m.ReadOnly})
	}
	k.network.register(spec.addr, k.serviceNames(p, false)...)
	p.container = k.network.start(t, spec)
	return p
}

// prepareVolumes returns a directory for each volume. Its files belong to root and to the pod's fsGroup.
func (k *kubelet) prepareVolumes(o object, podName string) map[string]string {
	t, group := k.t, o.Spec.Template.Spec.Security.FSGroup
	volumes := map[string]string{}
	for _, claim := range o.Spec.Claims {
		volumes[claim.Metadata.Name] = filepath.Join(k.claims, claim.Metadata.Name+"-"+podName)
	}
	for _, volume := range o.Spec.Template.Spec.Volumes {
		dir := t.TempDir()
		volumes[volume.Name] = dir
		for name, text := range k.objects["ConfigMap/"+volume.ConfigMap.Name].Data {
			writeFile(t, dir, name, text)
		}
		if source := volume.Secret.Name; source != "" {
			entries, err := os.ReadDir(k.secrets[source])
			check(t, err)
			for _, entry := range entries {
				file := writeFile(t, dir, entry.Name(), readFile(t, filepath.Join(k.secrets[source], entry.Name())))
				check(t, errors.Join(os.Chown(file, 0, group), os.Chmod(file, volume.Secret.Mode)))
			}
		}
	}
	for _, dir := range volumes {
		check(t, errors.Join(os.MkdirAll(dir, 0o770), os.Chown(dir, 0, group), os.Chmod(dir, 0o770)))
	}
	return volumes
}

// serviceNames returns the DNS names of the Services that select a pod. In place of a virtual address, a Service with
// a cluster IP resolves to its ready pods.
func (k *kubelet) serviceNames(p *pod, ready bool) (names []string) {
	for _, o := range k.objects {
		selected := o.Kind == "Service" && (ready || o.Spec.WithNotReady)
		for label, value := range o.Spec.Selector {
			selected = selected && p.labels[label] == value
		}
		if selected {
			names = append(names, o.Metadata.Name+"."+namespace+".svc.cluster.local")
		}
	}
	return names
}

// awaitReady waits for the pods' probes, and adds the pods to their Services.
func (k *kubelet) awaitReady(pods ...*pod) {
	for _, p := range pods {
		p.await("the probes pass", func() bool { return p.passes(p.Startup) && p.passes(p.Readiness) })
		if !p.passes(p.Liveness) {
			k.t.Errorf("%s is ready, but fails its liveness probe", p.name)
		}
		k.network.register(p.addr, k.serviceNames(p, true)...)
	}
}

// serviceAddr returns the pod's address to which a port of a Service leads.
func (k *kubelet) serviceAddr(service string, port int, p *pod) string {
	for _, candidate := range k.objects["Service/"+service].Spec.Ports {
		if candidate.Port == port {
			return p.portAddr(candidate.TargetPort)
		}
	}
	k.t.Fatalf("the Service %s has no port %d", service, port)
	return ""
}

func (p *pod) portAddr(name string) string {
	for _, port := range p.Ports {
		if port.Name == name {
			return net.JoinHostPort(p.addr.String(), strconv.Itoa(port.Port))
		}
	}
	p.t.Fatalf("%s has no port named %q", p.name, name)
	return ""
}

// passes runs a probe once. An absent probe passes.
func (p *pod) passes(probe *probe) bool {
	if probe == nil {
		return true
	}
	if probe.TCP.Port != "" {
		conn, err := new(net.Dialer).DialContext(p.t.Context(), "tcp", p.portAddr(probe.TCP.Port))
		return err == nil && conn.Close() == nil
	}
	status, _ := get(p.t, http.DefaultTransport, "http://"+p.portAddr(probe.HTTP.Port)+probe.HTTP.Path)
	return status >= http.StatusOK && status < http.StatusBadRequest
}
