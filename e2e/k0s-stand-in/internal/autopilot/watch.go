package autopilot

import (
	"context"
	"log/slog"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"
)

// retryPeriod is the pause before a failed watch or step is repeated, and before k0s looks at a waiting Plan again.
const retryPeriod = 5 * time.Second

// trigger wakes one loop. Calls that come while the loop works count as one.
type trigger chan struct{}

func newTrigger() trigger { return make(trigger, 1) }

func (t trigger) fire() {
	select {
	case t <- struct{}{}:
	default:
	}
}

// loop calls reconcile whenever the trigger fires, and after a pause if it fails or asks for that. Otherwise it makes
// no request, so that autopilot costs only its watches while nothing is updated.
func (t trigger) loop(ctx context.Context, what string, reconcile func(context.Context) (again bool, err error)) {
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-t:
		case <-retry:
		}
		again, err := reconcile(ctx)
		if err != nil && ctx.Err() == nil {
			slog.Warn("autopilot cannot "+what+" yet", "err", err)
		}
		retry = nil
		if again || err != nil {
			retry = time.After(retryPeriod)
		}
	}
}

// watch calls changed for each object that exists and for each change, until the context ends.
func watch(ctx context.Context, api dynamic.ResourceInterface, fieldSelector string, changed func(*unstructured.Unstructured)) {
	for ctx.Err() == nil {
		// An outdated first event does no harm, because the loops read the objects themselves.
		w, err := api.Watch(ctx, metav1.ListOptions{FieldSelector: fieldSelector, ResourceVersion: "0"})
		if err == nil {
			for e := range w.ResultChan() {
				if o, ok := e.Object.(*unstructured.Unstructured); ok {
					changed(o)
				}
			}
			w.Stop()
		}
		pause(ctx, retryPeriod)
	}
}

func hasSignal(o *unstructured.Unstructured) bool { return o.GetAnnotations()[dataAnnotation] != "" }

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
