//go:build e2e

// Package conformance runs the e2e specs of Cluster API against k0smotron and the Docker provider. It needs the
// management cluster that `hack/test conformance` starts; see docs/compatibility.md.
package conformance

import (
	"context"
	"os"
	"testing"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/cluster-api/test/framework"
	"sigs.k8s.io/cluster-api/test/framework/clusterctl"
	ctrl "sigs.k8s.io/controller-runtime"
)

var (
	ctx              = context.Background()
	management       framework.ClusterProxy
	config           *clusterctl.E2EConfig
	clusterctlConfig string
	artifacts        string
)

var requiredVariables = map[string]string{
	"KUBECONFIG":          "the kubeconfig of a management cluster whose server containers can reach",
	"DOCKER_HOST":         "the engine that the Docker provider uses",
	"KUBERNETES_VERSION":  "the version of k0s in the node image, such as v1.36.3",
	"NODE_IMAGE":          "a node image that contains k0s",
	"K0S_CONFIG":          "a ClusterConfig of k0s, as one line of JSON",
	"K0S_WORKER_ARGS":     "a JSON list of arguments for hosts with a kubelet, or []",
	"K0S_CONTROLLER_ARGS": "a JSON list of arguments for controllers, or []",
	"ARTIFACTS":           "a folder for logs and dumps",
}

func TestConformance(t *testing.T) {
	for name, meaning := range requiredVariables {
		if os.Getenv(name) == "" {
			t.Errorf("%s is not set; run `hack/test conformance`, or set it to %s", name, meaning)
		}
	}
	if t.Failed() {
		return
	}

	ctrl.SetLogger(GinkgoLogr)
	RegisterFailHandler(Fail)
	// These apply to every wait that has no entry in the intervals below.
	SetDefaultEventuallyTimeout(10 * time.Minute)
	SetDefaultEventuallyPollingInterval(2 * time.Second)

	suite, reporter := GinkgoConfiguration()
	suite.FailOnEmpty = true
	// Each wait has its own limit, and all specs together can exceed Ginkgo's default of one hour.
	suite.Timeout = 4 * time.Hour
	RunSpecs(t, "Cluster API conformance", suite, reporter)
}

var _ = BeforeSuite(func() {
	artifacts = os.Getenv("ARTIFACTS")
	clusterctlConfig = writeRepository(GinkgoT().TempDir())

	// LoadE2EConfig would insist on the kubeadm providers.
	config = &clusterctl.E2EConfig{
		Variables: map[string]string{"KUBERNETES_VERSION": os.Getenv("KUBERNETES_VERSION")},
		Intervals: map[string][]string{"kcp-remediation/check-machines-stable": {"30s", "2s"}},
	}

	scheme := runtime.NewScheme()
	framework.TryAddDefaultSchemes(scheme)
	management = framework.NewClusterProxy("management", os.Getenv("KUBECONFIG"), scheme,
		framework.WithMachineLogCollector(framework.DockerLogCollector{}))
})
