package console

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
)

// Node has the methods through which the console reads the state of a node. None of them shows partition keys or changes the node.
type Node interface {
	Status(keyspace string) (admin.Status, error)
	Tokens() []admin.RingToken
	DescribeCluster() admin.Cluster
	NetStats() admin.NetStats
	Metrics() *metrics.Node
}

// Inspector reports on the health of this node and of the other nodes.
type Inspector interface {
	OwnVitals() operations.Vitals
	Vitals(context.Context) admin.ClusterVitals
	Checkup(context.Context) operations.Checkup
}

const (
	// The console shows this many hot partitions, and this many large partitions.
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
	Partitioner string                       `json:"partitioner"`
	Keyspaces   []admin.Replication          `json:"keyspaces"`
	Streams     []admin.Stream               `json:"streams,omitempty"`
	Repairs     []operations.RepairSession   `json:"repairs"`
	Migration   operations.MigrationProgress `json:"migration,omitzero"`
	Feeds       []operations.FeedStatus      `json:"feeds,omitempty"`
}

func (k *call) cluster(_ context.Context, a admin.KeyspaceArguments) (clusterView, error) {
	n := k.opts.Node
	status, err := n.Status(a.Keyspace)
	d := n.DescribeCluster()
	return clusterView{admin.Ring{Status: status, Tokens: n.Tokens()}, d.Partitioner, d.Keyspaces, n.NetStats().Streams, k.opts.Repairs(), k.opts.Migration(), k.feeds()}, err
}

// feeds returns the state of the change feeds. The texts of a feed may name a row's key, so a node that requires logins leaves them to nodetool.
func (k *call) feeds() []operations.FeedStatus {
	all := k.opts.Feeds()
	for i := 0; k.opts.Superuser != nil && i < len(all); i++ {
		for _, text := range []*string{&all[i].Reason, &all[i].Error, &all[i].LastError, &all[i].Warning} {
			if *text != "" {
				*text = "nodetool feeds tells more."
			}
		}
	}
	return all
}

// This method runs the cluster's checkup. If the node requires logins, the caller must be a superuser, as with nodetool. Otherwise no
// session is needed, so that merely opening the page sends no CQL statement.
func (k *call) checkup(ctx context.Context) (operations.Checkup, error) {
	if k.opts.Superuser != nil {
		if err := k.needSuperuser(ctx); err != nil {
			return operations.Checkup{}, err
		}
	}
	return k.opts.Inspector.Checkup(ctx), nil
}

// tableSize holds the space that a table takes on this node. Sizes are in bytes.
type tableSize struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	Disk     int64  `json:"disk"`
	SSTables int64  `json:"sstables"`
	Memtable int64  `json:"memtable"`
	// Largest is the size of the largest partition in the table's SSTables.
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

// compression estimates what each compressor would make of a table. As with nodetool, that needs a superuser if the node requires logins.
func (k *call) compression(ctx context.Context, a admin.TableArguments) (operations.CompressionEstimate, error) {
	if k.opts.Superuser != nil {
		if err := k.needSuperuser(ctx); err != nil {
			return operations.CompressionEstimate{}, err
		}
	}
	return k.opts.Estimate(ctx, a)
}

// loadView holds this node's current vitals, and the tables that have the largest partitions.
type loadView struct {
	operations.Vitals
	Large []tableSize `json:"large"`
}

func (k *call) load() loadView {
	v, tables := loadView{k.opts.Inspector.OwnVitals(), []tableSize{}}, k.opts.Node.Metrics().Tables
	for i := range tables {
		if size := sizeOf(&tables[i]); size.Largest > 0 {
			v.Large = append(v.Large, size)
		}
	}
	slices.SortStableFunc(v.Large, func(a, b tableSize) int { return cmp.Compare(b.Largest, a.Largest) })
	v.Large = v.Large[:min(len(v.Large), listed)]
	return v
}

type slowRead struct {
	At    int64  `json:"at"`   // milliseconds since 1970
	Took  int64  `json:"took"` // milliseconds
	Plan  string `json:"plan"`
	Query string `json:"query"`
}

// slow returns the most recent slow reads, newest first.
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

// largest finds the largest partitions of the cluster.
func (k *call) largest(ctx context.Context) (insight.Largest, error) {
	if err := k.needSuperuser(ctx); err != nil {
		return insight.Largest{}, err
	}
	return k.opts.Insight.Largest(ctx), nil
}

// This method finds the busiest partitions. It samples the requests for sampleTime, as nodetool toppartitions does.
func (k *call) hot(ctx context.Context) (admin.Samples, error) {
	if err := k.needSuperuser(ctx); err != nil {
		return nil, err
	}
	return k.opts.Sample(ctx, admin.Sampling{Samplers: []string{"READS", "WRITES", "WRITE_SIZE"}, Capacity: 256, Top: listed, Duration: sampleTime.Milliseconds()})
}
