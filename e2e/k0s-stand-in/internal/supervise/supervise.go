// Package supervise starts the real programs, restarts them when they end, and ends those that an earlier k0s left
// running when it was killed.
package supervise

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"k0smotron.io/e2e/k0s-stand-in/internal/constants"
)

const managed = "_K0S_MANAGED=yes"

const (
	// askAgain is the time after which a program that still runs gets another SIGTERM. A kube-apiserver with open
	// watches waits a minute for its clients after the first SIGTERM, but ends at once after the second.
	askAgain = 5 * time.Second
	// grace is the time after which it is killed.
	grace = 20 * time.Second
)

// Child is one supervised child process.
type Child struct {
	Name    string
	Bin     string
	Args    []string
	Env     []string
	User    string // if empty or unknown, the user of k0s
	RunDir  string // contains the pid file
	DataDir string

	mu      sync.Mutex
	cmd     *exec.Cmd
	stopped chan struct{}
	quit    chan struct{}
}

// Start ends a process that an earlier k0s left running, starts the program and keeps it running.
func (c *Child) Start() error {
	c.killLeftover()
	c.quit, c.stopped = make(chan struct{}), make(chan struct{})
	if err := c.spawn(); err != nil {
		return fmt.Errorf("failed to start %s: %w", c.Name, err)
	}
	go c.keep()
	return nil
}

func (c *Child) keep() {
	defer close(c.stopped)
	for {
		err := c.wait()
		select {
		case <-c.quit:
			return
		default:
		}
		slog.Warn("component ended, restarting", "component", c.Name, "err", fmt.Sprint(err), "in", constants.RestartDelay)
		select {
		case <-c.quit:
			return
		case <-time.After(constants.RestartDelay):
		}
		for c.spawn() != nil {
			select {
			case <-c.quit:
				return
			case <-time.After(constants.RestartDelay):
			}
		}
	}
}

func (c *Child) spawn() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	cmd := exec.Command(c.Bin, c.Args...)
	cmd.Dir = c.DataDir
	cmd.Env = append(append(environment(c.Name), managed), c.Env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: credential(c.User)}
	// The child writes to the output of k0s directly, not to a pipe: it must survive when k0s is killed, and a broken
	// pipe would end it.
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if err := cmd.Start(); err != nil {
		return err
	}
	c.cmd = cmd
	slog.Info("component started", "component", c.Name, "pid", cmd.Process.Pid)
	return os.WriteFile(c.pidFile(), []byte(strconv.Itoa(cmd.Process.Pid)+"\n"), 0o644)
}

// environment returns the environment of k0s without the variables that are meant for k0s alone.
func environment(name string) []string {
	// Dozens of these programs share a few processors, where a second thread only spins.
	out := []string{"GOMAXPROCS=1"}
	for _, e := range os.Environ() {
		if strings.HasPrefix(e, "NOTIFY_SOCKET=") || strings.HasPrefix(e, "KUBECONFIG=") || strings.HasPrefix(e, "K0S_TOKEN=") {
			continue
		}
		out = append(out, e)
	}
	return out
}

func (c *Child) wait() error {
	c.mu.Lock()
	cmd := c.cmd
	c.mu.Unlock()
	return cmd.Wait()
}

// Stop ends the program with SIGTERM, repeated if necessary, and finally with SIGKILL.
func (c *Child) Stop() {
	c.mu.Lock()
	cmd := c.cmd
	c.mu.Unlock()
	if cmd == nil || c.quit == nil {
		return
	}
	select {
	case <-c.quit:
		return
	default:
	}
	close(c.quit)
	for began, running := time.Now(), true; running; {
		if time.Since(began) < grace {
			_ = cmd.Process.Signal(syscall.SIGTERM)
		} else {
			slog.Warn("component does not stop, killing it", "component", c.Name)
			_ = cmd.Process.Kill()
		}
		select {
		case <-c.stopped:
			running = false
		case <-time.After(askAgain):
		}
	}
	_ = os.Remove(c.pidFile())
	slog.Info("component stopped", "component", c.Name)
}

// Restart ends the program and starts it again at once, possibly with other arguments.
func (c *Child) Restart(args []string) error {
	c.Stop()
	c.Args = args
	return c.Start()
}

func (c *Child) pidFile() string { return filepath.Join(c.RunDir, c.Name+".pid") }

func (c *Child) killLeftover() {
	raw, err := os.ReadFile(c.pidFile())
	if err != nil {
		return
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil || pid <= 1 || !isOurs(pid, c.Bin) {
		return
	}
	slog.Info("stopping a leftover of an earlier k0s", "component", c.Name, "pid", pid)
	_ = syscall.Kill(pid, syscall.SIGTERM)
	for deadline := time.Now().Add(grace); isOurs(pid, c.Bin); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
			deadline = deadline.Add(grace)
		}
	}
}

func isOurs(pid int, bin string) bool {
	env, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil || !strings.Contains(string(env), managed) {
		return false
	}
	cmdline, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return err == nil && filepath.Base(strings.SplitN(string(cmdline), "\x00", 2)[0]) == filepath.Base(bin)
}

// credential selects the component's user if it exists and k0s runs as root. The group stays that of k0s, because the
// components share sockets and keys through it (konnectivity's socket always has the mode 0770).
func credential(name string) *syscall.Credential {
	uid, _, ok := Lookup(name)
	if !ok || os.Getuid() != 0 || uid == 0 {
		return nil
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(os.Getgid())}
}

// Lookup returns the ids of a user.
func Lookup(name string) (uid, gid int, ok bool) {
	if name == "" {
		return 0, 0, false
	}
	u, err := user.Lookup(name)
	if err != nil {
		return 0, 0, false
	}
	uid, err1 := strconv.Atoi(u.Uid)
	gid, err2 := strconv.Atoi(u.Gid)
	return uid, gid, err1 == nil && err2 == nil
}

// Own makes a user the owner of the paths if the user exists.
func Own(name string, paths ...string) {
	uid, _, ok := Lookup(name)
	if !ok || os.Getuid() != 0 {
		return
	}
	for _, p := range paths {
		if err := os.Chown(p, uid, -1); err != nil && !os.IsNotExist(err) {
			slog.Warn("cannot change owner", "path", p, "user", name, "err", err)
		}
	}
}

// Hand makes a user the owner of a file or directory and then sets its mode, in the same order as k0s. After the
// first step the process is no longer the owner and needs CAP_FOWNER for the second, so a container without this
// capability fails here as it does with genuine k0s.
func Hand(path, name string, mode os.FileMode) error {
	uid, _, ok := Lookup(name)
	if !ok || os.Getuid() != 0 {
		return os.Chmod(path, mode)
	}
	if err := os.Chown(path, uid, -1); err != nil {
		return err
	}
	return os.Chmod(path, mode)
}

// Directory creates a directory, or sets the mode of an existing one. From the second start on the directory belongs
// to a component's user, so that this needs CAP_FOWNER as well.
func Directory(path string, mode os.FileMode) error {
	if err := os.MkdirAll(path, mode); err != nil {
		return err
	}
	return os.Chmod(path, mode)
}

// Until calls ready at each interval until it succeeds. After ReadyTimeout it returns an error.
func Until(ctx context.Context, name string, every time.Duration, ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, constants.ReadyTimeout)
	defer cancel()
	var last error
	for {
		if last = ready(ctx); last == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready after %s: %w", name, constants.ReadyTimeout, last)
		case <-time.After(every):
		}
	}
}
