// Package autopilot updates k0s on the hosts of a cluster as a Plan asks. One controller leads: it works through the
// Plan, sends a signal to one host after the other, and cordons their Nodes. An agent on each host replaces the binary.
// They talk only through the signal, so each of them can restart at any time.
package autopilot

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// planName is the name of the only Plan that runs.
const planName = "autopilot"

var plans = schema.GroupVersionResource{Group: "autopilot.k0sproject.io", Version: "v1beta2", Resource: "plans"}

// States of a Plan and of its commands. All but the first two are final.
const (
	schedulableWait   = "SchedulableWait"
	schedulable       = "Schedulable"
	planCompleted     = "Completed"
	incompleteTargets = "IncompleteTargets"
	applyFailed       = "ApplyFailed"
)

// States of a target.
const (
	signalPending         = "SignalPending"
	signalSent            = "SignalSent"
	signalCompleted       = "SignalCompleted"
	signalMissingNode     = "SignalMissingNode"
	signalMissingPlatform = "SignalMissingPlatform"
	signalApplyFailed     = "SignalApplyFailed"
)

type plan struct {
	Spec struct {
		ID       string    `json:"id"`
		Commands []command `json:"commands"`
	} `json:"spec"`
	Status planStatus `json:"status"`
}

type command struct {
	Update *update `json:"k0supdate"` // nil for other kinds of commands
}

type update struct {
	Version   string            `json:"version"`
	Force     bool              `json:"forceupdate"`
	Platforms map[string]binary `json:"platforms"`
	Targets   struct {
		Controllers group `json:"controllers"`
		Workers     group `json:"workers"`
	} `json:"targets"`
}

type binary struct {
	URL    string `json:"url"`
	Sha256 string `json:"sha256"`
}

// group says which controllers or workers are updated.
type group struct {
	Discovery struct {
		Static   *static   `json:"static"`
		Selector *selector `json:"selector"`
	} `json:"discovery"`
	Limits struct {
		Concurrent int `json:"concurrent"`
	} `json:"limits"`
}

type static struct {
	Nodes []string `json:"nodes"`
}

type selector struct {
	Labels string `json:"labels"`
	Fields string `json:"fields"`
}

type planStatus struct {
	State    string          `json:"state"`
	Commands []commandStatus `json:"commands"`
}

type commandStatus struct {
	ID      int    `json:"id"`
	State   string `json:"state"`
	Targets struct {
		Controllers []target `json:"controllers,omitempty"`
		Workers     []target `json:"workers,omitempty"`
	} `json:"k0supdate"`
}

type target struct {
	Name    string      `json:"name"`
	State   string      `json:"state"`
	Updated metav1.Time `json:"lastUpdatedTimestamp"`
}

// final reports whether nothing will happen to the Plan any more, whatever is edited in it.
func (s planStatus) final() bool {
	return s.State != "" && s.State != schedulableWait && s.State != schedulable
}
