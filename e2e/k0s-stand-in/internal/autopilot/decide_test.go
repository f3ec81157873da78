package autopilot

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

// cluster has the controllers a and b, the workers x and y, and a new Plan for all of them. All hosts are ready.
func cluster() observed {
	hosts := func(names ...string) map[string]host {
		out := map[string]host{}
		for _, n := range names {
			out[n] = host{name: n, ready: true, labels: map[string]string{"kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64", "name": n}}
		}
		return out
	}
	u := &update{Version: "v2", Platforms: map[string]binary{"linux-amd64": {URL: "http://files/k0s", Sha256: "ab"}}}
	u.Targets.Controllers.Discovery.Static = &static{Nodes: []string{"a", "b"}}
	u.Targets.Workers.Discovery.Selector = &selector{}
	u.Targets.Workers.Limits.Concurrent = 1
	o := observed{controllers: hosts("a", "b"), workers: hosts("x", "y"), now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	o.plan.Spec.ID, o.plan.Spec.Commands = "this", []command{{u}}
	return o
}

// parse reads `<Plan>/<command> a:Sent x:Pending`.
func parse(text string) planStatus {
	if text == "" {
		return planStatus{}
	}
	words := strings.Fields(text)
	state, ofCommand, _ := strings.Cut(words[0], "/")
	c := commandStatus{State: ofCommand}
	for _, w := range words[1:] {
		name, state, _ := strings.Cut(w, ":")
		if t := (target{Name: name, State: "Signal" + state}); name < "x" {
			c.Targets.Controllers = append(c.Targets.Controllers, t)
		} else {
			c.Targets.Workers = append(c.Targets.Workers, t)
		}
	}
	return planStatus{State: state, Commands: []commandStatus{c}}
}

// show is the reverse of parse, followed by `>a` if a gets a signal. It is empty if nothing happens.
func show(s *step) string {
	if s == nil {
		return ""
	}
	text := s.status.State
	for _, c := range s.status.Commands {
		text += "/" + c.State
		for _, t := range c.all() {
			text += fmt.Sprintf(" %s:%s", t.Name, strings.TrimPrefix(t.State, "Signal"))
		}
	}
	if s.signal != nil {
		text += " >" + s.to.name
	}
	return text
}

type change func(*observed)

func ofHost(name string, edit func(*host)) change {
	return func(o *observed) {
		for _, hosts := range []map[string]host{o.controllers, o.workers} {
			if h, exists := hosts[name]; exists {
				edit(&h)
				hosts[name] = h
			}
		}
	}
}

func ofUpdate(edit func(*update)) change {
	return func(o *observed) { edit(o.plan.Spec.Commands[0].Update) }
}

func answers(name, planID, status string) change {
	return ofHost(name, func(h *host) { h.signal = &signal{PlanID: planID, Status: signalStatus{Status: status}} })
}

func down(name string) change { return ofHost(name, func(h *host) { h.ready = false }) }

func onArm(name string) change {
	return ofHost(name, func(h *host) { h.labels["kubernetes.io/arch"] = "arm64" })
}

func gone(name string) change {
	return func(o *observed) { delete(o.controllers, name); delete(o.workers, name) }
}

func selects(s selector) change {
	return ofUpdate(func(u *update) { u.Targets.Workers.Discovery.Selector = &s })
}

func TestTheNextStepOfAPlan(t *testing.T) {
	const (
		waits      = "SchedulableWait/SchedulableWait "
		schedules  = "Schedulable/Schedulable "
		fails      = "ApplyFailed/ApplyFailed "
		refused    = "IncompleteTargets/SchedulableWait "
		incomplete = "IncompleteTargets/IncompleteTargets "
		both       = "a:Pending b:Pending"
	)
	for _, c := range []struct {
		name, before string
		change       change
		want         string
	}{
		{"a new Plan lists its targets", "", nil, waits + both + " x:Pending y:Pending"},
		{"a missing ControlNode", "", gone("b"), refused + "a:Pending b:MissingNode x:Pending y:Pending"},
		{"a missing platform", "", onArm("y"), refused + both + " x:Pending y:MissingPlatform"},
		{"a controller is no worker", "", func(o *observed) { o.workers["a"] = o.controllers["a"] }, waits + both + " x:Pending y:Pending"},
		{"no discovery", "", ofUpdate(func(u *update) { u.Targets.Workers = group{} }), waits + both},
		{"by label", "", selects(selector{Labels: "name=y"}), waits + both + " y:Pending"},
		{"by name", "", selects(selector{Fields: "metadata.name=x"}), waits + both + " x:Pending"},
		{"another field selects none", "", selects(selector{Fields: "metadata.name!=x"}), waits + both},
		{"a broken selector selects all", "", selects(selector{Labels: "=="}), waits + both + " x:Pending y:Pending"},
		{"another kind of command", "", func(o *observed) { o.plan.Spec.Commands[0].Update = nil }, ""},

		{"the first controller is due", waits + both, nil, schedules + both},
		{"one controller at a time", waits + "a:Sent b:Pending x:Pending", answers("a", "this", restart), ""},
		{"the next controller is due", waits + "a:Sent b:Pending", answers("a", "this", completed), schedules + "a:Completed b:Pending"},
		{"workers wait for the last controller", waits + "a:Completed b:Sent x:Pending", nil, ""},
		{"one worker at a time", waits + "a:Completed x:Sent y:Pending", nil, ""},
		{"or as many as allowed", waits + "x:Sent y:Pending", ofUpdate(func(u *update) { u.Targets.Workers.Limits.Concurrent = 2 }), schedules + "x:Sent y:Pending"},
		{"a failed download", waits + "a:Sent b:Pending", answers("a", "this", failedDownload), fails + "a:ApplyFailed b:Pending"},
		{"a result of another Plan", waits + "a:Sent", answers("a", "other", failedDownload), ""},
		{"a result of a Plan with the same id", waits + both, answers("b", "this", failedDownload), fails + "a:Pending b:ApplyFailed"},
		{"a host that vanishes with its signal", waits + "a:Sent b:Pending", gone("a"), ""},
		{"the command completes first", waits + "a:Completed x:Sent", answers("x", "this", completed), "SchedulableWait/Completed a:Completed x:Completed"},
		{"and then the Plan", "SchedulableWait/Completed a:Completed", nil, "Completed/Completed a:Completed"},
		{"a command that was added later", waits + both, func(o *observed) { o.plan.Spec.Commands = append(o.plan.Spec.Commands, o.plan.Spec.Commands[0]) }, ""},

		{"a controller before the workers", schedules + both + " x:Pending", nil, waits + "a:Sent b:Pending x:Pending >a"},
		{"in any order", schedules + both, func(o *observed) { o.seed = 3 }, waits + "a:Pending b:Sent >b"},
		{"a departed controller among the targets", schedules + "a:Pending b:Completed", down("b"), ""},
		{"a departed controller that is no target", schedules + "a:Pending", down("b"), waits + "a:Sent >a"},
		{"a ControlNode that was deleted meanwhile", schedules + "a:Pending b:Completed", gone("b"), incomplete + "a:Pending b:Completed"},
		{"a Node that was deleted meanwhile", schedules + "x:Pending", gone("x"), incomplete + "x:Pending"},
		{"a platform that was removed meanwhile", schedules + both, onArm("a"), incomplete + "a:MissingPlatform b:Pending"},
		{"no URL", schedules + both, ofUpdate(func(u *update) { u.Platforms["linux-amd64"] = binary{URL: "k0s"} }), incomplete + both},
		{"workers do not need ready controllers", schedules + "a:Completed x:Pending", down("a"), waits + "a:Completed x:Sent >x"},
		{"a worker that is not ready is passed over", schedules + "x:Pending y:Pending", down("x"), waits + "x:Pending y:Sent >y"},
		{"and waited for", schedules + "x:Pending y:Completed", down("x"), ""},

		{"a failed Plan stays failed", fails + "a:ApplyFailed b:Pending", answers("a", "this", completed), ""},
		{"a refused Plan stays refused", refused + "a:Pending b:MissingNode", nil, ""},
	} {
		o := cluster()
		o.plan.Status = parse(c.before)
		if c.change != nil {
			c.change(&o)
		}
		if got := show(decide(o)); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		if after := show(&step{status: o.plan.Status}); after != c.before {
			t.Errorf("%s: the observation was changed to %q", c.name, after)
		}
	}
}

func TestSignalAndStatusHaveTheFormatOfK0s(t *testing.T) {
	o := cluster()
	o.plan.Status = parse("Schedulable/Schedulable a:Pending")
	next := decide(o)
	const signal = `{"planId":"this","created":"2026-01-02T03:04:05Z","command":{"id":0,"k0supdate":{"url":"http://files/k0s","version":"v2","sha256":"ab"}}}`
	if got := next.signal.text(); got != signal {
		t.Error(got)
	}
	if got := signalOf(map[string]string{versionAnnotation: "v2", dataAnnotation: signal}); got == nil || *got != *next.signal {
		t.Error("read back as", got)
	}
	const status = `{"state":"SchedulableWait","commands":[{"id":0,"state":"SchedulableWait","k0supdate":` +
		`{"controllers":[{"name":"a","state":"SignalSent","lastUpdatedTimestamp":"2026-01-02T03:04:05Z"}]}}]}`
	if got, err := json.Marshal(next.status); err != nil || string(got) != status {
		t.Error(string(got), err)
	}
}
