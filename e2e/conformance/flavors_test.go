//go:build e2e

package conformance

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	. "github.com/onsi/gomega"
)

// The version is that of the local repository below, so clusterctl does not look for an installed one.
const (
	providerVersion = "v1.0.0"
	provider        = "docker:" + providerVersion
)

// flavors lists the files in flavors/ that make up each cluster template.
var flavors = map[string][]string{
	"hosted":                {"hosted", "workers"},
	"hosted-topology":       {"hosted-topology"},
	"hosted-md-remediation": {"hosted", "workers", "worker-health-check"},
	// The spec empties the pool and then requires a Ready Machine, which a hosted control plane does not have.
	"hosted-machine-pool": {"hosted", "pool", "workers"},

	"machines":                 {"load-balancer", "machines", "controllers", "workers"},
	"machines-topology":        {"load-balancer", "machines-topology"},
	"machines-md-remediation":  {"load-balancer", "machines", "controllers", "workers", "worker-health-check"},
	"machines-machine-pool":    {"load-balancer", "machines", "controllers", "pool"},
	"machines-kcp-remediation": {"load-balancer", "machines", "held-controllers"},
}

var classes = []string{"../../templates/clusterclass-k0smotron-docker.yaml", "flavors/clusterclass-k0s-docker.yaml"}

// writeRepository makes root a clusterctl repository of the flavors, and returns the path of its configuration file.
func writeRepository(root string) string {
	release := filepath.Join(root, "infrastructure-docker", providerVersion)
	Expect(os.MkdirAll(release, 0o700)).To(Succeed())
	for flavor, parts := range flavors {
		var documents [][]byte
		for _, part := range parts {
			documents = append(documents, read(filepath.Join("flavors", part+".yaml")))
		}
		write(filepath.Join(release, "cluster-template-"+flavor+".yaml"), bytes.Join(documents, []byte("---\n")))
	}
	for _, class := range classes {
		write(filepath.Join(release, filepath.Base(class)), read(class))
	}

	// The specs require every Machine to be Ready, which takes a Node.
	args := slices.Concat([]string{"--enable-worker", "--no-taints"}, list("K0S_CONTROLLER_ARGS"), list("K0S_WORKER_ARGS"))
	path := filepath.Join(root, "clusterctl.yaml")
	write(path, toJSON(map[string]any{
		"providers": []map[string]string{
			{"name": "docker", "type": "InfrastructureProvider", "url": filepath.Join(release, "components.yaml")},
		},
		"overridesFolder":              filepath.Join(root, "overrides"),
		"CONTROLLER_WITH_KUBELET_ARGS": string(toJSON(args)),
	}))
	return path
}

func list(variable string) []string {
	var items []string
	Expect(json.Unmarshal([]byte(os.Getenv(variable)), &items)).
		To(Succeed(), "set %s to %s", variable, requiredVariables[variable])
	return items
}

func toJSON(value any) []byte {
	text, err := json.Marshal(value)
	Expect(err).NotTo(HaveOccurred())
	return text
}

func read(path string) []byte {
	content, err := os.ReadFile(path)
	Expect(err).NotTo(HaveOccurred())
	return content
}

func write(path string, content []byte) {
	Expect(os.WriteFile(path, content, 0o600)).To(Succeed())
}
