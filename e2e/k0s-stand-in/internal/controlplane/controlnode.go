package controlplane

import (
	"context"
	"log/slog"
	"runtime"
	"time"

	"k0smotron.io/e2e/k0s-stand-in/internal/autopilot"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// followSignals runs the agent of autopilot. The ControlNode is written first, so that it reports the new version
// before an update completes.
func (c *Controller) followSignals(ctx context.Context) {
	c.keepControlNode(ctx)
	autopilot.Follow(ctx, c.cluster, autopilot.ControlNodes)
}

func (c *Controller) leadAutopilot(ctx context.Context) {
	autopilot.Lead(ctx, c.cluster, c.Config.Spec.API.Port)
}

// keepControlNode keeps this controller's ControlNode object up to date. The object is never deleted.
func (c *Controller) keepControlNode(ctx context.Context) {
	name := autopilot.Hostname()
	node, mode := name, "controller"
	if c.EnableWorker {
		node, mode = c.NodeName, autopilot.ModeWithWorker
	}
	o := map[string]any{"apiVersion": "autopilot.k0sproject.io/v1beta2", "kind": "ControlNode", "metadata": map[string]any{
		"name":        name,
		"labels":      map[string]any{"kubernetes.io/hostname": node, "kubernetes.io/os": "linux", "kubernetes.io/arch": runtime.GOARCH},
		"annotations": map[string]any{autopilot.ModeAnnotation: mode}}}
	status := map[string]any{"k0sVersion": c.Version.String(), "addresses": []any{
		map[string]any{"type": "InternalIP", "address": c.Config.Spec.API.Address}, map[string]any{"type": "Hostname", "address": node}}}
	for ctx.Err() == nil {
		err := c.cluster.Apply(ctx, &unstructured.Unstructured{Object: o})
		if err == nil {
			withStatus := &unstructured.Unstructured{Object: map[string]any{"apiVersion": o["apiVersion"], "kind": o["kind"], "metadata": map[string]any{"name": name}, "status": status}}
			if _, err = c.cluster.Dynamic.Resource(autopilot.ControlNodes).ApplyStatus(ctx, name, withStatus, metav1.ApplyOptions{FieldManager: "k0s", Force: true}); err == nil {
				return
			}
		}
		slog.Debug("cannot write the ControlNode yet", "err", err)
		wait(ctx, time.Second)
	}
}
