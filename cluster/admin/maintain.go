package admin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
)

// Maintainer is what the smaller verbs about tables and settings need of a node.
type Maintainer interface {
	// Setting returns a setting that can change at run time, by its name in cassandra.yaml. SetSetting changes it
	// until the next start. Sizes are KiB, and true is 1.
	Setting(name string) (int, error)
	SetSetting(name string, value int) error
	SetCompactionThresholds(t *schema.Table, low, high int) error
	RebuildIndex(ctx context.Context, t *schema.Table, name string) error
	// DataPaths returns the folders of a table, or of an index's table.
	DataPaths(t *schema.Table) []string
	// KeySample returns the tokens of a sample of the partitions on disk whose primary replica is this node.
	KeySample() []string
	// ViewBuildStatus returns STARTED, SUCCESS or UNKNOWN for each node, by its address.
	ViewBuildStatus(ctx context.Context, keyspace, view string) (map[string]string, error)
	ReplayBatches() error
}

// Setting is the arguments and the answer of getsetting and setsetting.
type Setting struct {
	Name  string `json:"name"`
	Value int    `json:"value"`
}

func getSetting(_ context.Context, n Node, a Setting) (_ any, err error) {
	a.Value, err = n.Setting(a.Name)
	return a, err
}

func setSetting(_ context.Context, n Node, a Setting) (any, error) {
	return nil, n.SetSetting(a.Name, a.Value)
}

// storedTable returns the table that the arguments name.
func (a *TableArguments) storedTable(n Node) (*schema.Table, error) {
	if t := n.Schema().Table(a.Keyspace, a.Table); t != nil && !t.Virtual {
		return t, nil
	}
	return nil, Argument(unknownTable, a.Keyspace, a.Table)
}

// ThresholdArguments are those of setcompactionthreshold.
type ThresholdArguments struct {
	TableArguments
	Thresholds
}

func setThresholds(_ context.Context, n Node, a ThresholdArguments) (any, error) {
	t, err := a.storedTable(n)
	switch {
	case err != nil:
		return nil, err
	case a.Low > a.High:
		return nil, Argument("Min threshold cannot be greater than max.")
	case a.High == 0:
		return nil, Refused("Disabling compaction by setting min_compaction_threshold or max_compaction_threshold to 0 is deprecated, " +
			"set the compaction strategy option 'enabled' to 'false' instead or use the nodetool command 'disableautocompaction'.")
	case a.Low < 2:
		return nil, Argument("Min threshold must be at least 2")
	}
	return nil, n.SetCompactionThresholds(t, a.Low, a.High)
}

// IndexArguments are those of rebuild_index. An index may be named as table.index.
type IndexArguments struct {
	TableArguments
	Indexes []string `json:"indexes"`
}

func rebuildIndex(ctx context.Context, n Node, a IndexArguments) (any, error) {
	t, err := a.storedTable(n)
	for i := 0; i < len(a.Indexes) && err == nil; i++ {
		name := strings.TrimPrefix(a.Indexes[i], t.Name+".")
		if t.Index(name) == nil {
			return nil, Argument("%s.%s has no index %s", t.Keyspace, t.Name, name)
		}
		err = n.RebuildIndex(ctx, t, name)
	}
	return nil, err
}

// checkTables only checks that tables exist, for verbs whose goal is always met.
func checkTables(_ context.Context, n Node, a Names) (any, error) {
	_, err := a.find(n.Schema(), Refused)
	return nil, err
}

// DataPaths is the answer to datapaths: folders by keyspace and table.
type DataPaths map[string]map[string][]string

func dataPaths(_ context.Context, n Node, a StatsArguments) (any, error) {
	all, err := (&Names{}).find(n.Schema(), Argument)
	out := DataPaths{}
	for _, base := range all {
		for _, t := range append(n.IndexTables(base), base) {
			if len(a.Names) > 0 && !slices.Contains(a.Names, t.Keyspace) && !slices.Contains(a.Names, t.Keyspace+"."+t.Name) {
				continue
			}
			if out[t.Keyspace] == nil {
				out[t.Keyspace] = map[string][]string{}
			}
			out[t.Keyspace][t.Name] = n.DataPaths(t)
		}
	}
	return out, err
}

// KeySample is the answer to rangekeysample.
type KeySample struct {
	Tokens []string `json:"tokens"`
}

func keySample(_ context.Context, n Node, _ Nothing) (any, error) {
	return KeySample{n.KeySample()}, nil
}

func viewBuildStatus(ctx context.Context, n Node, a TableArguments) (any, error) {
	return n.ViewBuildStatus(ctx, a.Keyspace, a.Table)
}

func replayBatches(_ context.Context, n Node, _ Nothing) (any, error) { return nil, n.ReplayBatches() }

// DisableArguments are those of disablebinary.
type DisableArguments struct {
	// Force closes the connections without answering the requests in flight.
	Force bool `json:"force,omitempty"`
}

func disableNative(ctx context.Context, n Node, a DisableArguments) (any, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if a.Force {
		cancel()
	}
	err := n.SwitchNative(ctx, false)
	if a.Force && errors.Is(err, context.Canceled) {
		err = nil
	}
	return nil, err
}
