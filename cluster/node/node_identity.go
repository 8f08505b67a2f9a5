package node

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/vfs"
)

// openMetadata opens the metadata log, which also holds the node's identity.
func (n *Node) openMetadata(random *rand.Rand) (*metadata.Service, error) {
	o := &n.opts
	r := metadata.Register{
		Cluster: o.ClusterName, Partitioner: o.Partitioner.Class(), NumTokens: o.NumTokens, Copies: o.TokensForRF, Format: format.Newest,
		Node: metadata.NodeRecord{Internode: o.Internode, Native: o.Native, DC: o.DC, Rack: o.Rack}, SettlesDebts: true,
	}
	for _, s := range o.InitialTokens {
		t, err := o.Partitioner.Parse(s)
		if err != nil {
			return nil, fmt.Errorf("initial_token: %q is not a token of %s", s, o.Partitioner.Class())
		}
		r.Node.Tokens = append(r.Node.Tokens, o.Partitioner.Format(t))
	}
	m := metadata.Options{
		FS: o.FS, Path: path.Join(o.Dir, metadataName), Folder: n.folder, Base: schema.NewSnapshot(system.Keyspaces()...), Self: r, Applied: n.applied,
		HasData: n.hasData, HasRows: n.hasRows, ChecksLogins: o.ChecksLogins, NoPeers: o.Peers == nil, Wall: n.clock.Wall, Log: o.Log,
		HasInitFiles: o.HasInitFiles, Admission: o.Admission, AuthFollowsRing: o.AuthFollowsRing, RackUnknown: o.RackUnknown,
		RackNamed: o.RackNamed,
		Writes: func() uint64 {
			if n.stage.reached(stageAssembled) {
				return n.engine.Writes()
			}
			return 0
		},
	}
	if p := o.Peers; p != nil {
		m.Seeds, m.Listen, m.JoinWithoutData, m.Replace, m.StayOutside = p.Seeds, p.Listen, p.JoinWithoutData, p.Replace, p.StayOutside
		m.StableName, m.StayInDefaultRack, m.Rejoins = p.StableName, p.StayInDefaultRack, p.Rejoins
		m.SeedsByName, m.NamedSeeds = p.SeedsByName, p.NamedSeeds
		m.Up, m.Halt = n.net.Alive, func(err error) {
			// A node without peers and tables has nothing to fence off, and must still read its roles to find out whether it may start anew.
			if _, unused := errors.AsType[metadata.UnusedError](err); !unused {
				n.life.Expel()
			}
			if !n.disks.dying.Swap(true) {
				n.disks.halts <- Halt{Err: err, Die: true}
			}
		}
		m.Older = func() {
			if err := n.noteOldCopy(); err != nil {
				m.Halt(err)
			}
		}
		m.Joining = func(id schema.UUID) { n.peers.Join(id) }
	}
	return metadata.Open(m, n.net, random)
}

// Registered reads a node's data folder, and returns the internode address under which that node is registered in its cluster. It returns
// false unless the node is a member of a cluster with several nodes.
func Registered(fsys vfs.FS, dir string) (netip.AddrPort, bool) {
	// Errors are ignored here, because Open reports them.
	log, _ := metadata.ReadLog(fsys, path.Join(dir, metadataName), schema.NewSnapshot(system.Keyspaces()...))
	// If the folder holds a snapshot to restore, Open will use the snapshot's metadata.
	if r, _ := findNodeRestore(fsys, dir); r != nil && r.node != nil {
		log = r.node.Log
	}
	if log == nil || len(log.State.Topology.Nodes()) < 2 || log.State.Node(log.Host) == nil {
		return netip.AddrPort{}, false
	}
	return log.State.Node(log.Host).Internode, true
}

// Identity is what a node cannot change after its first start. A field is empty if it is not known.
type Identity struct {
	Cluster, DC, Rack string
	Tokens            int
}

// SavedIdentity returns the identity in a data folder. It is empty if the folder is new or cannot be read.
func SavedIdentity(fsys vfs.FS, dir string) (id Identity) {
	// Errors are ignored here, because Open reports them.
	if log, _ := metadata.ReadLog(fsys, path.Join(dir, metadataName), schema.NewSnapshot(system.Keyspaces()...)); log != nil {
		id.Cluster = log.State.Cluster.Name
		if self := log.State.Node(log.Host); self != nil {
			id.DC, id.Rack, id.Tokens = self.DC, self.Rack, len(self.Tokens)
		}
	}
	return id
}

// findSelf returns this node's record with its current addresses. It fails if the options contradict the stored data.
func (n *Node) findSelf(s *metadata.State) (*ring.Node, error) {
	known := s.Node(n.meta.HostID())
	if known == nil {
		return nil, fmt.Errorf("the cluster does not know this node any more (%w), and it can join again only with a new, empty folder and another member among its seeds. %s",
			metadata.ErrRemoved, metadata.SetAsideAdvice(n.opts.Dir))
	}
	if err := n.opts.fits(s, known); err != nil {
		return nil, err
	}
	if known.Rack != n.opts.Rack {
		n.opts.Log.Warn("This node stays in its first rack", slog.String("given", n.opts.Rack), slog.String("rack", known.Rack))
	}
	self := *known
	self.Internode, self.Native = n.opts.Internode, n.opts.Native
	return &self, nil
}

