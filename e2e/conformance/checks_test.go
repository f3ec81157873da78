//go:build e2e

package conformance

import (
	"maps"
	"sync"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cluster-api/cmd/clusterctl/client/cluster"
	"sigs.k8s.io/cluster-api/test/framework"
)

// scope is a set of objects, with the finalizers of each kind. Kinds that are not listed must have none.
type scope struct {
	filter     cluster.GetOwnerGraphFilterFunction
	finalizers map[string]finalizers
}

type finalizers = func(types.NamespacedName) []string

// checkSettledCluster runs Cluster API's checks that removed owner references and finalizers return, and that nothing is
// written afterwards.
func (plane controlPlane) checkSettledCluster(proxy framework.ClusterProxy, namespace, name string) {
	getter := proxy.GetClient()
	framework.VerifyClusterAvailable(ctx, framework.VerifyClusterAvailableInput{Getter: getter, Namespace: namespace, Name: name})
	object := framework.GetClusterByName(ctx, framework.GetClusterByNameInput{Getter: getter, Namespace: namespace, Name: name})
	plane.checkOwners(proxy, namespace, name, object.Spec.Topology.IsDefined())
	scopes := plane.scopes(name, object.Spec.Topology.IsDefined())

	for _, scope := range scopes {
		// Both checks pass for objects that they do not find.
		graph := ownerGraph(proxy, namespace, scope.filter)
		for kind := range scope.finalizers {
			Expect(graph).To(ContainElement(HaveField("Object.Kind", kind)),
				"clusterctl finds no %s; its CRD needs the label clusterctl.cluster.x-k8s.io", kind)
		}
		framework.ValidateFinalizersResilience(ctx, proxy, namespace, name, scope.filter, scope.finalizers)
	}

	// Each of these watches for three minutes.
	var watches sync.WaitGroup
	for _, scope := range scopes {
		watches.Go(func() {
			defer GinkgoRecover()
			framework.ValidateResourceVersionStable(ctx, framework.ValidateResourceVersionStableInput{
				ClusterProxy:             proxy,
				Namespace:                namespace,
				OwnerGraphFilterFunction: scope.filter,
				WaitToRemainStable:       []any{"2m", "15s"},
			})
		})
	}
	watches.Wait()
}

// scopes keeps the group k0smotron.io apart. The checks know objects by kind and name alone, so they would confuse its
// Cluster with that of Cluster API.
func (plane controlPlane) scopes(name string, topology bool) []scope {
	ofCluster := cluster.FilterClusterObjectsWithNameFilter(name)
	isHosted := func(object unstructured.Unstructured) bool { return object.GroupVersionKind().Group == "k0smotron.io" }

	expected := maps.Clone(framework.CoreFinalizersAssertionWithLegacyClusters)
	if topology {
		maps.Copy(expected, framework.CoreFinalizersAssertionWithClassyClusters)
	}
	expected["DevMachine"] = framework.DevInfraFinalizersAssertion["DevMachine"]
	expected["K0sWorkerConfig"] = exactly()

	if !plane.hosted {
		expected["DevCluster"] = framework.DevInfraFinalizersAssertion["DevCluster"]
		expected["K0sControlPlane"] = exactly("k0s.controlplane.cluster.x-k8s.io")
		expected["K0sControllerConfig"] = exactly()
		return []scope{{ofCluster, expected}}
	}
	// The Docker provider ignores a DevCluster that is managed by k0smotron.
	expected["DevCluster"] = exactly()
	expected["K0smotronControlPlane"] = exactly("k0smotron.controlplane.cluster.x-k8s.io")
	return []scope{
		{func(object unstructured.Unstructured) bool { return ofCluster(object) && !isHosted(object) }, expected},
		{isHosted, map[string]finalizers{"Cluster": exactly("k0smotron.io/finalizer")}},
	}
}

func exactly(names ...string) finalizers {
	return func(types.NamespacedName) []string { return names }
}

func ownerGraph(proxy framework.ClusterProxy, namespace string, filter cluster.GetOwnerGraphFilterFunction) cluster.OwnerGraph {
	graph, err := cluster.GetOwnerGraph(ctx, namespace, proxy.GetKubeconfigPath(), filter)
	Expect(err).NotTo(HaveOccurred())
	return graph
}
