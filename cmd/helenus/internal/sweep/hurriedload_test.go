package sweep

import (
	"github.com/helenusdb/helenus/cmd/helenus/internal/loader"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

// loadFolder does what helenus sstable load does with the data folder of a stopped node, and returns its output.
func loadFolder(stopped, target *node) (string, error) {
	var out logBuffer
	options := loader.Options{Nodes: []string{target.native.Load().String()}, Connections: 2, Consistency: cql.Quorum, Progress: func(loader.Counts) {}}
	err := loader.LoadNode(harness.Context(target.rig.t), stopped.disk, dataDir, loader.NodeOptions{Options: options, Out: &out})
	return out.String(), err
}
