package sweep

import (
	"errors"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/loader"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/sstable"
)

func loadInto(target *node) loader.Options {
	return loader.Options{Nodes: []string{target.native.Load().String()}, Connections: 2, Consistency: cql.Quorum, Progress: func(loader.Counts) {}}
}

// tooOld matches the name of a table for which a load has found the folder too old.
var tooOld = regexp.MustCompile(`even if deleted rows come back, add --only (\S+) --force`)

// loadFolder does what helenus sstable load does with the data folder of a stopped node, and returns its output. If the only failures are
// tables for which the folder is too old, it follows the advice to force those.
func loadFolder(stopped, target *node) (string, error) {
	var out site.Log
	o := loader.NodeOptions{Options: loadInto(target), Out: &out}
	err := loader.LoadNode(harness.Context(target.rig.t), stopped.disk, dataDir, o)
	for _, match := range tooOld.FindAllStringSubmatch(out.String(), -1) {
		o.Only, o.Force = append(o.Only, match[1]), true
	}
	if o.Force && len(o.Only) == out.Count("Failed:") {
		err = loader.LoadNode(harness.Context(target.rig.t), stopped.disk, dataDir, o)
	}
	if errors.Is(err, loader.ErrDiffering) { // the operator keeps the cluster's values
		err = nil
	}
	return out.String(), err
}

// advisedSnapshot matches the keyspace and the name of a snapshot that a line of the log advises to load.
var advisedSnapshot = regexp.MustCompile(loadWords + `.* table=(\w+)\.t snapshot=(\S+)`)

// loadSnapshots loads the snapshots for which a machine's log has named the command.
func (o *operator) loadSnapshots(m *machine) {
	for _, advice := range advisedSnapshot.FindAllStringSubmatch(m.log.String(), -1) {
		o.note("load the snapshot %s of %s", advice[2], m)
		options, readers := loadInto(o.anyOf(serves).node), map[string]*sstable.Reader{}
		options.Keyspace, options.Table = advice[1], "t"
		wanted := func(name string) bool {
			return strings.Contains(name, advice[2]) && strings.HasSuffix(name, "-Data.db")
		}
		for _, s := range sightingsBelow(m.disk, path.Join(dataDir, advice[1]), wanted) {
			if o.ledger[s.number].excuseLoad(); readers[s.file] == nil {
				d, _, err := sstable.ParseFile(path.Base(s.file))
				o.must(err)
				readers[s.file], err = sstable.Open(m.disk, path.Dir(s.file), d)
				o.must(err)
			}
		}
		_, err := loader.Load(harness.Context(o.t), slices.Collect(maps.Values(readers)), options)
		for _, r := range readers {
			r.Close()
		}
		o.must(err)
	}
}
