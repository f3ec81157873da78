package autopilot

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"k0smotron.io/e2e/k0s-stand-in/internal/kube"
	"k0smotron.io/e2e/k0s-stand-in/internal/status"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// statusSocket is where the agent learns which k0s runs. As in k0s, it does not follow --status-socket.
const statusSocket = "/run/k0s/status.sock"

type agent struct {
	cluster  *kube.Cluster
	resource schema.GroupVersionResource
	name     string
	// applied is the signal, without its status, for which this process has replaced the binary. It tells the process
	// that must restart from the one that was restarted.
	applied signal
}

// Follow updates this host whenever a signal on its ControlNode or Node asks for it, until the context ends.
func Follow(ctx context.Context, cluster *kube.Cluster, resource schema.GroupVersionResource) {
	a := &agent{cluster: cluster, resource: resource, name: Hostname()}
	changed := newTrigger()
	go watch(ctx, cluster.Dynamic.Resource(resource), "metadata.name="+a.name, func(o *unstructured.Unstructured) {
		if hasSignal(o) {
			changed.fire()
		}
	})
	changed.loop(ctx, "update this host", a.reconcile)
}

func (a *agent) reconcile(ctx context.Context) (again bool, err error) {
	object, err := a.cluster.Dynamic.Resource(a.resource).Get(ctx, a.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	h, err := hostOf(a.resource, object)
	if err != nil || h.signal == nil {
		return false, err
	}
	next, err := a.work(ctx, *h.signal)
	if err != nil || next == h.signal.Status.Status {
		return false, err
	}
	return false, advance(ctx, a.cluster, h, next)
}

// work does what the status of the signal asks of this host, and returns the status that follows.
func (a *agent) work(ctx context.Context, s signal) (string, error) {
	exe, err := os.Executable()
	if err != nil {
		return "", err
	}
	// The names are fixed: a k0s that runs under another name is not replaced, and comes back with its old version.
	downloaded, installed := filepath.Join(filepath.Dir(exe), "k0s.tmp"), filepath.Join(filepath.Dir(exe), "k0s")
	present, want := s.Status.Status, s.Command.Update
	s.Status = signalStatus{}
	switch present {
	case downloading:
		if err := download(ctx, want, downloaded); err != nil {
			slog.Error("autopilot cannot download k0s", "url", want.URL, "err", err)
			return failedDownload, ctx.Err() // a download that our own stop has interrupted is repeated after the start
		}
		return cordoning, nil
	case applyingUpdate:
		if a.applied != s {
			if err := os.Rename(downloaded, installed); err != nil {
				return "", err
			}
			a.applied = s
		}
		return restart, nil
	case unanswered, restart:
		running, err := status.Get(statusSocket)
		if err != nil {
			return "", err
		}
		next, terminate := byVersion(present, want, running.Version, a.applied == s)
		if terminate {
			slog.Info("autopilot ends k0s, so that the service manager starts the new binary")
			err = syscall.Kill(running.Pid, syscall.SIGTERM)
		}
		return next, err
	}
	return present, nil
}

// byVersion decides for the two statuses that depend on the running version. Versions are compared as texts.
func byVersion(present string, want release, running string, mustRestart bool) (next string, terminate bool) {
	same := running == want.Version
	switch {
	case present == unanswered && same && !want.Force:
		return completed, false
	case present == unanswered:
		return downloading, false
	case same, want.Force && !mustRestart:
		return unCordoning, false
	}
	// If the new binary has another version than the Plan announced, the signal stays here and the Plan waits forever.
	return restart, mustRestart
}