// This method returns an error if the stored data was created with different options. The parameter "known" is this node's record in the
// cluster metadata, or nil if the node is not registered yet.
func (o *Options) fits(s *metadata.State, known *ring.Node) error {
	switch {
	case s.Cluster.Name != o.ClusterName:
		return fmt.Errorf("saved cluster name %q does not match configured name %q. A cluster keeps its name, so set cluster_name to the saved one. "+
			"An import takes the name from --cluster-name", s.Cluster.Name, o.ClusterName)
	case s.Cluster.Partitioner != o.Partitioner.Class():
		return fmt.Errorf("the data was written with partitioner %s, but %s is configured", s.Cluster.Partitioner, o.Partitioner.Class())
	case known == nil:
		return nil
	case known.DC != o.DC:
		return fmt.Errorf("cannot start the node in data center %s: it was in %s before", o.DC, known.DC)
	case known.Rack != o.Rack && o.peers().StableName == "" && !o.RackUnknown: // those nodes may have chosen their rack
		return fmt.Errorf("cannot start the node in rack %s: it was in %s before", o.Rack, known.Rack)
	case len(known.Tokens) == 0 || s.MoveOf(known.ID) != nil: // the node gets its tokens when it enters the ring
		return nil
	case o.KeepTokens:
		return nil
	case len(known.Tokens) != o.NumTokens:
		return fmt.Errorf("cannot change the number of tokens from %d to %d", len(known.Tokens), o.NumTokens)
	}
	// The tokens are compared only if the cluster has never had a move, because nodetool move changes tokens.
	if saved := ringview.TokenTexts(o.Partitioner, known); len(o.InitialTokens) > 0 && s.LastMove == 0 {
		given := slices.Clone(o.InitialTokens)
		slices.Sort(given)
		slices.Sort(saved)
		if !slices.Equal(given, saved) {
			return fmt.Errorf("cannot change the tokens from %v to %v", saved, given)
		}
	}
	return nil
}

// Fits returns the error with which a start would refuse the given options, because the node's data were created with other ones.
func (n *Node) Fits(o *Options) error {
	s := n.view.Metadata()
	return o.fits(s, s.Node(n.self.ID))
}

// openClock creates the node's clock, using the clock state that the previous run has saved in the data folder. It returns the time at
// which the node last ran.
func (n *Node) openClock() (lastRan time.Time) {
	o := clock.Options{Wall: n.opts.Wall, Member: n.opts.Peers != nil}
	if n.opts.Dir != "" {
		var err error
		if o.Past, err = clock.ReadPast(n.opts.FS, n.opts.Dir); err != nil && !crypt.IsKeyError(err) { // a missing key ends the start
			n.opts.Log.Warn("The time of the last run is lost, so a clock that is behind it goes unnoticed", slog.Any("reason", err))
		}
	}
	n.clock = clock.New(o)
	if left := n.clock.Doubted(); left > 0 && !o.Member {
		n.opts.Log.Warn("The clock shows a long absence, and may be wrong. For now, the node keeps the data that have expired meanwhile. "+
			"Correct the clock, or run nodetool acceptclock if it is right", slog.Duration("for", left.Round(time.Minute)))
	}
	return time.UnixMicro(o.Past.Own)
}

// noteOldCopy handles a node that was started from an outdated copy of its data folder. If the metadata service has detected such a start,
// noteOldCopy marks all of the node's data as possibly incomplete.
func (n *Node) noteOldCopy() error {
	if !n.meta.Lost() {
		return nil
	}
	if err := n.gaps.LoseAll(refill.OldCopy, n.lastRan); err != nil {
		return err
	}
	if n.stage.reached(stageAssembled) {
		if err := n.engine.Notices().OrderAll(notice.Lost); err != nil {
			return err
		}
	}
	return n.meta.Recouped()
}

// hasData reports whether a joining node must copy data from the other nodes. That is necessary if the cluster has roles or any user
// table. An empty table counts too, because clients can write to it at any moment.
func (n *Node) hasData(s *schema.Snapshot) bool {
	assembled := n.stage.reached(stageAssembled)
	for _, t := range s.ByID.All() {
		if !t.Virtual && !schema.IsSystem(t.Keyspace) || t.Keyspace == "system_auth" && assembled && n.engine.Holds(t.ID) {
			return true
		}
	}
	return false
}

// hasRows reports whether a user's table has rows on this node. While the storage engine is not open, each such table may have some.
func (n *Node) hasRows(s *schema.Snapshot) bool {
	assembled := n.stage.reached(stageAssembled)
	for _, t := range s.ByID.All() {
		if !t.Virtual && !schema.IsSystem(t.Keyspace) && (!assembled || n.engine.Holds(t.ID)) {
			return true
		}
	}
	return false
}
