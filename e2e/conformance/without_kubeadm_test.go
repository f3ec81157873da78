//go:build e2e

package conformance

import (
	"context"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/cluster-api/test/framework"
	"sigs.k8s.io/cluster-api/test/framework/clusterctl"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// waiters replace those for a KubeadmControlPlane. They read the Cluster, so they also show that Cluster API understands
// the status of our control planes.
var waiters = clusterctl.ControlPlaneWaiters{
	WaitForControlPlaneInitialized: waitForStatus(func(g Gomega, status clusterv1.ClusterStatus) {
		g.Expect(status.Initialization.ControlPlaneInitialized).To(HaveValue(BeTrue()), "the control plane is not initialized")
	}),
	WaitForControlPlaneMachinesReady: waitForStatus(func(g Gomega, status clusterv1.ClusterStatus) {
		g.Expect(status.ControlPlane).NotTo(BeNil())
		g.Expect(status.ControlPlane.DesiredReplicas).To(HaveValue(BeNumerically(">", 0)))
		g.Expect(status.ControlPlane.ReadyReplicas).To(Equal(status.ControlPlane.DesiredReplicas), "not all replicas are ready")
	}),
}

func waitForStatus(check func(Gomega, clusterv1.ClusterStatus)) clusterctl.Waiter {
	return func(ctx context.Context, input clusterctl.ApplyCustomClusterTemplateAndWaitInput, result *clusterctl.ApplyCustomClusterTemplateAndWaitResult) {
		reader := input.ClusterProxy.GetClient()
		Eventually(func(g Gomega) {
			var cluster clusterv1.Cluster
			g.Expect(reader.Get(ctx, client.ObjectKeyFromObject(result.Cluster), &cluster)).To(Succeed())
			check(g, cluster.Status)
		}, input.WaitForControlPlaneIntervals...).Should(Succeed())
	}
}

// publishClusterInfo creates the ConfigMap from which KCPRemediation takes the address of the management cluster. Only
// clusters of kubeadm come with it.
func publishClusterInfo(proxy framework.ClusterProxy, _ string) {
	kubeconfig, err := clientcmd.Write(clientcmdapi.Config{
		Clusters: map[string]*clientcmdapi.Cluster{"": {Server: proxy.GetRESTConfig().Host}},
	})
	Expect(err).NotTo(HaveOccurred())
	Expect(client.IgnoreAlreadyExists(proxy.GetClient().Create(ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespacePublic, Name: "cluster-info"},
		Data:       map[string]string{"kubeconfig": string(kubeconfig)},
	}))).To(Succeed())
}
