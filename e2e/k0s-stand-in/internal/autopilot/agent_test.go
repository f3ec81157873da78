package autopilot

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

func TestWhatFollowsFromTheRunningVersion(t *testing.T) {
	for _, c := range []struct {
		name, present, running string
		force, mustRestart     bool
		next                   string
		terminate              bool
	}{
		{name: "another version", running: "old", next: downloading},
		{name: "the same version", running: "new", next: completed},
		{name: "the same version, forced", running: "new", force: true, next: downloading},
		{name: "before the restart", present: restart, running: "old", mustRestart: true, next: restart, terminate: true},
		{name: "before the restart, forced", present: restart, running: "old", force: true, mustRestart: true, next: restart, terminate: true},
		{name: "the same version needs no restart", present: restart, running: "new", force: true, mustRestart: true, next: unCordoning},
		{name: "after the restart", present: restart, running: "new", next: unCordoning},
		{name: "not the announced version", present: restart, running: "other", next: restart},
		{name: "not the announced version, forced", present: restart, running: "other", force: true, next: unCordoning},
	} {
		next, terminate := byVersion(c.present, release{Version: "new", Force: c.force}, c.running, c.mustRestart)
		if next != c.next || terminate != c.terminate {
			t.Errorf("%s: %q and %t, want %q and %t", c.name, next, terminate, c.next, c.terminate)
		}
	}
}

func TestOnlyAGoodDownloadLeavesAFile(t *testing.T) {
	files := http.NewServeMux()
	files.HandleFunc("/k0s", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("abc")) })
	server := httptest.NewServer(files)
	defer server.Close()
	const sum = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
	for r, good := range map[release]bool{
		{URL: server.URL + "/k0s", Sha256: sum}:           true,
		{URL: server.URL + "/k0s"}:                        true,
		{URL: server.URL + "/k0s", Sha256: "0" + sum[1:]}: false,
		{URL: server.URL + "/none"}:                       false,
	} {
		path := filepath.Join(t.TempDir(), "k0s.tmp")
		err := download(t.Context(), r, path)
		st, missing := os.Stat(path)
		if (err == nil) != good || (missing == nil) != good || good && st.Mode().Perm() != 0o755 {
			t.Errorf("%+v: %v; the file: %v", r, err, missing)
		}
	}
}
