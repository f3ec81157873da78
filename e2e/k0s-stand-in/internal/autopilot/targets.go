package autopilot

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
)

// takeUp returns the first status of a Plan. From then on only the targets in it count, not those in the spec.
func takeUp(o observed) planStatus {
	status := planStatus{State: schedulableWait, Commands: []commandStatus{}}
	for id, c := range o.plan.Spec.Commands {
		u := c.Update
		cs := commandStatus{ID: id, State: schedulableWait}
		for _, name := range u.Targets.Controllers.names(o.controllers) {
			cs.Targets.Controllers = append(cs.Targets.Controllers, target{name, u.firstState(o.controllers, name), metav1.NewTime(o.now)})
		}
		for _, name := range u.Targets.Workers.names(o.workers) {
			state := u.firstState(o.workers, name)
			// A controller with a kubelet is updated as a controller or not at all.
			if state != signalPending || u.firstState(o.controllers, name) != signalPending {
				cs.Targets.Workers = append(cs.Targets.Workers, target{name, state, metav1.NewTime(o.now)})
			}
		}
		status.Commands = append(status.Commands, cs)
		if all := cs.all(); count(all, signalPending) < len(all) {
			// As in k0s, the state of the command does not show it.
			status.State = incompleteTargets
			break
		}
	}
	return status
}

func (u *update) firstState(hosts map[string]host, name string) string {
	h, exists := hosts[name]
	if !exists {
		return signalMissingNode
	}
	if _, offered := u.Platforms[h.platform()]; !offered {
		return signalMissingPlatform
	}
	return signalPending
}

func (g group) names(hosts map[string]host) []string {
	switch d := g.Discovery; {
	case d.Static != nil:
		return d.Static.Nodes
	case d.Selector != nil:
		return slices.DeleteFunc(slices.Sorted(maps.Keys(hosts)), func(name string) bool { return !d.Selector.matches(hosts[name]) })
	}
	return nil
}

// matches has the pitfalls of k0s, which reports no error in a selector: one that cannot be parsed selects all hosts,
// and any field selector other than `metadata.name=...` selects none.
func (s selector) matches(h host) bool {
	if l, err := labels.Parse(s.Labels); err == nil && !l.Matches(labels.Set(h.labels)) {
		return false
	}
	f, err := fields.ParseSelector(s.Fields)
	return err != nil || !slices.ContainsFunc(f.Requirements(), func(r fields.Requirement) bool {
		return r.Field != "metadata.name" || r.Operator == selection.NotEquals || r.Value != h.name
	})
}

func (c commandStatus) all() []target { return slices.Concat(c.Targets.Controllers, c.Targets.Workers) }

func count(targets []target, state string) int {
	n := 0
	for _, t := range targets {
		if t.State == state {
			n++
		}
	}
	return n
}
