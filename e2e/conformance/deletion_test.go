//go:build e2e

package conformance

import (
	"slices"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cluster-api/cmd/clusterctl/client/cluster"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
)

type objectFilter = func(corev1.ObjectReference, []metav1.OwnerReference) bool

// phase is a step of a deletion: while the spec holds the blocking objects, those of the waiting kinds must stay too.
func phase(blocking objectFilter, waitingKinds ...string) e2e.ClusterDeletionPhase {
	return e2e.ClusterDeletionPhase{
		BlockingObjectFilter: blocking,
		ObjectFilter: func(object corev1.ObjectReference, owners []metav1.OwnerReference) bool {
			return blocking(object, owners) || slices.Contains(waitingKinds, object.Kind)
		},
	}
}

func ownedBy(ownerKind, kind string) objectFilter {
	return func(object corev1.ObjectReference, owners []metav1.OwnerReference) bool {
		return object.Kind == kind &&
			slices.ContainsFunc(owners, func(owner metav1.OwnerReference) bool { return owner.Kind == ownerKind })
	}
}

// checkPhasesBlock fails for a phase that selects nothing, which the spec would pass.
func checkPhasesBlock(phases []e2e.ClusterDeletionPhase) func(framework.ClusterProxy, string, string) {
	return func(proxy framework.ClusterProxy, namespace, name string) {
		graph := ownerGraph(proxy, namespace, cluster.FilterClusterObjectsWithNameFilter(name))
		for i, phase := range phases {
			Expect(graph).To(ContainElement(Satisfy(func(node cluster.OwnerGraphNode) bool {
				return phase.BlockingObjectFilter(node.Object, node.Owners)
			})), "no object blocks phase %d", i+1)
		}
	}
}
