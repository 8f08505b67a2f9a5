package node

import (
	"cmp"
	"log/slog"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/admin/largest"
	"github.com/helenusdb/helenus/cluster/feed/feedpart"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options say what node to open. FS, Partitioner and Log must be set.
type Options struct {
	// FS is the file system that contains the data folder, Dir. If the file system is in memory and Dir is empty, nothing is persisted.
	FS  vfs.FS
	Dir string
	// Encryption, unless nil, is the file system FS as one that can encrypt.
	Encryption *crypt.FS
	// DirOption names the option that sets Dir, for error messages. Empty means the command-line flag.
	DirOption string
	// Wall reads the machine's wall clock; nil means time.Now. Waits and time-outs do not use it.
	Wall func() time.Time
	// Storage configures the engine, which uses the node's folder.
	Storage storage.Options
	// Rewind, unless nil, takes part in the start of a node that is restored to a point in time.
	Rewind Rewinder
	Disks  DiskOptions

	ClusterName string
	DC, Rack    string
	Snitch      string // a class name, shown by DESCRIBE CLUSTER
	NumTokens   int
	// TokensForRF is the replication factor that token allocation optimizes for. 0 means 3.
	TokensForRF   int
	InitialTokens []string
	// KeepTokens lets a node start with its stored tokens even if they contradict NumTokens or InitialTokens.
	KeepTokens bool
	// FailWrites, unless empty, names a keyspace in which all writes fail on this replica. The tests of drivers use it.
	FailWrites  string
	Partitioner token.Partitioner
	// Internode is the address advertised to peers, and Native is the address advertised to clients. Listen is the address on which the
	// node listens for peers, if it differs from Internode.
	Internode, Native, Listen netip.AddrPort

	// Peers is nil for a standalone node.
	Peers   *PeerOptions
	Streams stream.Settings

	// FeedSinks holds the sinks that change feeds may name.
	FeedSinks map[string]feedpart.FeedSink
	Timeouts  Timeouts
	// Tuning holds the initial values of the settings that package tuning declares.
	Tuning tuning.Values
	// ScanCores limits the processors that split scans use together. 0 means all.
	ScanCores int
	// ChecksLogins is set if clients must log in, so that the rows of system_auth decide who gets access.
	ChecksLogins bool
	// TopPartitions says which partitions count as large.
	TopPartitions largest.Settings
	// ResizesAuth is described in tableops.Options.
	ResizesAuth func(*schema.Snapshot) bool
	// Admission, AuthFollowsRing, RackUnknown and RackNamed are described in metadata.Options.
	Admission       metadata.Admission
	AuthFollowsRing bool
	RackUnknown     bool
	RackNamed       bool
	// HasInitFiles makes a cluster that this node founds wait for its init files (see Node.Founding).
	HasInitFiles bool
	// NoViewSchedule follows from the setting auto_repair: false. The node then starts checks of materialized views only on request.
	NoViewSchedule bool
	// Tables holds the defaults for new tables.
	Tables schema.Defaults
	// TraceTTL is how long traces are kept; 0 means a day.
	TraceTTL time.Duration
	Log      *slog.Logger
}

func (o *Options) dirOption() string { return cmp.Or(o.DirOption, "--data-dir") }

// purgesByTime reports whether tombstones are purged after gc_grace_seconds, without waiting for a repair.
func (o *Options) purgesByTime() bool { return o.Tuning.Word(tuning.TombstoneGC) == "timeout" }

// Timeouts are how long a coordinator waits for replicas.
type Timeouts = coordinator.Timeouts

// logins returns the node's settings for logins, or nil if they are not known.
func (o *Options) logins() map[string]string {
	if o.Admission == nil {
		return nil
	}
	return o.Admission.Protections()
}
