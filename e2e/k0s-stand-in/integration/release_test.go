//go:build integration

package integration

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// release is k0s as one self-contained file.
type release struct{ path, version, url, sha256 string }

// releases returns the k0s under test and another version of it, which hosts can download from the bridge.
func releases(t *testing.T) (old, next release) {
	t.Helper()
	old = release{path: k0s(t), version: versionOf(t, k0s(t))}
	next.path = os.Getenv("K0S_BINARY_NEXT")
	if os.Getenv("K0S_BINARY") == "" {
		single := func(bundle, version string) string { return filepath.Join(bundle, "k0s-"+version+"-"+runtime.GOARCH) }
		bundle, out := filepath.Dir(old.path), t.TempDir()
		old.path = single(bundle, old.version)
		// Only the build of k0s differs, because make-bundle cannot change the version of parts a second time.
		kubernetes, _, _ := strings.Cut(old.version, "+")
		version := kubernetes + "+k0s.99"
		sh(t, fmt.Sprintf("%q make-bundle --no-images --bin %q --out %q --play %s", k0s(t), filepath.Join(bundle, "k0s-parts"), out, version))
		next.path = single(out, version)
	} else if next.path == "" {
		t.Skip("set K0S_BINARY_NEXT to the genuine k0s to which the test updates")
	}
	next.version, next.sha256, next.url = versionOf(t, next.path), sha256Of(t, next.path), serve(t, next.path)
	return old, next
}

func versionOf(t *testing.T, path string) string {
	t.Helper()
	out, err := exec.Command(path, "version").Output()
	if err != nil {
		t.Fatal(path, err)
	}
	return strings.TrimSpace(string(out))
}

func sha256Of(t *testing.T, path string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(hash.Sum(nil))
}

// serve returns the URL at which hosts can download the file.
func serve(t *testing.T, path string) string {
	t.Helper()
	l, err := net.Listen("tcp", subnet+".254:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, path) })}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	return "http://" + l.Addr().String() + "/k0s"
}

// startService gives the host its own copy of k0s, and starts it again whenever it ends, as a service manager does.
func (h *host) startService(r release, args ...string) {
	h.t.Helper()
	installed := filepath.Join(h.dir, "bin", "k0s")
	sh(h.t, fmt.Sprintf("install -D %q %q", r.path, installed))
	h.process = h.command(append([]string{"sh", "-c", `while :; do "$@"; sleep 1; done`, "sh", installed}, args...)...)
	h.process.Stdout, h.process.Stderr = h.log, h.log
	if err := h.process.Start(); err != nil {
		h.t.Fatal(err)
	}
}
