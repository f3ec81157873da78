package bundle

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"k0smotron.io/e2e/k0s-stand-in/internal/config"
	"k0smotron.io/e2e/k0s-stand-in/internal/version"
)

// entry is one file or link of an image layer.
type entry struct{ path, from, link string }

type image struct {
	name    string
	entries []entry
	command []string
	user    string
}

// The user for images whose pods must not run as root, as in k0s' manifests.
const nobody = "65532:65532"

// coreDNS removes the plugins from k0s' Corefile that our build of CoreDNS does not have. CoreDNS reads the result
// from a pipe, because the pod has no writable folder, and replaces the shell as the pod's first process, so that a
// signal ends it at once.
const coreDNS = `exec /coredns -conf stdin <<END
$(sed -E '/^ *(prometheus|forward|loop|reload|loadbalance)( |$)/d' "$2")
END
`

// images writes the images that workers run as one OCI layout. The layers are not compressed, because the archive
// around them is.
func images(bins []string, to string, v version.Version) error {
	names := config.DefaultImages()
	bin := func(names ...string) (string, error) { return find(bins, names) }
	agent, err := bin("konnectivity-agent", "proxy-agent", "agent")
	if err != nil {
		return err
	}
	proxy, err := bin("kube-proxy")
	if err != nil {
		return err
	}
	// The image gets a copy that reports the bundle's version.
	own := filepath.Join(filepath.Dir(to), "kube-proxy")
	if err := copyFile(proxy, own); err != nil {
		return err
	}
	defer os.Remove(own)
	if err := stamp(own, v); err == nil {
		proxy = own
	}
	dns, err := bin("coredns")
	if err != nil {
		return err
	}
	pause, err := bin("pause")
	if err != nil {
		return err
	}
	packet, err := packetTools(bins)
	if err != nil {
		return err
	}
	network, err := networkAgent(bins)
	if err != nil {
		return err
	}
	all := []image{
		{names["pause"], []entry{{path: "pause", from: pause}}, []string{"/pause"}, nobody},
		{names["kuberouter"], network, []string{"/usr/local/bin/network-agent"}, ""},
		{names["kubeproxy"], append(packet, entry{path: "usr/local/bin/kube-proxy", from: proxy}), []string{"/usr/local/bin/kube-proxy"}, ""},
		{names["konnectivity"], []entry{{path: "proxy-agent", from: agent}}, []string{"/proxy-agent"}, nobody},
		{names["coredns"], append(shell(bins), entry{path: "coredns", from: dns}), []string{"/bin/sh", "-c", coreDNS, "coredns"}, nobody},
	}
	f, err := os.Create(to)
	if err != nil {
		return err
	}
	defer f.Close()
	l := layout{w: tar.NewWriter(f), seen: map[string]bool{}}
	for _, i := range all {
		if err := l.add(i); err != nil {
			return fmt.Errorf("image %s: %w", i.name, err)
		}
	}
	if err := l.close(); err != nil {
		return err
	}
	return f.Close()
}

// packetTools lists the programs that kube-proxy calls, with their libraries.
func packetTools(bins []string) ([]entry, error) {
	var out []entry
	libs := map[string]bool{}
	for _, name := range []string{"nft", "xtables-nft-multi", "conntrack", "ipset"} {
		from, err := find([]string{"/usr/sbin", "/sbin"}, []string{name})
		if err != nil {
			return nil, err
		}
		out = append(out, entry{path: "usr/sbin/" + name, from: from})
		for _, l := range needed(from) {
			libs[l] = true
		}
	}
	for _, n := range []string{"iptables", "iptables-save", "iptables-restore", "ip6tables", "ip6tables-save", "ip6tables-restore"} {
		out = append(out, entry{path: "usr/sbin/" + n, link: "xtables-nft-multi"})
	}
	modules, _ := filepath.Glob("/usr/lib/*/xtables/*.so")
	for _, m := range modules {
		out = append(out, entry{path: strings.TrimPrefix(m, "/"), from: m})
	}
	for _, m := range modules { // a module may need libraries of its own
		for _, l := range needed(m) {
			libs[l] = true
		}
	}
	for l := range libs {
		real, err := filepath.EvalSymlinks(l)
		if err != nil {
			return nil, err
		}
		out = append(out, entry{path: strings.TrimPrefix(l, "/"), from: real})
	}
	return append(out, shell(bins)...), nil
}

func shell(bins []string) []entry {
	busybox, err := find(bins, []string{"busybox"})
	if err != nil {
		return nil
	}
	out := []entry{{path: "usr/bin/busybox", from: busybox}}
	for _, n := range []string{"sh", "ip", "cat", "ls", "sed"} {
		out = append(out, entry{path: "usr/bin/" + n, link: "busybox"})
	}
	return append(out, entry{path: "bin/sh", link: "/usr/bin/busybox"})
}

