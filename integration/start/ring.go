package start

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
)

// Ring is a cluster of nodes, each a process of its own at 127.A.B.1, 127.A.B.2 and so on.
type Ring struct {
	Nodes []*Node
	// Program, unless "", is what nodes start from in place of this build.
	Program string
	// Env has variables that each node gets from its next start on. A node's own variables win over them.
	Env  []string
	dir  string
	env  [][]string // additional environment of each node
	args []string
	net  string // 127.A.B
	// prepare, unless nil, changes the command of a node before each start. Its result is called after that start.
	prepare func(node int, cmd *exec.Cmd) (started func(), err error)
	// attached says that the nodes were not started by this package.
	attached bool
	// processes holds the *os.Process of each node, also while it starts.
	processes sync.Map
}

// rings counts the rings of this process, so that each gets its own addresses.
var rings atomic.Int32

// Ports of a ring's nodes.
const (
	ringCQL, ringInternode, ringAdmin = "9042", "7000", "7199"
)

// NewRing starts n nodes and returns when clients can connect to all of them.
func NewRing(n int, args ...string) (*Ring, error) { return NewRingOf(make([][]string, n), args...) }

// NewRingOf is NewRing with additional environment variables for each node.
func NewRingOf(env [][]string, args ...string) (*Ring, error) { return NewRingFrom("", env, args...) }

// NewRingFrom is NewRingOf with a value for Ring.Program.
func NewRingFrom(program string, env [][]string, args ...string) (*Ring, error) {
	return (&Ring{Program: program, env: env, args: args}).found()
}

// NewRingWith is NewRing with a value for Ring.Env.
func NewRingWith(n int, env []string, args ...string) (*Ring, error) {
	return (&Ring{Env: slices.Clone(env), env: make([][]string, n), args: args}).found()
}

// NewPreparedRing starts n nodes from a program. It calls "prepare" with the command of a node before each start, and its result after it.
func NewPreparedRing(program string, n int, prepare func(node int, cmd *exec.Cmd) (started func(), err error)) (*Ring, error) {
	return (&Ring{Program: program, env: make([][]string, n), prepare: prepare}).found()
}

// found chooses the ring's folder and addresses, and starts its first nodes.
func (r *Ring) found() (*Ring, error) {
	if _, err := build(); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "helenus-ring-")
	if err != nil {
		return nil, err
	}
	pid := os.Getpid()
	n := len(r.env)
	r.dir, r.net = dir, fmt.Sprintf("127.%d.%d", 16+pid/250%200, pid%250+1)
	if k := rings.Add(1); k > 1 {
		r.net = fmt.Sprintf("127.%d.%d", 216+k%32, (pid+int(k)/32*97)%250+1) // an earlier ring may still run
	}
	r.Nodes = make([]*Node, n)
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { r.Nodes[i], errs[i] = r.start(i) })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, errors.Join(err, r.Stop())
	}
	return r, nil
}

// Host returns the address of node i, counted from 0, without a port.
func (r *Ring) Host(i int) string { return r.net + "." + strconv.Itoa(i+1) }

// Admin returns the address at which node i serves nodetool.
func (r *Ring) Admin(i int) string { return r.Host(i) + ":" + ringAdmin }

func (r *Ring) start(i int, args ...string) (*Node, error) {
	work := r.Dir(i)
	if err := os.MkdirAll(work, 0o755); err != nil {
		return nil, err
	}
	ready := filepath.Join(work, "ready")
	if err := os.Remove(ready); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	bin, err := build()
	if err != nil {
		return nil, err
	}
	host := r.Host(i)
	n := &Node{log: &bytes.Buffer{}, done: make(chan error, 1)}
	n.cmd = exec.Command(cmp.Or(r.Program, bin), append([]string{
		"start", "--data-dir", filepath.Join(work, "data"), "--listen-address", host, "--port", ringCQL, "--internode-address", host,
		"--internode-port", ringInternode, "--seeds", r.Host(0), "--admin-address", host, "--admin-port", ringAdmin, "--ready-file", ready,
	}, slices.Concat(r.args, args)...)...)
	n.cmd.Dir, n.cmd.Stdout, n.cmd.Stderr = work, n.log, n.log
	n.cmd.Env = append(os.Environ(), r.Env...)
	if i < len(r.env) {
		n.cmd.Env = append(n.cmd.Env, r.env[i]...)
	}
	if r.prepare != nil {
		started, err := r.prepare(i, n.cmd)
		if err != nil {
			return nil, err
		}
		defer started()
	}
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}
	r.processes.Store(i, n.cmd.Process)
	go func() { n.done <- n.cmd.Wait() }()
	return n, n.await(ready)
}

// Add starts one more node, which joins the others. env adds environment variables.
func (r *Ring) Add(env ...string) error { return r.Restart(r.Reserve(env...)) }

// Reserve returns the number of one more node, which Restart starts.
func (r *Ring) Reserve(env ...string) int {
	r.env, r.Nodes = append(r.env, env), append(r.Nodes, nil)
	return len(r.Nodes) - 1
}

// Dir returns the working folder of node i. Its data are in the subfolder "data".
func (r *Ring) Dir(i int) string { return filepath.Join(r.dir, strconv.Itoa(i+1)) }

// Kill kills node i with SIGKILL.
func (r *Ring) Kill(i int) error { return r.Nodes[i].Kill() }

// KillStarting kills node i while Restart waits for it in another goroutine.
func (r *Ring) KillStarting(i int) error {
	p, _ := r.processes.Load(i)
	return p.(*os.Process).Kill()
}

// Restart starts node i, which has ended, again with its data. args are further flags for this start.
func (r *Ring) Restart(i int, args ...string) (err error) {
	r.Nodes[i], err = r.start(i, args...)
	return err
}

// Pause freezes node i until Resume.
// It returns once all threads have stopped, because a signal takes effect some time after it was sent.
func (r *Ring) Pause(i int) error {
	process := r.Nodes[i].cmd.Process
	if err := process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	return awaitStopped(process.Pid)
}

// Resume lets a paused node continue.
func (r *Ring) Resume(i int) error {
	n := r.Nodes[i]
	if err := n.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		return fmt.Errorf("the node had ended before: %w\n%s", err, n.log)
	}
	return nil
}

// Stop stops all nodes and removes their data. It returns an error if a node did not stop cleanly.
func (r *Ring) Stop() error {
	if r.attached {
		for i := range r.Nodes {
			_ = r.Resume(i) // in case it is paused; fails if it was killed
		}
		return nil
	}
	errs := make([]error, len(r.Nodes))
	var wg sync.WaitGroup
	for i, n := range r.Nodes {
		if n != nil && n.cmd.ProcessState == nil {
			wg.Go(func() {
				_ = r.Resume(i) // a paused node could not end
				errs[i] = n.Stop()
			})
		}
	}
	wg.Wait()
	return errors.Join(append(errs, os.RemoveAll(r.dir))...)
}
