package sweep

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/harness/stray"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// patience is how long a test waits for something that must happen, on a busy machine.
const patience = time.Minute

// dataDir is the folder of a node in its file system.
const dataDir = "data"

// rig is a single node or a ring, and the model of its rows. Rigs share no port, so tests can run side by side. Its
// methods are for the goroutine of its test.
type rig struct {
	t     *testing.T
	nodes []*node
	model *model
	scene scene
	// firstSchema is the first node's metadata log from before the keyspace was created.
	firstSchema []byte
	hosts       *site.Hosts
	// window is the nodes' undo_window, or empty if the test leaves that setting alone.
	window string
}

// hook is asked before each operation on a node's files, and fails it by an error. It may block.
type hook func(op vfs.Op, name string) error

// node is a node of a rig. It keeps its files while it is down.
type node struct {
	rig *rig
	cfg *config.Config
	// disk holds the files. Replace it only while the node is down.
	disk *vfs.Mem
	hook atomic.Pointer[hook]
	// wrote has the names of the kinds of files that the node has created.
	wrote sync.Map
	log   site.Log
	// failWrites names a keyspace whose writes the node refuses from its next start.
	failWrites string
	// wrap, unless nil, wraps the node's file system from its next start.
	wrap func(vfs.FS) vfs.FS
	// awaitsCallers makes an empty seed wait for the calls of an existing cluster before it founds one, as helenus start does.
	awaitsCallers bool
	// usualAdmin puts the admin endpoint at the node's own address and the default port, where helenus backup looks for it.
	usualAdmin bool
	// cutsClients makes a kill end the connections of clients and tools at once, as it ends those of peers.
	cutsClients bool
	// untidy says that the test has left stray files, which a start rightly keeps.
	untidy bool
	// process is the node's latest run, even while that starts. refused says that the hook has failed an operation of that run.
	process atomic.Pointer[localring.Process]
	refused atomic.Bool

	// The rest belongs to one run. run is nil while the node is down.
	run    *localring.Process
	native atomic.Pointer[net.TCPAddr]
	conn   *client.Conn
}

// newRig returns a rig with empty disks. Its nodes do not run yet, and are killed when the test ends.
func newRig(t *testing.T, nodes int) *rig {
	r := &rig{t: t, model: newModel(), hosts: &site.Hosts{T: t}}
	for i := range nodes {
		cfg := config.Default()
		cfg.ListenAddress = fmt.Sprintf("127.0.0.%d", i+1)
		if nodes > 1 {
			cfg.Seeds = []string{"127.0.0.1"}
		}
		cfg.NumTokens, cfg.Tuning[tuning.MaterializedViews], cfg.CDC.Enabled, cfg.Console = 2, 1, true, false
		cfg.CommitlogSegmentBytes, cfg.Tuning[tuning.ColumnIndexSize] = 1<<20, 1<<10
		cfg.RowCacheBytes, cfg.RowCacheSavePeriod = 1<<20, time.Hour
		cfg.Archiving.Archive = []string{"true"}
		if encrypted {
			cfg.Keys = []keysource.Source{firstKey}
		}
		r.nodes = append(r.nodes, &node{rig: r, cfg: cfg, disk: vfs.NewMem()})
	}
	t.Cleanup(func() {
		for _, n := range r.nodes {
			n.setHook(nil)
			n.kill()
			if t.Failed() {
				t.Logf("the log of %s ends:\n%s", n, n.log.Tail(25))
			}
		}
		// Package testing keeps this function until the parent test ends. The disks of a whole sweep would take over 15 GB.
		r.nodes = nil
		r.hosts.HangUp()
	})
	return r
}

