package console

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/metrics"
	"github.com/helenusdb/helenus/cql/latency"
)

// Node is what the console asks of a node. Only Sample shows keys, and nothing changes the node.
type Node interface {
	Status(keyspace string) (admin.Status, error)
	Tokens() []admin.RingToken
	DescribeCluster() admin.Cluster
	NetStats() admin.NetStats
	Repairs() []admin.RepairSession
	Info() (admin.Info, error)
	CompactionStats() (admin.CompactionStats, error)
	Metrics() *metrics.Node
	Sample(ctx context.Context, s admin.Sampling) (admin.Samples, error)
}

const (
	// listed is the length of the lists of hot and large partitions.
	listed     = 8
	sampleTime = 3 * time.Second
)

type nodeView struct {
	Cluster string `json:"cluster"`
	Address string `json:"address"`
	Logins  bool   `json:"logins"`
}

func (k *call) node() nodeView {
	m := k.opts.Node.Metrics()
	return nodeView{m.Cluster, m.Self.Address, k.opts.Superuser != nil}
}

type clusterView struct {
	admin.Ring
	Partitioner string                  `json:"partitioner"`
	Keyspaces   []admin.Replication     `json:"keyspaces"`
	Streams     []admin.Stream          `json:"streams,omitempty"`
	Repairs     []admin.RepairSession   `json:"repairs"`
	Migration   admin.MigrationProgress `json:"migration,omitzero"`
}

func (k *call) cluster(_ context.Context, a admin.KeyspaceArguments) (clusterView, error) {
	n := k.opts.Node
	status, err := n.Status(a.Keyspace)
	d := n.DescribeCluster()
	return clusterView{admin.Ring{Status: status, Tokens: n.Tokens()}, d.Partitioner, d.Keyspaces, n.NetStats().Streams, n.Repairs(), k.opts.Migration()}, err
}

// tableSize is what a table takes on this node, in bytes.
type tableSize struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	Disk     int64  `json:"disk"`
	SSTables int64  `json:"sstables"`
	Memtable int64  `json:"memtable"`
	// Largest is the largest partition in its SSTables.
	Largest int64 `json:"largest"`
}

func sizeOf(t *metrics.Table) tableSize {
	return tableSize{t.Schema.Keyspace, t.Schema.Name, t.LiveDiskSpaceUsed, t.LiveSSTableCount, t.MemtableLiveDataSize, t.OnDisk.PartitionMax}
}

func (k *call) sizes(_ context.Context, a admin.KeyspaceArguments) ([]tableSize, error) {
	out, tables := []tableSize{}, k.opts.Node.Metrics().Tables
	for i := range tables {
		if tables[i].Schema.Keyspace == a.Keyspace {
			out = append(out, sizeOf(&tables[i]))
		}
	}
	return out, nil
}

// loadView is the node at one moment. Counts are totals since its start, and the page makes rates of them.
type loadView struct {
	At      int64 `json:"at"`      // milliseconds since 1970
	Started int64 `json:"started"` // seconds since 1970

	Reads        requests `json:"reads"`
	Writes       requests `json:"writes"`
	Timeouts     int64    `json:"timeouts"`
	Unavailables int64    `json:"unavailables"`
	Failures     int64    `json:"failures"`

	Heap          int64 `json:"heap"`
	Memtables     int64 `json:"memtables"`
	RequestMemory int64 `json:"request_memory"`

	Compactions admin.CompactionStats `json:"compactions"`
	Large       []tableSize           `json:"large"`
}

// requests has a count, and the latencies of the last minutes in milliseconds: 0 if none was measured.
type requests struct {
	Count int64   `json:"count"`
	P50   float64 `json:"p50"`
	P99   float64 `json:"p99"`
}

func summarize(s *latency.Summary) requests {
	return requests{s.Count, s.Quantile(0.5) / 1e6, s.Quantile(0.99) / 1e6}
}

func (k *call) load() (loadView, error) {
	info, err := k.opts.Node.Info()
	if err != nil {
		return loadView{}, err
	}
	m := k.opts.Node.Metrics()
	v := loadView{At: time.Now().UnixMilli(), Started: info.Generation, Heap: info.HeapUsed, RequestMemory: k.opts.Memory.Used(), Large: []tableSize{}}
	v.Compactions, _ = k.opts.Node.CompactionStats() // a node in memory has none
	var reads, writes latency.Summary
	for i := range m.Requests {
		r := &m.Requests[i]
		if r.Kind == "Write" || r.Kind == "CASWrite" {
			writes.Merge(&r.Latency)
		} else {
			reads.Merge(&r.Latency)
		}
		v.Timeouts, v.Unavailables, v.Failures = v.Timeouts+r.Timeouts, v.Unavailables+r.Unavailables, v.Failures+r.Failures
	}
	v.Reads, v.Writes = summarize(&reads), summarize(&writes)
	for i := range m.Tables {
		size := sizeOf(&m.Tables[i])
		if v.Memtables += size.Memtable; size.Largest > 0 {
			v.Large = append(v.Large, size)
		}
	}
	slices.SortStableFunc(v.Large, func(a, b tableSize) int { return cmp.Compare(b.Largest, a.Largest) })
	v.Large = v.Large[:min(len(v.Large), listed)]
	return v, nil
}

type slowRead struct {
	At    int64  `json:"at"`   // milliseconds since 1970
	Took  int64  `json:"took"` // milliseconds
	Plan  string `json:"plan"`
	Query string `json:"query"`
}

// slow returns the last slow reads, newest first.
func (k *call) slow(ctx context.Context) ([]slowRead, error) {
	if err := k.needSuperuser(ctx); err != nil {
		return nil, err
	}
	out := []slowRead{}
	for _, r := range slices.Backward(k.opts.SlowReads()) {
		out = append(out, slowRead{r.At.UnixMilli(), r.Took.Milliseconds(), r.Plan, r.Query})
	}
	return out, nil
}

// hot samples the requests for sampleTime, as nodetool toppartitions does.
func (k *call) hot(ctx context.Context) (admin.Samples, error) {
	if err := k.needSuperuser(ctx); err != nil {
		return nil, err
	}
	return k.opts.Node.Sample(ctx, admin.Sampling{Samplers: []string{"READS", "WRITES", "WRITE_SIZE"}, Capacity: 256, Top: listed, Duration: sampleTime.Milliseconds()})
}
