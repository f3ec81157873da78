//go:build e2e

package conformance

import (
	"maps"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/cluster-api/cmd/clusterctl/client/cluster"
	"sigs.k8s.io/cluster-api/test/framework"
)

type ownerCheck = func(types.NamespacedName, []metav1.OwnerReference) error

// checkOwners runs Cluster API's checks that owner references come back, and follow the current API version.
func (plane controlPlane) checkOwners(proxy framework.ClusterProxy, namespace, name string, topology bool) {
	expected := plane.owners(topology)
	// The flavors bring two objects that belong to no cluster.
	filter := func(object unstructured.Unstructured) bool {
		return object.GetNamespace() == namespace && object.GetName() != "load-balancer" && object.GetName() != "placeholder"
	}
	framework.AssertOwnerReferences(namespace, proxy.GetKubeconfigPath(), filter, expected)

	// The checks accept any owner that the kind allows, and cannot tell the two kinds named Cluster apart.
	snapshot := func() (map[string]bool, error) {
		graph, err := cluster.GetOwnerGraph(ctx, namespace, proxy.GetKubeconfigPath(), filter)
		ties := map[string]bool{}
		for _, node := range graph {
			for _, owner := range node.Owners {
				ties[node.Object.Kind+" "+node.Object.Name+" of "+owner.APIVersion+" "+owner.Kind+" "+owner.Name] = true
			}
		}
		return ties, err
	}
	before, err := snapshot()
	Expect(err).NotTo(HaveOccurred())
	Expect(before).To(HaveKey(HavePrefix("Secret " + name + "-kubeconfig of ")))

	framework.ValidateOwnerReferencesResilience(ctx, proxy, namespace, name, filter, expected)
	Eventually(snapshot).Should(Equal(before))
	framework.ValidateOwnerReferencesOnUpdate(ctx, proxy, namespace, name, filter, expected)
	Eventually(snapshot).Should(Equal(before))
}

// owners lists the owners of each kind. Cluster API's own lists are used where kubeadm has a counterpart.
func (plane controlPlane) owners(topology bool) map[string]ownerCheck {
	kind := "K0sControlPlane"
	if plane.hosted {
		kind = "K0smotronControlPlane"
	}
	ofPlane := controlledBy("controlplane.cluster.x-k8s.io", kind)
	ofWorker := controlledBy("bootstrap.cluster.x-k8s.io", "K0sWorkerConfig")
	kubeadm := framework.KubeadmControlPlaneOwnerReferenceAssertions(topology)
	bootstrap := framework.KubeadmBootstrapOwnerReferenceAssertions

	expected := maps.Clone(framework.CoreOwnerReferenceAssertion)
	maps.Copy(expected, framework.DevInfraOwnerReferenceAssertions(topology))
	expected[kind] = kubeadm["KubeadmControlPlane"]
	expected[kind+"Template"] = kubeadm["KubeadmControlPlaneTemplate"]
	expected["K0sWorkerConfig"] = bootstrap["KubeadmConfig"]
	expected["K0sWorkerConfigTemplate"] = bootstrap["KubeadmConfigTemplate"]
	if plane.hosted {
		ofHosted := controlledBy("k0smotron.io", "Cluster")
		expected["Cluster"] = oneOf(nil, heldBy("controlplane.cluster.x-k8s.io", kind))
		expected["Secret"] = oneOf(ofHosted, ofWorker)
		expected["ConfigMap"] = oneOf(ofHosted)
		return expected
	}
	ofCluster := heldBy("cluster.x-k8s.io", "Cluster")
	expected["Machine"] = oneOf(ofPlane, controlledBy("cluster.x-k8s.io", "MachineSet"))
	expected["K0sControllerConfig"] = bootstrap["KubeadmConfig"]
	expected["Secret"] = oneOf(ofPlane, ofCluster, ofWorker, controlledBy("bootstrap.cluster.x-k8s.io", "K0sControllerConfig"))
	expected["ConfigMap"] = oneOf(ofCluster)
	return expected
}

func heldBy(group, kind string) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: group + "/v1beta2", Kind: kind}}
}

func controlledBy(group, kind string) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: group + "/v1beta2", Kind: kind, Controller: new(true)}}
}

func oneOf(allowed ...[]metav1.OwnerReference) ownerCheck {
	return func(_ types.NamespacedName, owners []metav1.OwnerReference) error {
		return framework.HasOneOfExactOwners(owners, allowed...)
	}
}
