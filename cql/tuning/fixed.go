package tuning

import (
	"math"
	"time"
)

// These settings are read only at the start.
var (
	// The default of BacklogLimit is higher than 32, the number of SSTables that one compaction task merges.
	BacklogLimit = declare(Setting{
		Name: "compaction_backlog_limit", Default: 40, Least: math.MinInt, Fixed: true,
		Help: "If more overlapping SSTables of a table than this wait for compaction, the node slows down the writes to that table. 0 " +
			"turns the slowdown off.",
	})
	AutoSnapshot = declare(Setting{
		Name: "auto_snapshot", Kind: Truth, Default: 1, Fixed: true,
		Help: "Make a snapshot before a table is dropped or truncated.",
	})
	AutoSnapshotTTL = declare(Setting{
		Name: "auto_snapshot_ttl", Kind: Duration, Fixed: true,
		Help: "How long the automatic snapshot of a dropped or truncated table is kept. By default for ever.",
	})
	UndoWindow = declare(Setting{
		Name: "undo_window", Kind: Duration, Fixed: true,
		Help: "How far back `helenus restore --at` can [copy a table](recovery.md#i-ran-the-wrong-statement), such as `24h`. Deleted " +
			"values stay on the disk for that long. By default it is off. Set the same value on all nodes.",
	})
	MaterializedViews = declare(Setting{
		Name: "materialized_views_enabled", Old: "enable_materialized_views", Kind: Truth, Fixed: true,
		Help: "Allow `CREATE MATERIALIZED VIEW`.",
	})
	DefaultIndex = declare(Setting{
		Name: "default_secondary_index", Kind: Choice, Words: []string{"legacy_local_table", "sai"}, Default: -1, Fixed: true,
		Help: "The kind of index that `CREATE INDEX` creates if it has no `USING` clause: `legacy_local_table` or `sai`.",
	})
	JointMoves = declare(Setting{
		Name: "joint_moves", Kind: Choice, Words: []string{"auto", "always", "never"}, Fixed: true,
		Help: "Whether [several nodes join or leave together](cluster.md#several-nodes-at-once), which needs data format 12. With `auto`, " +
			"the cluster takes that format when a move first gains by it. With `always`, it does so as soon as all nodes are up. With " +
			"`never`, this node asks for neither. Set the same value on all nodes.",
	})
	TombstoneGC = declare(Setting{
		Name: "tombstone_gc", Kind: Choice, Words: []string{"repair", "timeout"}, Fixed: true,
		Help: "When tombstones may be purged. With `repair`, a tombstone is kept for `gc_grace_seconds`. If it has several replicas, it " +
			"is then kept until a repair has brought it to all of them. With `timeout`, a tombstone can be purged after " +
			"`gc_grace_seconds` even without a repair, as in Cassandra. Set the same value on all nodes.",
	})
	FullRepairInterval = declare(Setting{
		Name: "auto_repair_full_interval", Kind: Duration, Default: int64(30 * 24 * time.Hour), Fixed: true,
		Help: "The longest time between two full scheduled repairs of a range. In between, scheduled repairs compare only the data that " +
			"have changed. A full repair also finds damage in SSTables that nobody reads. With 0, every scheduled repair is full.",
	})
	BatchlogStrategy = declare(Setting{
		Name: "batchlog_endpoint_strategy", Kind: Choice, Words: []string{"random_remote", "prefer_local", "dynamic_remote", "dynamic"},
		Default: 2, Fixed: true,
		Help: "How the coordinator chooses the two nodes that store a logged batch, in different racks if possible. `dynamic_remote` " +
			"chooses the fastest nodes outside the coordinator's rack. `dynamic` also chooses the fastest, but one may be in the " +
			"coordinator's rack. `random_remote` chooses random nodes outside that rack. `prefer_local` chooses one random node inside " +
			"that rack and one outside.",
	})
	RefuseWhenSick = declare(Setting{
		Name: "refuse_clients_when_sick", Kind: Truth, Default: 1, Fixed: true,
		Help: "Let a sick node refuse the requests that it cannot serve, so that drivers try another node. With `false`, such requests " +
			"wait for their timeouts, and a node may answer from an outdated schema.",
	})
	SyncConditionalWrites = declare(Setting{
		Name: "sync_conditional_writes", Kind: Truth, Default: 1, Most: 1, Fixed: true,
		Help: "Sync the votes of a conditional write in every mode of `commitlog_sync`, if its partition has several replicas. With " +
			"`false` such writes are faster, but a power cut of one replica can undo them, as in Cassandra.",
	})
)