// clone returns a rig for another test, with copies of the files and of the model. No node of either may run. Several
// tests may clone one rig at once.
func (r *rig) clone(t *testing.T) *rig {
	c := newRig(t, len(r.nodes))
	c.model = r.model.clone()
	c.set(r.scene)
	c.drawWindow(t.Name())
	c.firstSchema, c.nodes[0].cfg.Archiving = r.firstSchema, r.nodes[0].cfg.Archiving
	for i, n := range r.nodes {
		c.nodes[i].disk, c.nodes[i].cfg.Keys = n.disk.KillClone(), n.cfg.Keys
	}
	return c
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// await tries something until it succeeds, and ends the test if it does not.
func (r *rig) await(what string, try func() error) {
	r.t.Helper()
	harness.AwaitSuccess(r.t, func() error {
		err := try()
		if err == nil {
			return nil
		}
		if r.t.Failed() {
			r.t.Fatalf("%s: %v", what, err)
		}
		return fmt.Errorf("%s: %w", what, err)
	})
}

// each calls f for all nodes at once.
func (r *rig) each(f func(*node) error) error {
	errs := make([]error, len(r.nodes))
	var running sync.WaitGroup
	for i, n := range r.nodes {
		running.Go(func() { errs[i] = f(n) })
	}
	running.Wait()
	return errors.Join(errs...)
}

// start starts the nodes that are down, and waits until all see each other.
func (r *rig) start() {
	r.t.Helper()
	r.must(r.each((*node).start))
	r.awaitUp()
}

// awaitUp waits until each node sees all nodes up.
func (r *rig) awaitUp() {
	r.t.Helper()
	for _, n := range r.nodes {
		r.await(n.String()+" sees all nodes", func() error {
			status, err := n.nodetool("status")
			if err == nil && strings.Count(status, "\nUN ") != len(r.nodes) {
				err = errors.New(status)
			}
			return err
		})
	}
}

func (n *node) String() string { return "node " + n.cfg.ListenAddress }

// setHook replaces the node's hook; nil means none. It lasts over restarts.
func (n *node) setHook(h hook) { n.hook.Store(&h) }

// before is the hook of the node's file system.
func (n *node) before(op vfs.Op, name string) error {
	if op == vfs.OpCreate || op == vfs.OpLink {
		if k := kindOf(name); k == nil {
			n.rig.t.Errorf("%s writes %s, which the sweeps do not know: add its kind to the list, and to the workload", n, name)
		} else {
			defer n.wrote.Store(k.name, true)
		}
	}
	if h := n.hook.Load(); h != nil && *h != nil {
		if err := (*h)(op, name); err != nil {
			n.refused.Store(true)
			return err
		}
	}
	return nil
}

// start starts the node unless it runs, and returns when it serves clients or has refused to start.
func (n *node) start() error {
	if n.run != nil {
		return nil
	}
	run := localring.NewProcess(n.rig.hosts.Dial)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	err := n.launch(ctx, run)
	if err == nil {
		n.run = run
	}
	return err
}

// launch is the part of a start that may run in another goroutine. The caller sets n.run after it.
func (n *node) launch(ctx context.Context, run *localring.Process) error {
	budget, err := instance.Share(n.cfg, 8)
	if err != nil {
		return err
	}
	options := &instance.Options{
		NewCluster: !n.awaitsCallers, AdminGiven: true, FailWrites: n.failWrites, FS: &vfs.Faulty{FS: n.disk, Hook: n.before}, Disk: n.wrap,
		Listen: func(address string) (net.Listener, error) { return n.listen(run, address) },
	}
	if n.usualAdmin {
		options.AdminAddress, options.AdminPort = n.cfg.ListenAddress, admin.DefaultPort
	}
	keys, err := keysource.Load([]keysource.Source{noKey, firstKey, secondKey})
	if err != nil {
		return err
	}
	folder := stray.Before(crypt.New(n.disk, keys), dataDir, otherDir)
	n.process.Store(run)
	n.refused.Store(false)
	if err := run.Launch(ctx, n.cfg, options, &budget, slog.NewTextHandler(&n.log, nil)); err != nil {
		return fmt.Errorf("%s: %w", n, err)
	}
	// A node whose disk fails cannot clean its folder.
	if err := folder.Check(func() bool { return n.untidy || n.refused.Load() || errors.Is(ctx.Err(), context.Canceled) }); err != nil {
		n.rig.t.Errorf("%s: %v", n, err)
	}
	return nil
}

func (n *node) listen(run *localring.Process, address string) (net.Listener, error) {
	l, err := n.rig.hosts.Listen(address)
	if err != nil {
		return nil, err
	}
	switch int(netip.MustParseAddrPort(address).Port()) {
	case n.cfg.StoragePort:
		return run.Peers.Listener(l), nil
	case n.cfg.NativePort:
		n.native.Store(l.Addr().(*net.TCPAddr))
	}
	if n.cutsClients {
		return run.Clients.Listener(l), nil
	}
	return l, nil
}

// pull cuts a node off until its cable is plugged in again. It ends the connections between all nodes, because their buffers
// would keep messages for that node.
func (n *node) pull() {
	n.run.Peers.Pull()
	n.rig.hosts.HangUp()
}

// stop shuts the node down as SIGTERM does.
func (n *node) stop() error {
	if n.run == nil {
		return nil
	}
	hangUp(&n.conn)
	run := n.run
	n.run = nil
	return run.Stop()
}

// kill ends the node as SIGKILL does: its files stay as they are at this moment.
func (n *node) kill() {
	if n.run == nil {
		return
	}
	n.run.Silence()
	n.abandon(n.disk.KillClone())
}

// abandon ends a running node, and gives it the files that an earlier kill would have left.
func (n *node) abandon(left *vfs.Mem) {
	hangUp(&n.conn)
	_ = n.run.Kill() // a killed process reports nothing
	n.run, n.disk = nil, left
}

func hangUp(conn **client.Conn) {
	if *conn != nil {
		(*conn).Close()
		*conn = nil
	}
}

// errNotSent is wrapped by the error for a statement that no node has seen.
var errNotSent = errors.New("the statement was not sent")

// query runs a statement with this node as its coordinator.
func (n *node) query(level cql.Consistency, text string) (client.Result, error) {
	return n.queryOn(&n.conn, level, text)
}

// queryOn is query on another connection, which it opens if that is nil.
func (n *node) queryOn(conn **client.Conn, level cql.Consistency, text string) (result client.Result, err error) {
	if n.run == nil {
		return result, fmt.Errorf("%w: %s is down", errNotSent, n)
	}
	if *conn == nil {
		if *conn, err = client.Dial(harness.Context(n.rig.t), n.native.Load().String(), client.Options{Timeout: 2 * patience}); err != nil {
			return result, fmt.Errorf("%w: %w", errNotSent, err)
		}
	}
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level}}
	if result, err = (*conn).Do(wire.OpQuery, q.Append(nil, (*conn).Version())); err == nil {
		return result, nil
	}
	if _, answered := errors.AsType[*cql.Error](err); !answered {
		hangUp(conn)
	}
	return result, fmt.Errorf("%s, %.80s at %v: %w", n, text, level, err)
}

// nodetool runs a command and returns its output.
func (n *node) nodetool(args ...string) (string, error) {
	if n.run == nil {
		return "", fmt.Errorf("%s is down", n)
	}
	return n.nodetoolAt(n.run.AdminAddress(), args...)
}

// nodetoolAt is nodetool for another goroutine, during which the node may be stopped. It takes the address of the admin endpoint.
func (n *node) nodetoolAt(address string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(harness.Context(n.rig.t), patience)
	defer cancel()
	out, code := site.ToolAt(ctx, address, args...)
	if code != 0 {
		return out, fmt.Errorf("%s, nodetool %s: %s", n, strings.Join(args, " "), out)
	}
	return out, nil
}

// files returns the paths of the node's files of a kind, sorted.
func (n *node) files(k *kind) (found []string) {
	var walk func(dir string)
	walk = func(dir string) {
		names, _ := n.disk.List(dir) // the node may have removed it
		for _, name := range names {
			name = path.Join(dir, name)
			if info, err := n.disk.Stat(name); err == nil && info.Dir {
				walk(name)
			} else if err == nil && kindOf(name) == k {
				found = append(found, name)
			}
		}
	}
	walk(dataDir)
	walk(otherDir)
	walk(logDir)
	return found
}
