package sweep

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

// template has the settings that all machines of one seed share.
type template struct {
	tokens                         int
	stableNames, hints, autoRepair bool
}

// machine is a node of the hurried operator. It has the same disk for all its life, but its address may change.
type machine struct {
	*node
	name string
	// id is the host id. It is empty until nodetool status has shown the node.
	id string
	// state has the two letters of nodetool status, and is empty if the node is not listed.
	state string
	// left says that the node has left the ring, or has failed to enter it. gone says that its disk no longer exists.
	left, gone bool
	// dismissed says that the operator has tried to take the node out of the ring. returned says that it was started after it had left.
	dismissed, returned bool
	// told collects the messages about this machine's folder, and loaded says that the operator has loaded that folder.
	told   site.Log
	loaded bool
	// starting is nil unless a start has begun and its outcome has not been taken.
	starting *startup
	scanner  diskScanner
}

// startup is a start in the background. err is set when done is closed.
type startup struct {
	cancel context.CancelFunc
	done   chan struct{}
	run    *localring.Process
	err    error
}

func (m *machine) String() string {
	return fmt.Sprintf("%s(%s %s)", m.name, m.cfg.DC, m.cfg.ListenAddress)
}

func runs(m *machine) bool       { return m.run != nil || m.starting != nil }
func isStarting(m *machine) bool { return m.starting != nil }
func isMember(m *machine) bool   { return m.id != "" && !m.left }
func serves(m *machine) bool     { return m.run != nil && !m.left }
func isDown(m *machine) bool     { return isMember(m) && !runs(m) }
func canRestart(m *machine) bool { return isDown(m) && !m.gone }
func canReturn(m *machine) bool  { return m.left && !m.gone && !m.returned && !runs(m) }

// all returns the machines that meet a condition.
func (o *operator) all(meets func(*machine) bool) []*machine {
	return slices.DeleteFunc(slices.Clone(o.machines), func(m *machine) bool { return !meets(m) })
}

// anyOf draws a machine that meets a condition, or returns nil.
func (o *operator) anyOf(meets func(*machine) bool) *machine { return oneOf(o.rand, o.all(meets)...) }

func (o *operator) newAddress() string {
	o.addresses++
	return fmt.Sprint("127.0.1.", o.addresses)
}

// newMachine sets up a machine with an empty disk.
func (o *operator) newMachine(dc, address string) *machine {
	cfg := config.Default()
	cfg.DC, cfg.ListenAddress, cfg.NumTokens, cfg.Console, cfg.CommitlogSegmentBytes = dc, address, o.template.tokens, false, 1<<20
	cfg.Tuning[tuning.HintedHandoff], cfg.Internode.AutoRepair = tuning.Bit(o.template.hints), o.template.autoRepair
	o.setWindow(cfg)
	m := &machine{node: &node{rig: o.rig, cfg: cfg, disk: vfs.NewMem(), awaitsCallers: true}, name: fmt.Sprint("n", len(o.machines)+1)}
	if o.template.stableNames {
		cfg.StableName = m.name
	}
	m.setHook(func(op vfs.Op, name string) error {
		if op == vfs.OpRemove {
			m.scanner.beforeRemoval(m.disk, name)
		}
		return nil
	})
	o.machines, o.nodes = append(o.machines, m), append(o.nodes, m.node)
	return m
}

// newMember sets up a machine that takes no other's place. Its tokens are drawn, so that a seed gives each row the same owners in each run.
func (o *operator) newMember(dc string) *machine {
	m := o.newMachine(dc, o.newAddress())
	for range o.template.tokens {
		m.cfg.InitialToken = append(m.cfg.InitialToken, fmt.Sprint(int64(o.rand.Uint64())))
	}
	return m
}

// boot begins to start a machine, with the members as its seeds. The machine gets a new address if another one runs at its own.
func (o *operator) boot(m *machine) {
	if slices.ContainsFunc(o.all(runs), func(other *machine) bool { return other.cfg.ListenAddress == m.cfg.ListenAddress }) {
		m.cfg.ListenAddress = o.newAddress()
	}
	var seeds []string
	for _, member := range o.all(isMember) {
		if !slices.Contains(seeds, member.cfg.ListenAddress) {
			seeds = append(seeds, member.cfg.ListenAddress)
		}
	}
	o.note("start %s", m)
	m.begin(seeds...)
}

// begin starts the node in the background, because a start may wait for the operator.
func (m *machine) begin(seeds ...string) {
	ctx, cancel := context.WithCancel(context.Background())
	s := &startup{cancel: cancel, done: make(chan struct{}), run: localring.NewProcess(m.rig.hosts.Dial)}
	m.cfg.Seeds, m.starting = seeds, s
	go func() {
		defer close(s.done)
		defer cancel()
		s.err = m.launch(ctx, s.run)
	}()
}

// awaitStart waits for a limited time until a start has ended, and reports whether the node runs then.
func (o *operator) awaitStart(m *machine, limit time.Duration) bool {
	if m.starting != nil {
		select {
		case <-m.starting.done:
		case <-time.After(limit):
		}
	}
	o.look()
	return m.run != nil
}

// exit takes the outcome of a start that has ended. It returns the error with which the process has exited since the last call, if any.
func (m *machine) exit() error {
	if s := m.starting; s != nil && isClosed(s.done) {
		if m.starting = nil; s.err != nil {
			s.run.Silence()
			return s.err
		}
		m.run = s.run
	}
	if m.run == nil {
		return nil
	}
	select {
	case err := <-m.run.Failed():
		m.kill()
		return err
	default:
		return nil
	}
}

// halt kills the node, even during its start.
func (m *machine) halt() {
	s := m.starting
	if s == nil {
		m.kill()
		return
	}
	s.run.Silence()
	files := m.disk.KillClone()
	s.cancel()
	<-s.done
	if m.starting = nil; s.err == nil {
		m.run = s.run
	}
	m.kill()
	m.disk = files
}

// takeDown kills a node or shuts it down.
func (o *operator) takeDown(m *machine) {
	if m.run != nil && o.chance(2) {
		o.note("stop %s", m)
		o.must(m.stop())
		return
	}
	o.note("kill %s", m)
	m.halt()
}
