package insight

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// listedPartitions is the length of each list in Largest.
const listedPartitions = 10

// Largest lists the partitions of the whole cluster that have the most bytes and the most tombstones.
type Largest struct {
	BySize       []Partition `json:"by_size,omitempty"`
	ByTombstones []Partition `json:"by_tombstones,omitempty"`
	// Unread is the sum of admin.LargestPartitions.Unread over all nodes.
	Unread  int64         `json:"unread"`
	Missing []admin.Asked `json:"missing,omitempty"`
}

// Partition has the highest figure that any replica has told, and the nodes that have listed the partition.
type Partition struct {
	operations.RankedPartition
	Table string   `json:"table"`
	Nodes []string `json:"nodes"`
}

// Largest asks all nodes for their largest partitions. The result shows keys, so the caller must check who may see it.
func (s *Service) Largest(ctx context.Context) (all Largest) {
	sizes, tombstones := partitions{}, partitions{}
	for _, t := range ask[admin.LargestPartitions](ctx, s, question{Largest: true}, answerTime) {
		if t.answer == nil {
			all.Missing = append(all.Missing, t.Asked)
			continue
		}
		all.Unread += t.answer.Unread
		for _, table := range t.answer.Tables {
			name := table.Keyspace + "." + table.Table
			sizes.add(name, t.Address, table.BySize)
			tombstones.add(name, t.Address, table.ByTombstones)
		}
	}
	all.BySize, all.ByTombstones = sizes.highest(), tombstones.highest()
	return all
}

func (s *Service) ownLargest(ctx context.Context, a admin.StatsArguments) (admin.LargestPartitions, error) {
	selected, err := a.Selector(s.o.Node.Schema())
	if err != nil {
		return admin.LargestPartitions{}, err
	}
	return s.o.Largest.Find(ctx, selected)
}

// partitions holds partitions by their table and key.
type partitions map[[2]string]Partition

func (ps partitions) add(table, node string, list []operations.RankedPartition) {
	for _, p := range list {
		id := [2]string{table, p.Key}
		p.Figure = max(p.Figure, ps[id].Figure)
		ps[id] = Partition{p, table, append(ps[id].Nodes, node)}
	}
}

func (ps partitions) highest() []Partition {
	return slices.SortedFunc(maps.Values(ps), func(a, b Partition) int {
		return cmp.Or(cmp.Compare(b.Figure, a.Figure), cmp.Compare(a.Table, b.Table), cmp.Compare(a.Key, b.Key))
	})[:min(len(ps), listedPartitions)]
}
