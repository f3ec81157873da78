package autopilot

import (
	"context"
	"errors"
	"hash/crc32"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"time"

	"k0smotron.io/e2e/k0s-stand-in/internal/kube"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
)

// probeTimeout is short because a probe that fails is repeated anyway.
const probeTimeout = 5 * time.Second

type leader struct {
	cluster *kube.Cluster
	apiPort int // k0s assumes that all controllers have the same
}

// Lead does the work of the holder of the autopilot lease until the context ends.
func Lead(ctx context.Context, cluster *kube.Cluster, apiPort int) {
	l := leader{cluster: cluster, apiPort: apiPort}
	planChanged, signalChanged := newTrigger(), newTrigger()
	hostChanged := func(o *unstructured.Unstructured) {
		if hasSignal(o) {
			planChanged.fire()
			signalChanged.fire()
		}
	}
	go watch(ctx, cluster.Dynamic.Resource(ControlNodes), "", hostChanged)
	go watch(ctx, cluster.Dynamic.Resource(Nodes), "", hostChanged)
	go watch(ctx, cluster.Dynamic.Resource(plans), "metadata.name="+planName, func(*unstructured.Unstructured) { planChanged.fire() })
	// A loop of its own, because a host that has a signal finishes its update even if the Plan is deleted.
	go signalChanged.loop(ctx, "cordon or uncordon", l.reconcileCordons)
	planChanged.loop(ctx, "continue the Plan", l.reconcilePlan)
}

// reconcilePlan takes one step. Writing the status triggers the next.
func (l leader) reconcilePlan(ctx context.Context) (again bool, err error) {
	api := l.cluster.Dynamic.Resource(plans)
	object, err := api.Get(ctx, planName, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	// The seed is constant for a Plan: if a signal was sent but the status was not written, the same host is chosen again.
	o := observed{now: time.Now(), seed: uint16(crc32.ChecksumIEEE([]byte(object.GetUID())))}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &o.plan); err != nil || o.plan.Status.final() {
		return false, err
	}
	if err := l.observeHosts(ctx, &o); err != nil {
		return false, err
	}
	next := decide(o)
	if next == nil {
		return true, nil
	}
	if next.signal != nil {
		if err := send(ctx, l.cluster, next.to, *next.signal); err != nil {
			return false, err
		}
	}
	if object.Object["status"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(&next.status); err != nil {
		return false, err
	}
	_, err = api.UpdateStatus(ctx, object, metav1.UpdateOptions{FieldManager: kube.Manager})
	return false, err
}

func (l leader) observeHosts(ctx context.Context, o *observed) (err error) {
	if o.controllers, err = listHosts(ctx, l.cluster, ControlNodes); err != nil {
		return err
	}
	if o.workers, err = listHosts(ctx, l.cluster, Nodes); err != nil {
		return err
	}
	for _, c := range o.plan.Status.Commands {
		if c.State != schedulable || count(c.Targets.Controllers, signalPending) == 0 {
			continue
		}
		for _, t := range c.Targets.Controllers {
			h, exists := o.controllers[t.Name]
			if !exists {
				continue
			}
			if err := l.probe(ctx, h.address); err != nil {
				slog.Warn("autopilot waits for a controller", "host", h.name, "err", err)
				continue
			}
			h.ready = true
			o.controllers[h.name] = h
		}
	}
	return nil
}

// probe asks the API server at this address whether it is ready. It answers only clients that have a certificate.
func (l leader) probe(ctx context.Context, address string) error {
	if address == "" {
		return errors.New("the ControlNode has no InternalIP")
	}
	tls, err := rest.TLSConfigFor(l.cluster.Config)
	if err != nil {
		return err
	}
	client := &http.Client{Timeout: probeTimeout, Transport: &http.Transport{TLSClientConfig: tls, DisableKeepAlives: true}}
	body, err := get(ctx, client, "https://"+net.JoinHostPort(address, strconv.Itoa(l.apiPort))+"/readyz")
	if err != nil {
		return err
	}
	return body.Close()
}
