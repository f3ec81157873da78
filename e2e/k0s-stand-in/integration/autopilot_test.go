//go:build integration

package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

const signalPath = `{.metadata.annotations.k0sproject\.io/autopilot-signal-data}`

func TestAPlanUpdatesControllersOneAtATimeAndThenWorkers(t *testing.T) {
	if os.Getenv("K0SMOTRON_LONG_DAY") != "1" {
		t.Skip("runs only with K0SMOTRON_LONG_DAY=1")
	}
	bridge(t)
	old, next := releases(t)
	first, second := newHost(t, 1), newHost(t, 2)
	const flags = "--disable-components=konnectivity-server,kube-scheduler,kube-controller-manager"
	first.startService(old, "controller", flags)
	first.ready(2 * time.Minute)
	second.write("token", first.must("token", "create", "--role", "controller"))
	second.startService(old, "controller", flags, "--token-file=/etc/k0s/token")
	second.ready(2 * time.Minute)
	run := func(r release) bool {
		return first.read("controlnodes", "{.items[*].status.k0sVersion}") == r.version+" "+r.version
	}
	first.eventually(time.Minute, "both ControlNodes", func() bool { return run(old) })

	first.createPlan("missing", next, "{controllers: {discovery: {static: {nodes: [it1, none]}}}}")
	first.planReaches("IncompleteTargets", "SignalPending SignalMissingNode")

	damaged := next
	damaged.sha256 = strings.Repeat("0", 64)
	first.createPlan("damaged", damaged, "{controllers: {discovery: {static: {nodes: [it2]}}}}")
	first.planReaches("ApplyFailed", "SignalApplyFailed")
	if signal := first.read("controlnode/it2", signalPath); !strings.Contains(signal, `"status":{"status":"FailedDownload"`) {
		t.Error(signal)
	}
	if files, _ := filepath.Glob(filepath.Join(second.dir, "bin", "*")); len(files) != 1 || versionOf(t, files[0]) != old.version {
		t.Error("after a failed download:", files)
	}

	// The only worker is played by this test, because its hosts cannot run a kubelet.
	first.must("kubectl", "create", "-f", first.file("worker.yaml", fmt.Sprintf(workerWithPod, runtime.GOARCH)))
	began := time.Now()
	first.createPlan("good", next, "{controllers: {discovery: {selector: {}}}, workers: {discovery: {static: {nodes: [worker]}}}}")
	first.planReaches("SchedulableWait", "SignalCompleted SignalCompleted SignalSent")
	t.Logf("two controllers were updated after %s", time.Since(began))
	if !run(next) {
		t.Error("the ControlNodes do not report", next.version)
	}
	answer := func(status, then string) {
		t.Helper()
		request, _, _ := strings.Cut(strings.TrimSuffix(first.read("node/worker", signalPath), "}"), `,"status":`)
		first.must("kubectl", "annotate", "--overwrite", "node/worker",
			fmt.Sprintf(`k0sproject.io/autopilot-signal-data=%s,"status":{"status":%q,"timestamp":"2026-01-01T00:00:00Z"}}`, request, status))
		first.eventually(time.Minute, then, func() bool { return strings.Contains(first.read("node/worker", signalPath), `"`+then+`"`) })
	}
	answer("Cordoning", "ApplyingUpdate")
	if cordoned, pods := first.read("node/worker", "{.spec.unschedulable}"), first.must("kubectl", "get", "pods", "-o", "name"); cordoned != "true" || pods != "" {
		t.Errorf("after the drain: unschedulable is %q, pods: %s", cordoned, pods)
	}
	answer("UnCordoning", "Completed")
	first.planReaches("Completed", "SignalCompleted SignalCompleted SignalCompleted")
	if first.read("node/worker", "{.spec.unschedulable}") != "" {
		t.Error("the worker stays cordoned")
	}

	// Nothing is downloaded for the version that runs, so the checksum does not matter.
	first.createPlan("again", damaged, "{controllers: {discovery: {selector: {}}}}")
	first.planReaches("Completed", "SignalCompleted SignalCompleted")
}

// The label of the Lease tells genuine k0s that the worker leaves its drain to the leader.
const workerWithPod = `apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: Node, metadata: {name: worker, labels: {kubernetes.io/os: linux, kubernetes.io/arch: %s}},
   status: {conditions: [{type: Ready, status: "True"}]}}
- {apiVersion: coordination.k8s.io/v1, kind: Lease,
   metadata: {name: worker, namespace: kube-node-lease, labels: {autopilot.k0sproject.io/central-cordoning: ""}}}
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}
- {apiVersion: v1, kind: Pod, metadata: {name: app},
   spec: {nodeName: worker, terminationGracePeriodSeconds: 0, containers: [{name: app, image: app}]}}
`

// createPlan replaces the Plan, because editing one that has ended has no effect.
func (h *host) createPlan(id string, r release, targets string) {
	h.t.Helper()
	h.must("kubectl", "delete", "plan", "autopilot", "--ignore-not-found")
	h.must("kubectl", "create", "-f", h.file("plan.yaml", fmt.Sprintf(`apiVersion: autopilot.k0sproject.io/v1beta2
kind: Plan
metadata: {name: autopilot}
spec:
  id: %s
  timestamp: now
  commands:
  - k0supdate: {version: %q, platforms: {linux-%s: {url: %q, sha256: %q}}, targets: %s}
`, id, r.version, runtime.GOARCH, r.url, r.sha256, targets)))
}

// planReaches waits for these states of the Plan and of its controllers and workers.
func (h *host) planReaches(state, targets string) {
	h.t.Helper()
	last := ""
	h.eventually(4*time.Minute, state+" "+targets, func() bool {
		now := h.read("plan/autopilot", "{.status.state} {.status.commands[0].k0supdate.controllers[*].state} {.status.commands[0].k0supdate.workers[*].state}")
		if now != last && now != "" {
			h.t.Log(now)
			last = now
		}
		if strings.Count(now, "SignalSent") > 1 {
			h.t.Fatal("two hosts are updated at once:", now)
		}
		return now == state+" "+targets
	})
}

// read returns fields of an object, or nothing while the API does not answer.
func (h *host) read(object, jsonPath string) string {
	out, err := h.run("kubectl", "get", object, "--request-timeout=5s", "-o", "jsonpath="+jsonPath)
	if err != nil {
		return ""
	}
	return out
}
