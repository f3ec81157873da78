package autopilot

import (
	"context"
	"os"
	"slices"
	"strings"

	"k0smotron.io/e2e/k0s-stand-in/internal/config"
	"k0smotron.io/e2e/k0s-stand-in/internal/kube"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// The objects that stand for controllers and for workers.
var (
	ControlNodes = plans.GroupVersion().WithResource("controlnodes")
	Nodes        = corev1.SchemeGroupVersion.WithResource("nodes")
)

// The annotation of a ControlNode that says whether the controller has a kubelet, and its value if so.
const (
	ModeAnnotation = "autopilot.k0sproject.io/mode"
	ModeWithWorker = "controller+worker"
)

// Hostname is the name of the object on which this host expects signals. As in k0s, the kubelet's
// --hostname-override has no effect on it.
func Hostname() string {
	if name := os.Getenv("AUTOPILOT_HOSTNAME"); name != "" {
		return strings.ToLower(name)
	}
	return config.Hostname()
}

// host is what autopilot reads from a ControlNode or a Node.
type host struct {
	resource   schema.GroupVersionResource
	name       string
	labels     map[string]string
	address    string
	node       string // the Node to drain; empty for a controller without a kubelet
	ready      bool   // a worker by its condition, a controller once it has been probed
	signal     *signal
	signalText string
}

func (h host) platform() string {
	return h.labels[corev1.LabelOSStable] + "-" + h.labels[corev1.LabelArchStable]
}

func hostOf(resource schema.GroupVersionResource, o *unstructured.Unstructured) (host, error) {
	// A ControlNode has its addresses where a Node has them.
	var n corev1.Node
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &n); err != nil {
		return host{}, err
	}
	addresses := map[corev1.NodeAddressType]string{}
	for _, a := range n.Status.Addresses {
		addresses[a.Type] = a.Address
	}
	h := host{resource: resource, name: n.Name, labels: n.Labels, address: addresses[corev1.NodeInternalIP],
		signal: signalOf(n.Annotations), signalText: n.Annotations[dataAnnotation]}
	h.ready = slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
	if resource == Nodes {
		h.node = n.Name
	} else if n.Annotations[ModeAnnotation] == ModeWithWorker {
		h.node = addresses[corev1.NodeHostName]
	}
	return h, nil
}

// listHosts returns the hosts by their names.
func listHosts(ctx context.Context, cluster *kube.Cluster, resource schema.GroupVersionResource) (map[string]host, error) {
	l, err := cluster.Dynamic.Resource(resource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	hosts := map[string]host{}
	for i := range l.Items {
		h, err := hostOf(resource, &l.Items[i])
		if err != nil {
			return nil, err
		}
		hosts[h.name] = h
	}
	return hosts, nil
}
