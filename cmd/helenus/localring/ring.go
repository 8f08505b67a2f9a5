// Package localring is a cluster whose nodes are in this process, each at an address of its own. They can be killed and revived, cut off and
// slowed down: for helenus demo and for tests. Its nouns are the Ring and the Node.
//
// Floor: above instance.
package localring

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/config"
	"github.com/helenusdb/helenus/cmd/helenus/instance"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options say what ring to make.
type Options struct {
	// Version is that of instance.Options.
	Version string
	// Nodes is how many there are at first, at 127.0.0.1, 127.0.0.2 and so on.
	Nodes int
	// Alone says that the ring will only ever have one node, which then starts faster.
	Alone bool
	// Dir has a folder for each node; "" keeps all in memory.
	Dir string
	// Native, Internode and Admin are the first ports to try; all nodes use the same ones. 0 means any port, but for
	// Admin it means no endpoint. A ring on disk uses exactly Internode, because the nodes have stored it.
	Native, Internode, Admin int
	// Set changes the settings of a node; nil leaves them.
	Set func(*config.Config) error
	// Hook, unless nil, can fail the file operations of nodes in memory.
	Hook func(node int, op vfs.Op, name string) error
	Log  *slog.Logger
}

// Ring is an in-process cluster. Its methods are not safe for concurrent use, but those of its nodes are.
type Ring struct {
	Nodes []*Node
	opts  Options
	last  int        // the number that was given last
	ports [kinds]int // their numbers, 0 for none
}

// Host returns the address of a node by its number, which counts from 1.
func Host(number int) string { return "127.0.0." + strconv.Itoa(number) }

// New binds the ports of a ring without starting it. Close releases them.
func New(o Options) (*Ring, error) {
	r := &Ring{opts: o}
	hosts := make([]string, o.Nodes)
	for i := range hosts {
		hosts[i] = Host(i + 1)
	}
	ports := make([]ports, len(hosts))
	for kind, first := range []int{native: o.Native, internode: o.Internode, operator: o.Admin} {
		if kind == internode && o.Alone || kind == operator && first == 0 {
			continue
		}
		taken, err := takePorts(hosts, first, kind == internode && o.Dir != "")
		if err != nil {
			closeAll(ports)
			return nil, err
		}
		r.ports[kind] = taken[0].number()
		for i, p := range taken {
			ports[i][kind] = p
		}
	}
	for i := range hosts {
		if err := r.grow(ports[i]); err != nil {
			closeAll(ports)
			return nil, err
		}
	}
	return r, nil
}

func closeAll(all []ports) {
	for i := range all {
		all[i].close()
	}
}

// grow adds a node that does not run yet.
func (r *Ring) grow(p ports) error {
	number := r.last + 1
	host := Host(number)
	cfg := config.Default()
	cfg.RPCAddress, cfg.ListenAddress = host, host
	cfg.NativePort = r.ports[native]
	if !r.opts.Alone {
		cfg.StoragePort = r.ports[internode]
		cfg.Seeds = []string{host}
		if len(r.Nodes) > 0 {
			cfg.Seeds = []string{r.Nodes[0].Host()}
		}
	}
	x := &Node{
		Number: number, cfg: cfg, ports: p, log: r.opts.Log,
		options: instance.Options{
			Version: r.opts.Version, NewCluster: true, Memory: r.opts.Dir == "", AdminAddress: host, AdminPort: r.ports[operator], AdminGiven: true, NoAdmin: r.ports[operator] == 0,
		},
	}
	if !r.opts.Alone {
		x.log = x.log.With(slog.Int("node", number))
	}
	if x.options.Memory {
		x.options.FS = vfs.NewMem()
		if hook := r.opts.Hook; hook != nil {
			x.options.FS = &vfs.Faulty{FS: x.options.FS, Hook: func(op vfs.Op, name string) error { return hook(number, op, name) }}
		}
	} else {
		cfg.DataDir = filepath.Join(r.opts.Dir, strconv.Itoa(number))
	}
	if r.opts.Set != nil {
		if err := r.opts.Set(cfg); err != nil {
			return err
		}
	}
	var err error
	if x.budget, err = instance.Share(cfg, r.opts.Nodes); err != nil {
		return err
	}
	r.last, r.Nodes = number, append(r.Nodes, x)
	return nil
}

// Start starts all nodes: the first, which begins the cluster, and then the others at once. It returns when they see each other.
func (r *Ring) Start(ctx context.Context) error {
	if err := r.Nodes[0].Start(ctx); err != nil {
		return err
	}
	if err := r.each(func(x *Node) error { return x.Start(ctx) }); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, 20*time.Second, errors.New("the nodes do not find each other"))
	defer cancel()
	for _, x := range r.Nodes {
		for len(r.Reached(x)) < len(r.Nodes)-1 {
			if backoff.Sleep(ctx, 5*time.Millisecond) != nil {
				return context.Cause(ctx)
			}
		}
	}
	return nil
}

// Last returns the highest number that a node was given.
func (r *Ring) Last() int { return r.last }

// each calls f for all nodes at once.
func (r *Ring) each(f func(*Node) error) error {
	errs := make([]error, len(r.Nodes))
	var wg sync.WaitGroup
	for i, x := range r.Nodes {
		wg.Go(func() { errs[i] = f(x) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// Reached returns the other nodes that x can reach.
func (r *Ring) Reached(x *Node) (others []*Node) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.run == nil || r.opts.Alone {
		return nil
	}
	s, err := x.run.Node.Status("")
	if err != nil {
		return nil
	}
	for _, m := range s.Members {
		for _, other := range r.Nodes {
			if m.Up && other != x && m.Address == other.Host() {
				others = append(others, other)
			}
		}
	}
	return others
}

// Add starts one more node, which takes over its share of the data.
func (r *Ring) Add(ctx context.Context) (*Node, error) {
	host := Host(r.last + 1)
	var taken ports
	for kind, number := range r.ports {
		if number == 0 {
			continue
		}
		var err error
		if taken[kind], err = takePort(host, number); err != nil {
			taken.close()
			return nil, err
		}
	}
	if err := r.grow(taken); err != nil {
		taken.close()
		return nil, err
	}
	x := r.Nodes[len(r.Nodes)-1]
	if err := x.Start(ctx); err != nil {
		taken.close()
		r.Nodes = r.Nodes[:len(r.Nodes)-1]
		return nil, err
	}
	return x, nil
}

// Remove decommissions a running node.
func (r *Ring) Remove(ctx context.Context, x *Node) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.run.Node.Decommission(ctx, false); err != nil {
		return err
	}
	r.Nodes = slices.DeleteFunc(r.Nodes, func(y *Node) bool { return y == x })
	return x.closeLocked()
}

// Kill kills all nodes. The ring cannot be restarted.
func (r *Ring) Kill() error {
	return r.each(func(x *Node) error {
		x.mu.Lock()
		defer x.mu.Unlock()
		defer x.ports.close()
		return x.killLocked()
	})
}

// Close shuts all nodes down cleanly. The ring cannot be restarted.
func (r *Ring) Close() error {
	for _, x := range r.Nodes {
		x.Heal() // or it would wait for the others
	}
	return r.each(func(x *Node) error {
		x.mu.Lock()
		defer x.mu.Unlock()
		return x.closeLocked()
	})
}
