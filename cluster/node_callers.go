package cluster

import (
	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/sampling"
)

// The packages that use a Node declare interfaces whose methods are implemented by different parts of the node. This file combines the
// parts into values that implement those interfaces.

// Backend is the data and the schema of a node, as statements need them. It implements exec.Writer.
type Backend struct {
	*core
	*proxy
	*schemaService
	*truncator
	*gossipService
	*settingsService
}

// Backend returns the parts of the node that carry out statements.
func (n *Node) Backend() *Backend {
	return &Backend{n.core, n.Proxy, n.Schemas, n.Truncator, n.Gossiper, n.Settings}
}

// AdminParts returns, for each group of nodetool commands, the parts of the node that carry those commands out.
func (n *Node) AdminParts() admin.Parts {
	return admin.Parts{
		admin.Archiver(struct {
			*tableOps
			*schemaService
		}{n.Tables, n.Schemas}),
		admin.Capturer(n.Tables),
		admin.Changer(struct {
			*Node
			*gossipService
			*core
		}{n, n.Gossiper, n.core}),
		admin.Compactor(n.Tables),
		admin.Scrubber(n.Tables),
		admin.Feeder(n.Feeds),
		admin.HintKeeper(n.Hints),
		admin.Maintainer(struct {
			*Node
			*tableOps
			*viewBuilder
			*core
		}{n, n.Tables, n.Views, n.core}),
		admin.Meter(struct {
			*reporter
			*proxy
		}{n.Reporter, n.Proxy}),
		admin.Mover(n.Members),
		admin.Repairer(n.Repairs),
		admin.Reporter(n.Reporter),
		admin.Ringer(struct {
			*reporter
			*gossipService
			*tableOps
			*core
		}{n.Reporter, n.Gossiper, n.Tables, n.core}),
		admin.Sampler(struct {
			*sampling.Service
			*core
		}{n.Sampling, n.core}),
		admin.Snapshotter(n.Tables),
		admin.Switches(struct {
			*settingsService
			*gossipService
			*clientService
		}{n.Settings, n.Gossiper, n.Clients}),
		admin.Timekeeper(n.Clocks),
		admin.Tuner(n.Settings),
	}
}
