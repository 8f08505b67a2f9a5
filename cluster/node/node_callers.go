package node

import (
	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/admin/sampling"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/gossip/gossippart"
	"github.com/helenusdb/helenus/cluster/requests/clients"
	"github.com/helenusdb/helenus/cluster/requests/proxy"
	"github.com/helenusdb/helenus/cluster/tables/schemachange"
	"github.com/helenusdb/helenus/cluster/tables/tableops"
	"github.com/helenusdb/helenus/cluster/tables/truncation"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cluster/tables/viewcheck"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner/exec"
)

// The packages that use a Node declare interfaces whose methods are implemented by different parts of the node. This file combines the
// parts into values that implement those interfaces.

// Backend is the data and the schema of a node, as statements need them. It implements exec.Writer.
type Backend struct {
	stamps
	*ringview.View
	*proxy.Proxy
	*schemachange.Changer
	*truncation.Truncator
	*gossippart.Gossiper
	*settingsService
}

// Statements look for these interfaces at run time, and would silently do without them.
var _ interface {
	exec.Router
	exec.StoredReader
	exec.Splitter
	exec.TimestampReader
	exec.UnsyncedWriter
} = (*Backend)(nil)

// stamps gives statements their timestamps, time UUIDs and tokens.
type stamps struct {
	clock       *clock.Clock
	uuids       *clock.UUIDs
	partitioner token.Partitioner
}

// TimeUUID implements exec.Writer.
func (s *stamps) TimeUUID() schema.UUID { return s.uuids.Next() }

// Timestamp implements exec.Writer.
func (s *stamps) Timestamp(now int64) int64 { return s.clock.TimestampAt(now) }

// Partitioner returns the cluster's partitioner.
func (s *stamps) Partitioner() token.Partitioner { return s.partitioner }

// Backend returns the parts of the node that carry out statements.
func (n *Node) Backend() *Backend {
	return &Backend{stamps{n.clock, n.uuids, n.opts.Partitioner}, n.view, n.Proxy, n.Schemas, n.Truncator, n.Gossiper, n.Settings}
}

// AdminParts returns, for each group of nodetool commands, the parts of the node that carry those commands out.
func (n *Node) AdminParts() admin.Parts {
	tables := struct {
		*tableops.Service
		*localdata.Store
		operations.Schemer
	}{n.Tables, n.store, n.view}
	return admin.Parts{
		admin.Archiver(struct {
			*tableops.Service
			*schemachange.Changer
		}{n.Tables, n.Schemas}),
		admin.Capturer(n.Tables),
		admin.Changer(struct {
			*Node
			*gossippart.Gossiper
			*lifetime.Lifetime
		}{n, n.Gossiper, n.life}),
		admin.Compactor(tables),
		admin.Scrubber(tables),
		admin.Feeder(n.Feeds),
		admin.HintKeeper(n.Hints),
		admin.Maintainer(struct {
			*Node
			*tableops.Service
			*viewbuild.Builder
			*localdata.Store
		}{n, n.Tables, n.Views, n.store}),
		admin.Meter(n.Reporter),
		admin.Mover(n.Members),
		admin.Repairer(struct {
			*repairpart.Service
			operations.Schemer
		}{n.Repairs, n.view}),
		admin.Reporter(struct {
			*report.Reporter
			*localdata.Store
			operations.Schemer
		}{n.Reporter, n.store, n.view}),
		admin.Ringer(struct {
			*report.Reporter
			*gossippart.Gossiper
			*tableops.Service
			operations.Schemer
		}{n.Reporter, n.Gossiper, n.Tables, n.view}),
		admin.Sampler(struct {
			*sampling.Service
			operations.Schemer
		}{n.Sampling, n.view}),
		admin.Snapshotter(tables),
		admin.Switches(struct {
			*settingsService
			*gossippart.Gossiper
			*clients.Service
		}{n.Settings, n.Gossiper, n.Clients}),
		admin.Timekeeper(n.Clocks),
		admin.Tuner(n.Settings),
		admin.Undoer(n.Tables),
		admin.ViewChecker(struct {
			*viewcheck.Checker
			operations.Schemer
		}{n.ViewChecks, n.view}),
	}
}

// Schema returns the current schema.
func (n *Node) Schema() *schema.Snapshot { return n.view.Schema() }

// HasPeers reports whether the cluster has other nodes.
func (n *Node) HasPeers() bool { return n.view.HasPeers() }

// Datacenters returns the names of all data centers.
func (n *Node) Datacenters() []string { return n.view.Datacenters() }

// Clock returns the node's clock.
func (n *Node) Clock() *clock.Clock { return n.clock }

// FlushLog waits until all writes so far would survive a kill of the process. Every message to a client or a peer is held back until then.
// So nobody sees a write, a Paxos promise or a counter value that a restart would lose. An error means that the commit log has failed and
// nothing may be sent.
func (n *Node) FlushLog() error {
	if n.stage.reached(stageAssembled) {
		return n.engine.FlushLog()
	}
	return nil
}

// Partitioner returns the cluster's partitioner.
func (n *Node) Partitioner() token.Partitioner { return n.opts.Partitioner }

// SetFacts sets the node's Facts.
func (n *Node) SetFacts(f report.Facts) { n.facts.Store(&f) }

// Retiring reports whether the node is leaving its cluster, and so must not take clients.
func (n *Node) Retiring() bool { return n.life.Retiring() }
