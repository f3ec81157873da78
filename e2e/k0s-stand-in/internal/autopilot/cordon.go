package autopilot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// drainTimeout limits one attempt. As in k0s, attempts follow each other without end, and the signal stays Cordoning.
const drainTimeout = 2 * time.Minute

// reconcileCordons serves the hosts whose signal waits for the leader. Controllers without a kubelet pass through the
// same statuses.
func (l leader) reconcileCordons(ctx context.Context) (again bool, err error) {
	var failures error
	for _, resource := range []schema.GroupVersionResource{ControlNodes, Nodes} {
		hosts, err := listHosts(ctx, l.cluster, resource)
		failures = errors.Join(failures, err)
		for _, h := range hosts {
			if h.signal != nil {
				failures = errors.Join(failures, l.reconcileCordon(ctx, h))
			}
		}
	}
	return false, failures
}

func (l leader) reconcileCordon(ctx context.Context, h host) error {
	status := h.signal.Status.Status
	if status != cordoning && status != unCordoning {
		return nil
	}
	if h.node != "" {
		// Like k0s, this also uncordons a Node that somebody else had cordoned before the update.
		spec := map[string]any{"spec": map[string]any{"unschedulable": status == cordoning}}
		if err := patch(ctx, l.cluster, host{resource: Nodes, name: h.node}, types.MergePatchType, spec); err != nil {
			return err
		}
	}
	if status == unCordoning {
		return advance(ctx, l.cluster, h, completed)
	}
	if h.node != "" {
		if err := l.drain(ctx, h.node); err != nil {
			return fmt.Errorf("drain of %s: %w", h.node, err)
		}
	}
	return advance(ctx, l.cluster, h, applyingUpdate)
}

// drain evicts the pods of a Node and waits until they are gone. Pods that arrive later tolerate the cordon, and would
// only come back if they were evicted.
func (l leader) drain(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	list, err := l.cluster.Typed.CoreV1().Pods("").List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=" + node})
	if err != nil {
		return err
	}
	left := slices.DeleteFunc(list.Items, staysOnNode)
	for {
		left = slices.DeleteFunc(left, func(p corev1.Pod) bool { return l.evict(ctx, p) })
		if len(left) == 0 {
			return nil
		}
		if pause(ctx, time.Second); ctx.Err() != nil {
			return fmt.Errorf("pod %s/%s is still there: %w", left[0].Namespace, left[0].Name, ctx.Err())
		}
	}
}

// evict asks for the eviction of a pod unless it is ending already, and reports whether it is gone.
func (l leader) evict(ctx context.Context, p corev1.Pod) bool {
	api := l.cluster.Typed.CoreV1().Pods(p.Namespace)
	current, err := api.Get(ctx, p.Name, metav1.GetOptions{})
	if err != nil || current.UID != p.UID {
		return err == nil || apierrors.IsNotFound(err)
	}
	if current.DeletionTimestamp == nil {
		// A PodDisruptionBudget may refuse it now and allow it in the next round.
		_ = api.EvictV1(ctx, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: p.Name}})
	}
	return false
}

// staysOnNode is true for static pods and for those of DaemonSets.
func staysOnNode(p corev1.Pod) bool {
	_, mirror := p.Annotations[corev1.MirrorPodAnnotationKey]
	owner := metav1.GetControllerOf(&p)
	return mirror || owner != nil && owner.Kind == "DaemonSet"
}
