package localring

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/faultnet"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/dialer"
	"github.com/helenusdb/helenus/internal/longlock"
)

// Node is one node of a Ring. It keeps its data and ports while it is down.
type Node struct {
	Number  int // counted from 1
	cfg     *config.Config
	options instance.Options
	budget  instance.Budget
	ports   ports
	dial    dialer.Func
	disk    slowDisk
	log     *slog.Logger

	mu  longlock.Mutex     // guards the rest
	run *instance.Instance // nil while the node is down
	// The network "peers" carries the node's connections with other nodes, and "clients" carries its connections with clients. Each start
	// creates both networks anew.
	peers, clients *faultnet.Network
	// This flag is set when the node is killed. It silences the log of the killed instance.
	dead *atomic.Bool
}

// Host returns the address of the node without a port.
func (x *Node) Host() string { return x.cfg.ListenAddress }

// Address returns where clients connect to.
func (x *Node) Address() netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr(x.cfg.RPCAddress), uint16(x.cfg.NativePort))
}

// AdminPort returns the port of the node's admin endpoint, or 0 if it has none.
func (x *Node) AdminPort() int { return x.options.AdminPort }

// ConsoleURL returns the URL of the node's web console. It returns "" if the node is down or has no console.
func (x *Node) ConsoleURL() (url string) {
	x.with(func() { url = x.run.ConsoleURL() })
	return url
}

// Inside begins to serve clients in this process, which need no login. It returns nil if the node is down.
func (x *Node) Inside() (inside *instance.Insider) {
	x.with(func() { inside = x.run.Inside() })
	return inside
}

// Datacenter returns the name of the node's data center.
func (x *Node) Datacenter() string { return x.cfg.DC }

// Runs reports whether the node runs.
func (x *Node) Runs() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.run != nil
}

// Failed returns a channel that receives any error which would end the node's process. It returns nil if the node is down.
func (x *Node) Failed() (c <-chan error) {
	x.with(func() { c = x.run.Failed() })
	return c
}

// Start starts the node with its existing data, and returns when the node serves clients. It does nothing if the node is already running.
func (x *Node) Start(ctx context.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.run != nil {
		return nil
	}
	x.peers, x.clients = faultnet.New(x.dial), faultnet.New(x.dial)
	x.options.Dial, x.options.Listen, x.options.Disk = x.peers.Dial, x.listen, x.disk.wrap
	x.dead = new(atomic.Bool)
	run, err := instance.Launch(ctx, x.cfg, &x.options, &x.budget, slog.New(mortal{x.log.Handler(), x.dead}))
	if err != nil {
		return fmt.Errorf("node %d: %w", x.Number, err)
	}
	if err := run.Accept(); err != nil {
		return errors.Join(err, run.Close())
	}
	x.run = run
	return nil
}

// listen opens one of the node's ports.
func (x *Node) listen(address string) (net.Listener, error) {
	for kind, p := range x.ports {
		if p == nil || p.address.String() != address {
			continue
		}
		l, err := p.listen()
		if err != nil {
			return nil, err
		}
		switch kind {
		case native:
			l = x.clients.Listener(l)
		case internode:
			l = x.peers.Listener(l)
		}
		return l, nil
	}
	return nil, fmt.Errorf("node %d has no port %s", x.Number, address)
}

// Kill stops the node as if its process were killed. The node does not notify its peers or clients.
func (x *Node) Kill() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.killLocked()
}

func (x *Node) killLocked() error {
	if x.run == nil {
		return nil
	}
	run := x.run
	x.run = nil
	x.dead.Store(true)
	x.peers.Cut()
	x.clients.Cut()
	x.disk.set(0)
	return run.Kill()
}

// Flush writes the memtables of a keyspace to SSTables, so that the data show up in the node's load. It does nothing if the node is down.
func (x *Node) Flush(ctx context.Context, keyspace string) (err error) {
	x.with(func() {
		if ks := x.run.Node.Schema().Keyspaces.At(keyspace); ks != nil {
			err = x.run.Node.Tables.Flush(ctx, slices.Collect(ks.Tables.Values()))
		}
	})
	return err
}

// CutOff blocks all traffic between the node and the other nodes, without closing any connection. Clients can still reach the node.
func (x *Node) CutOff() { x.with(func() { x.peers.Pull() }) }

// IsCutOff reports whether the node is cut off.
func (x *Node) IsCutOff() (cut bool) {
	x.with(func() { cut = !x.peers.Plugged() })
	return cut
}

// Slow delays everything that clients and peers send to the node by d. The node goes on serving its clients, however slowly.
func (x *Node) Slow(d time.Duration) {
	x.with(func() {
		x.peers.Slow(d)
		x.clients.Slow(d)
		x.run.Node.Health.KeepServing(d > 0)
	})
}

// SlowLink delays everything that the other nodes send to the node by d. Clients still reach it quickly.
func (x *Node) SlowLink(d time.Duration) { x.with(func() { x.peers.Slow(d) }) }

// SlowDisk delays each read, write and sync of the node's files by d.
func (x *Node) SlowDisk(d time.Duration) { x.disk.set(d) }

// Unprotect makes the node stop looking for sick disks and links until its next start.
func (x *Node) Unprotect() { x.with(func() { x.run.Node.Health.TurnOff() }) }

// Heal undoes CutOff, Slow, SlowLink and SlowDisk.
func (x *Node) Heal() {
	x.disk.set(0)
	x.with(func() {
		x.peers.Slow(0)
		x.clients.Slow(0)
		x.peers.Plug()
		x.run.Node.Health.KeepServing(false)
	})
}

// This method calls f unless the node is down.
func (x *Node) with(f func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.run != nil {
		f()
	}
}

// closeLocked shuts the node down cleanly and releases its ports.
func (x *Node) closeLocked() (err error) {
	if x.run != nil {
		err = errors.Join(x.run.Finish(), x.run.Close())
		x.run = nil
	}
	x.ports.close()
	return err
}

// mortal is a log handler that goes silent when its node is killed, as a real process would.
type mortal struct {
	slog.Handler
	dead *atomic.Bool
}

// Enabled implements slog.Handler.
func (m mortal) Enabled(ctx context.Context, l slog.Level) bool {
	return !m.dead.Load() && m.Handler.Enabled(ctx, l)
}

// WithAttrs implements slog.Handler.
func (m mortal) WithAttrs(attrs []slog.Attr) slog.Handler {
	return mortal{m.Handler.WithAttrs(attrs), m.dead}
}

// WithGroup implements slog.Handler.
func (m mortal) WithGroup(name string) slog.Handler { return mortal{m.Handler.WithGroup(name), m.dead} }
