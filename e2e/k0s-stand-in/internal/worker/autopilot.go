package worker

import (
	"context"
	"log/slog"
	"time"

	"k0smotron.io/e2e/k0s-stand-in/internal/autopilot"
	"k0smotron.io/e2e/k0s-stand-in/internal/kube"
)

// followSignals runs the agent of autopilot with the credentials of the kubelet, as soon as it has them.
func (w *worker) followSignals(ctx context.Context) {
	if name := autopilot.Hostname(); name != w.NodeName {
		slog.Warn("autopilot cannot update this worker: set AUTOPILOT_HOSTNAME to the name of its Node", "host", name, "node", w.NodeName)
		return
	}
	for {
		if exists(w.kubeconfig()) {
			if cluster, err := kube.FromFile(w.kubeconfig()); err == nil {
				autopilot.Follow(ctx, cluster, autopilot.Nodes)
				return
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
	}
}
