package autopilot

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"k0smotron.io/e2e/k0s-stand-in/internal/kube"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// The annotations of a ControlNode or Node that carry its signal. They stay after the update.
const (
	versionAnnotation = "k0sproject.io/autopilot-signal-version"
	dataAnnotation    = "k0sproject.io/autopilot-signal-data"
	signalVersion     = "v2"
)

// Statuses of a signal, in their order. The leader does the work of Cordoning and UnCordoning, the agent the rest.
const (
	unanswered     = ""
	downloading    = "Downloading"
	cordoning      = "Cordoning"
	applyingUpdate = "ApplyingUpdate"
	restart        = "Restart"
	unCordoning    = "UnCordoning"
	completed      = "Completed"

	// A signal has no room for the cause of a failure, which is only in the log of the host.
	failedDownload = "FailedDownload"
	failed         = "Failed" // k0s heeds it but never writes it
)

// signal asks one host to update itself, and records how far that has come.
type signal struct {
	PlanID  string `json:"planId"`
	Created string `json:"created"`
	Command struct {
		ID     int     `json:"id"`
		Update release `json:"k0supdate"`
	} `json:"command"`
	Status signalStatus `json:"status,omitzero"`
}

type release struct {
	URL     string `json:"url"`
	Version string `json:"version"`
	Sha256  string `json:"sha256,omitempty"`
	Force   bool   `json:"forceupdate,omitempty"`
}

type signalStatus struct {
	Status    string `json:"status"`
	Timestamp string `json:"timestamp"`
}

func (s signal) valid() bool {
	u, err := url.Parse(s.Command.Update.URL)
	return err == nil && u.Scheme != "" && s.PlanID != "" && s.Created != "" && s.Command.Update.Version != ""
}

func (s signal) text() string {
	b, _ := json.Marshal(s) // plain data can always be marshalled
	return string(b)
}

// signalOf returns nil if there is no valid signal.
func signalOf(annotations map[string]string) *signal {
	var s signal
	if annotations[versionAnnotation] != signalVersion || json.Unmarshal([]byte(annotations[dataAnnotation]), &s) != nil || !s.valid() {
		return nil
	}
	return &s
}

// send replaces whatever signal the host has.
func send(ctx context.Context, cluster *kube.Cluster, to host, s signal) error {
	slog.Info("autopilot sends a signal", "host", to.name, "version", s.Command.Update.Version)
	return patch(ctx, cluster, to, types.MergePatchType, map[string]any{"metadata": map[string]any{
		"annotations": map[string]string{versionAnnotation: signalVersion, dataAnnotation: s.text()}}})
}

// advance gives the host's signal its next status. It fails if the signal has changed since it was read: a download or
// a drain may take so long that another Plan has sent its own.
func advance(ctx context.Context, cluster *kube.Cluster, h host, status string) error {
	slog.Info("autopilot advances a signal", "host", h.name, "status", status)
	next := *h.signal
	next.Status = signalStatus{Status: status, Timestamp: time.Now().Format(time.RFC3339)}
	path := "/metadata/annotations/" + strings.ReplaceAll(dataAnnotation, "/", "~1")
	return patch(ctx, cluster, h, types.JSONPatchType, []map[string]string{
		{"op": "test", "path": path, "value": h.signalText},
		{"op": "replace", "path": path, "value": next.text()}})
}

func patch(ctx context.Context, cluster *kube.Cluster, h host, kind types.PatchType, body any) error {
	b, err := json.Marshal(body)
	if err != nil {
		return err
	}
	_, err = cluster.Dynamic.Resource(h.resource).Patch(ctx, h.name, kind, b, metav1.PatchOptions{FieldManager: kube.Manager})
	return err
}
