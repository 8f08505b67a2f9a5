package metadata

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"path"

	"github.com/helenusdb/helenus/cql/schema"
)

// A member that has lost its folder founds a new cluster if it is a seed and all other members are down. Its real cluster is then called
// its rival. This file stops such a node when the rival calls, provided that the node has no rows to serve.

// mustYield reports whether this node must stop in favour of another cluster, whose answer is d. That comes from a caller or from a seed.
func (m *Machine) mustYield(d *discovery, calls bool) bool {
	switch {
	case m.isUnused(): // of two such nodes, exactly one yields
		return !d.Unused || bytes.Compare(m.state.Cluster.ID[:], d.Cluster.ID[:]) > 0
	case d.Unused || !calls:
		return false
	}
	return (m.founded || m.hadRival) && m.alone && m.belongsTo(d) && (m.opts.HasRows == nil || !m.opts.HasRows(m.state.Schema))
}

// isUnused reports whether this node has other seeds, has always been alone, and has never changed the schema.
func (m *Machine) isUnused() bool {
	return m.alone && m.hasOtherSeeds() && m.state.Schema.Epoch == m.opts.Base.Epoch
}

// yield stops the node. It marks the folder, so that an automatic restart does not serve the empty cluster again.
func (m *Machine) yield(rival netip.AddrPort) {
	m.life.Rival, m.life.NoRows = rival, true
	err := errors.Join(m.rivalled(), m.life.save())
	if m.isUnused() {
		err = UnusedError{err}
	}
	m.halt(err)
}

// UnusedError is the error of a node that stops in favour of a rival, if it has other seeds, has always been alone, and has
// never changed the schema. With an empty folder, such a node would join the rival.
type UnusedError struct{ error }

// reviewRival removes the mark of a rival from a folder that may have rows, or that has left the address which the rival called. The
// storage engine is not open yet. So a folder that an earlier version has marked counts as having rows if it has a user's table.
func (m *Machine) reviewRival() {
	self := m.self()
	if !m.life.Rival.IsValid() || self == nil || self.Internode == m.place().Internode && (m.life.NoRows || !hasUserTables(m.state.Schema)) {
		return
	}
	m.opts.Log.Warn("This node serves a cluster of its own, although another cluster of the same name has once called it. "+NamesakeAdvice,
		slog.Any("caller", m.life.Rival))
	m.life.Rival, m.life.NoRows, m.hadRival = netip.AddrPort{}, false, true
	if err := m.life.save(); err != nil {
		m.opts.Log.Warn("Cannot note that this node may serve: its next start may be refused", slog.Any("reason", err))
	}
}

func hasUserTables(s *schema.Snapshot) bool {
	for _, t := range s.ByID.All() {
		if !t.Virtual && !schema.IsSystem(t.Keyspace) {
			return true
		}
	}
	return false
}

// rivalled returns the error for a node that founded a new cluster while the existing cluster of the same name did not answer.
func (m *Machine) rivalled() error {
	return fmt.Errorf("this node began a new cluster, but %q exists already, and its node %v has called this one or is its seed. This node had "+
		"no rows then. Set its folder %s aside, and start it with --seeds %v. If it has lost its earlier folder, add "+
		"--replace-address %v, or the address that it had. To keep it as a cluster of its own, start it at another address. Rows in a folder "+
		"that was set aside can be loaded with %s FOLDER",
		m.opts.Self.Cluster, m.life.Rival, path.Clean(m.life.dir), m.life.Rival, m.place().Internode, loadCommand)
}