func networkAgent(bins []string) ([]entry, error) {
	agent, err := find(bins, []string{"network-agent"})
	if err != nil { // the stand-in itself contains the agent
		if agent, err = os.Executable(); err != nil {
			return nil, err
		}
	}
	out := append([]entry{{path: "usr/local/bin/network-agent", from: agent}}, shell(bins)...)
	for _, p := range []string{"bridge", "host-local", "loopback", "portmap"} {
		from, err := find([]string{"/usr/lib/cni", "/opt/cni/bin"}, []string{p})
		if err != nil {
			return nil, err
		}
		out = append(out, entry{path: "opt/k0s-stand-in/cni/" + p, from: from})
	}
	return out, nil
}

// layout is an OCI image layout that is being written.
type layout struct {
	w         *tar.Writer
	seen      map[string]bool
	manifests []map[string]any
}

func (l *layout) add(i image) error {
	layer, err := layerOf(i.entries)
	if err != nil {
		return err
	}
	ld, err := l.blob(layer)
	if err != nil {
		return err
	}
	cfg, err := json.Marshal(map[string]any{"architecture": runtime.GOARCH, "os": "linux",
		"config": map[string]any{"Entrypoint": i.command, "User": i.user, "Env": []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}},
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{ld}}})
	if err != nil {
		return err
	}
	cd, err := l.blob(cfg)
	if err != nil {
		return err
	}
	manifest, err := json.Marshal(map[string]any{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
		"config": map[string]any{"mediaType": "application/vnd.oci.image.config.v1+json", "digest": cd, "size": len(cfg)},
		"layers": []any{map[string]any{"mediaType": "application/vnd.oci.image.layer.v1.tar", "digest": ld, "size": len(layer)}}})
	if err != nil {
		return err
	}
	md, err := l.blob(manifest)
	if err != nil {
		return err
	}
	l.manifests = append(l.manifests, map[string]any{"mediaType": "application/vnd.oci.image.manifest.v1+json", "digest": md, "size": len(manifest),
		"platform":    map[string]any{"architecture": runtime.GOARCH, "os": "linux"},
		"annotations": map[string]any{"io.containerd.image.name": i.name, "org.opencontainers.image.ref.name": i.name}})
	return nil
}

func (l *layout) close() error {
	index, err := json.Marshal(map[string]any{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": l.manifests})
	if err != nil {
		return err
	}
	if err := l.file("oci-layout", []byte(`{"imageLayoutVersion":"1.0.0"}`)); err != nil {
		return err
	}
	if err := l.file("index.json", index); err != nil {
		return err
	}
	return l.w.Close()
}

func (l *layout) blob(b []byte) (string, error) {
	s := sha256.Sum256(b)
	name := hex.EncodeToString(s[:])
	if !l.seen[name] {
		l.seen[name] = true
		if err := l.file("blobs/sha256/"+name, b); err != nil {
			return "", err
		}
	}
	return "sha256:" + name, nil
}

func (l *layout) file(name string, b []byte) error {
	if err := l.w.WriteHeader(&tar.Header{Name: name, Size: int64(len(b)), Mode: 0o644, ModTime: time.Unix(0, 0)}); err != nil {
		return err
	}
	_, err := l.w.Write(b)
	return err
}

// layerOf makes a tar of the files; a directory comes before its content.
func layerOf(entries []entry) ([]byte, error) {
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	dirs := map[string]bool{".": true}
	var mkdir func(string) error
	mkdir = func(d string) error {
		if dirs[d] {
			return nil
		}
		dirs[d] = true
		if err := mkdir(filepath.Dir(d)); err != nil {
			return err
		}
		return w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: d + "/", Mode: 0o755, ModTime: time.Unix(0, 0)})
	}
	for _, d := range []string{"tmp", "etc", "run", "var"} {
		if err := mkdir(d); err != nil {
			return nil, err
		}
	}
	for _, e := range entries {
		if err := mkdir(filepath.Dir(e.path)); err != nil {
			return nil, err
		}
		h := &tar.Header{Name: e.path, Mode: 0o755, ModTime: time.Unix(0, 0)}
		if e.link != "" {
			h.Typeflag, h.Linkname = tar.TypeSymlink, e.link
			if err := w.WriteHeader(h); err != nil {
				return nil, err
			}
			continue
		}
		f, err := os.Open(e.from)
		if err != nil {
			return nil, err
		}
		st, err := f.Stat()
		if err == nil {
			h.Typeflag, h.Size = tar.TypeReg, st.Size()
			if err = w.WriteHeader(h); err == nil {
				_, err = io.Copy(w, f)
			}
		}
		f.Close()
		if err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}
