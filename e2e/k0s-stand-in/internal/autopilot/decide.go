package autopilot

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// observed is all that the next step of a Plan depends on.
type observed struct {
	plan                 plan
	controllers, workers map[string]host
	now                  time.Time
	seed                 uint16 // selects among the pending targets, so that nobody relies on their order
}

// step is the next status of a Plan, and the signal that must have been sent before that status is written.
type step struct {
	status planStatus
	to     host
	signal *signal
}

// decide returns the next step of a Plan, or nil if it must wait or has ended. It does not change its argument.
func decide(o observed) *step {
	commands, status := o.plan.Spec.Commands, o.plan.Status
	switch {
	case status.final(), slices.ContainsFunc(commands, func(c command) bool { return c.Update == nil }):
		return nil
	case status.State == "":
		return &step{status: takeUp(o)}
	case len(commands) != len(status.Commands):
		return nil // a command was added or removed later, which stops the Plan in k0s too
	}
	i := slices.IndexFunc(status.Commands, func(c commandStatus) bool { return c.State != planCompleted })
	if i < 0 {
		return &step{status: planStatus{State: planCompleted, Commands: status.Commands}}
	}
	next := &step{status: planStatus{State: status.State, Commands: slices.Clone(status.Commands)}}
	c := &next.status.Commands[i]
	c.Targets.Controllers, c.Targets.Workers = slices.Clone(c.Targets.Controllers), slices.Clone(c.Targets.Workers)
	if status.State == schedulableWait {
		c.State = collect(o, commands[i].Update, c)
	} else {
		c.State = schedule(o, commands[i].Update, c, next)
	}
	if c.State == status.State {
		return nil
	}
	if c.State != planCompleted { // further commands may follow
		next.status.State = c.State
	}
	return next
}

// collect records the results of the signals, and returns the next state of a command in SchedulableWait.
func collect(o observed, u *update, c *commandStatus) string {
	controllers, workers := c.Targets.Controllers, c.Targets.Workers
	record(controllers, o.controllers, o.plan.Spec.ID)
	record(workers, o.workers, o.plan.Spec.ID)
	turn, limit := controllers, 1
	if count(controllers, signalCompleted) == len(controllers) {
		turn, limit = workers, u.Targets.Workers.Limits.Concurrent
	}
	switch all := c.all(); {
	case count(all, signalApplyFailed) > 0:
		return applyFailed
	case count(all, signalCompleted) == len(all):
		return planCompleted
	case count(turn, signalPending) > 0 && count(turn, signalSent) < limit:
		return schedulable
	}
	return schedulableWait
}

// record recognizes a signal by the id of the Plan alone, as k0s does. A Plan with the id of an earlier one therefore
// inherits its results, even for targets to which it has sent nothing.
func record(targets []target, hosts map[string]host, planID string) {
	for i, t := range targets {
		s := hosts[t.Name].signal
		if s == nil || s.PlanID != planID || t.State == signalCompleted {
			continue
		}
		switch s.Status.Status {
		case completed:
			targets[i].State = signalCompleted
		case failed, failedDownload:
			targets[i].State = signalApplyFailed
		}
	}
}

// schedule puts the signal for one more target into next, and returns the next state of a command in Schedulable.
func schedule(o observed, u *update, c *commandStatus, next *step) string {
	targets, hosts := c.Targets.Workers, o.workers
	if controllers := c.Targets.Controllers; count(controllers, signalPending) > 0 {
		// No controller restarts while another target is down. Controllers that are not targets do not count.
		if slices.ContainsFunc(controllers, func(t target) bool { _, exists := o.controllers[t.Name]; return !exists }) {
			return incompleteTargets
		}
		if slices.ContainsFunc(controllers, func(t target) bool { return !o.controllers[t.Name].ready }) {
			return schedulable
		}
		targets, hosts = controllers, o.controllers
	}
	for i := range targets {
		t := &targets[(i+int(o.seed))%len(targets)]
		h, exists := hosts[t.Name]
		if t.State != signalPending || exists && !h.ready {
			continue
		}
		if !exists {
			return incompleteTargets
		}
		file, offered := u.Platforms[h.platform()]
		if !offered {
			t.State, t.Updated = signalMissingPlatform, metav1.NewTime(o.now)
			return incompleteTargets
		}
		s := signal{PlanID: o.plan.Spec.ID, Created: o.now.Format(time.RFC3339)}
		s.Command.ID, s.Command.Update = c.ID, release{URL: file.URL, Version: u.Version, Sha256: file.Sha256, Force: u.Force}
		if !s.valid() {
			return incompleteTargets
		}
		t.State, t.Updated = signalSent, metav1.NewTime(o.now)
		next.to, next.signal = h, &s
		return schedulableWait
	}
	return schedulable
}
