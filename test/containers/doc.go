// Package containers tests the Compose file and the Helm chart in deploy/ without a container engine. Compose, Helm and
// a Kubernetes API server validate the files. The containers that they describe then run as processes, each with its
// own network namespace, its image's user and a read-only root. Run the tests as root, with `make test-containers`.
package containers
