package nodetool

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// keyspaceTables is the usage text of verbs that take a keyspace and tables.
const keyspaceTables = "[<keyspace> <tables>...]"

// verbs are all commands, by name.
var verbs = joined(offeredVerbs(), tuningVerbs, maintenanceVerbs, authCacheVerbs, cidrVerbs, recorderVerbs, map[string]verb{
	admin.VersionVerb.Name: {summary: "Print cassandra version", run: version, options: []option{
		{names: []string{"-v", "--verbose"}},
	}},
	admin.InfoVerb.Name: {summary: "Print node information (uptime, load, ...)", run: info, options: []option{
		{names: []string{"-T", "--tokens"}, help: "Display all tokens"},
		{names: []string{"-O", "--out-of-range-ops"}, absent: "replicas refuse requests that were made for an older ring, and do not count them"},
	}},
	admin.StatusVerb.Name: {summary: "Print cluster information (state, load, IDs, ...)", params: "[<keyspace>]", run: status, options: []option{
		{names: []string{"-r", "--resolve-ip"}, help: "Show node domain names instead of IPs"},
	}},
	admin.CheckupVerb.Name:             checkupVerb,
	admin.GetGuardrailsConfigVerb.Name: getGuardrailsVerb,
	admin.SetGuardrailsConfigVerb.Name: setGuardrailsVerb,
	admin.RingVerb.Name: {summary: "Print information about the token ring", params: "[<keyspace>]", run: tokens, options: []option{
		{names: []string{"-r", "--resolve-ip"}, help: "Show node domain names instead of IPs"},
	}},
	admin.DescribeRingVerb.Name:    {summary: "Shows the token ranges info of a given keyspace", params: "<keyspace>", run: describeRing},
	admin.DescribeClusterVerb.Name: {summary: "Print the name, snitch, partitioner and schema version of a cluster", run: describeCluster},
	admin.GossipInfoVerb.Name: {summary: "Shows the gossip information for the cluster", run: gossipInfo, options: []option{
		{names: []string{"-r", "--resolve-ip"}, help: "Show node domain names instead of IPs"},
	}},
	admin.FailureDetectorVerb.Name: {summary: "Shows the failure detector information for the cluster", run: failureDetector},
	admin.GetEndpointsVerb.Name:    {summary: "Print the end points that owns the key", params: "<keyspace> <table> <key>", run: getEndpoints},
	admin.GetSSTablesVerb.Name: {summary: "Print the sstable filenames that own the key", params: "<keyspace> <cfname> <key>", run: getSSTables, options: []option{
		{names: []string{"-hf", "--hex-format"}, help: "Specify the key in hexadecimal string format"},
		{names: []string{"-l", "--show-levels"}, help: "If the table is using leveled compaction the level of each sstable will be included in the output"},
	}},
	admin.NetStatsVerb.Name:         {summary: "Print network information on provided host (connecting node by default)", run: netStats, options: []option{human}},
	admin.TPStatsVerb.Name:          {summary: "Print usage statistics of thread pools", run: poolStats},
	admin.ProxyHistogramsVerb.Name:  {summary: "Print statistic histograms for network operations", run: proxyHistograms},
	admin.StatusGossipVerb.Name:     {summary: "Status of gossip", run: running(admin.StatusGossipVerb)},
	admin.StatusBinaryVerb.Name:     {summary: "Status of native transport (binary protocol)", run: running(admin.StatusBinaryVerb)},
	admin.GetTimeoutVerb.Name:       {summary: "Print the timeout of the given type in ms", params: "<timeout_type>", run: getTimeout},
	admin.SetTimeoutVerb.Name:       {summary: "Set the specified timeout in ms, which must be at least 1", params: "<timeout_type> <timeout_in_ms>", run: setTimeout},
	admin.GetLoggingLevelsVerb.Name: {summary: "Get the runtime logging levels", run: getLevels},
	admin.SetLoggingLevelVerb.Name: {
		summary: "Set the log level threshold for a given component or class. Will reset to the initial configuration if called with no parameters.",
		params:  "<component|class> <level>", run: setLevel,
	},
	admin.StatusHandoffVerb.Name: {summary: "Status of storing future hints on the current node", run: handoff},
	admin.EnableHintsForDCVerb.Name: {
		summary: "Enable hints for a data center that was previously disabled", params: "<datacenter>", run: keepHintsFor(admin.EnableHintsForDCVerb),
	},
	admin.DisableHintsForDCVerb.Name: {summary: "Disable hints for a data center", params: "<datacenter>", run: keepHintsFor(admin.DisableHintsForDCVerb)},
	admin.GetMaxHintWindowVerb.Name:  {summary: "Print the max hint window in ms", run: hintWindow},
	admin.SetMaxHintWindowVerb.Name: {
		summary: "Set the specified max hint window in ms", params: "<value_in_ms>", run: setHintWindow,
	},
	admin.SetHintedHandoffThrottleKBVerb.Name: {
		summary: "Set hinted handoff throttle in KiB per second, per delivery thread.", params: "<throttle_in_kb>", run: throttleHints,
	},
	admin.TruncateHintsVerb.Name: {
		summary: "Truncate all hints on the local node, or truncate hints for the endpoint(s) specified.", params: "[endpoint ... ]", run: truncateHints,
	},
	admin.ListPendingHintsVerb.Name: {summary: "Print all pending hints that this node has", run: pendingHints},
	admin.DecommissionVerb.Name: {summary: "Decommission the *node I am connecting to*", run: withBar(decommission), options: []option{
		{names: []string{"-f", "--force"}, help: "Force decommission of this node even when it reduces the number of replicas to below configured RF"},
	}},
	admin.JoinVerb.Name: {summary: "Join the ring", run: withBar(onNothing(admin.JoinVerb))},
	"bootstrap": {summary: "Monitor/manage node's bootstrap process", params: "resume", run: withBar(resumeBootstrap), options: []option{
		{names: []string{"-f", "--force"}},
	}},
	admin.MoveVerb.Name:                {summary: "Move node on the token ring to a new token", params: "<new token>", run: withBar(move)},
	admin.CancelMoveVerb.Name:          {summary: "Take back a node's join, move, decommission or removal, until reads have switched", params: "[<ID>]", run: cancelMove},
	admin.RebuildVerb.Name:             {summary: "Rebuild data by copying what is missing from other nodes", params: "[<src-dc-name>]", run: rebuild, options: rebuildOptions},
	admin.GetStreamThroughputVerb.Name: {summary: "Print the throughput cap for streaming", run: getStreamThroughput(false), options: getStreamOptions},
	admin.SetStreamThroughputVerb.Name: {
		summary: "Set the throughput cap for streaming, or 0 to disable throttling", params: "<value_in_mb>", run: setStreamThroughput(false), options: setStreamOptions,
	},
	"getinterdcstreamthroughput": {summary: "Print the throughput cap for inter-datacenter streaming", run: getStreamThroughput(true), options: getStreamOptions},
	"setinterdcstreamthroughput": {
		summary: "Set the throughput cap for inter-datacenter streaming, or 0 to disable throttling", params: "<value_in_mb>", run: setStreamThroughput(true),
		options: setStreamOptions,
	},
	admin.RemoveNodeVerb.Name: {
		summary: "Show status of current node removal, force completion of pending removal or remove provided ID",
		params:  "<status>|<force>|<ID>", run: withBar(removeNode), options: []option{
			{names: []string{"-f", "--force"}, help: "Remove the node even if it may hold the last copy of some rows"},
		},
	},
	admin.CompactVerb.Name: {
		summary: "Force a (major) compaction on one or more tables or user-defined compaction on given SSTables",
		params:  "[<keyspace> <tables>...] or <SSTable file>...", run: compact, options: []option{
			{names: []string{"-et", "--end-token"}, value: "end_token", help: "Token at which the compaction range ends (inclusive)"},
			{names: []string{"--partition"}, value: "partition_key", help: "String representation of the partition key"},
			{names: []string{"-s", "--split-output"}, help: "Do not create a single big file"},
			{names: []string{"-st", "--start-token"}, value: "start_token", help: "Token at which the compaction range starts (inclusive)"},
			{names: []string{"--user-defined"}, help: "Submit listed files for user-defined compaction"},
		},
	},
	admin.ScrubVerb.Name: {summary: "Scrub (rebuild sstables for) one or more tables", params: keyspaceTables, run: scrub, options: []option{
		jobs,
		{names: []string{"-n", "--no-validate"}},
		{names: []string{"-ns", "--no-snapshot"}, help: "Make no snapshot of the tables first"},
		{names: []string{"-r", "--reinsert-overflowed-ttl"}, absent: "only Cassandra before 3.11.2 wrote such rows: scrub them with Cassandra"},
		{names: []string{"-s", "--skip-corrupted"}, help: "Skip corrupted partitions even if they hold counters or deletions"},
		{names: []string{"--keep-doubtful"}, help: "If the node is still fetching lost rows, make it keep those that may have been deleted"},
		{names: []string{"--dry-run"}, help: "Change nothing, and print what a scrub would give up"},
	}},
	admin.UpgradeSSTablesVerb.Name: {
		summary: "Rewrite sstables (for the requested tables) that are not on the current version (thus upgrading them to said current version)",
		params:  keyspaceTables, run: upgrade, options: []option{
			jobs,
			{names: []string{"-a", "--include-all-sstables"}, help: "Include all sstables, even those already on the current version"},
			{names: []string{"-t", "--max-timestamp"}, value: "max_timestamp", help: "Only sstables that were made before this time"},
		},
	},
	admin.GarbageCollectVerb.Name: {summary: "Remove deleted data from one or more tables", params: keyspaceTables, run: garbage, options: []option{
		jobs,
		{names: []string{"-g", "--granularity"}, value: "granularity", help: "ROW (default), CELL, which removes overwritten cells too, or NONE, which ignores other sstables"},
	}},
	admin.VerifyVerb.Name: {summary: "Verify (check data checksum for) one or more tables", params: keyspaceTables, run: verify, options: []option{
		{names: []string{"-c", "--check-version"}, help: "Also check that all sstables are the latest version"},
		{names: []string{"-d", "--dfp"}, help: "Invoke the disk failure policy if a corrupt sstable is found"},
		{names: []string{"-e", "--extended-verify"}, help: "Verify each cell data, beyond simply checking sstable checksums"},
		{names: []string{"-f", "--force"}, help: "Override disabling of verify tool - see CASSANDRA-9947 for caveats"},
		{names: []string{"-q", "--quick"}, help: "Do a quick check - avoid reading all data to verify checksums"},
		{names: []string{"-r", "--rsc"}, help: "Mutate the repair status on corrupt sstables"},
		{names: []string{"-t", "--check-tokens"}, help: "Verify that all tokens in sstables are owned by this node"},
	}},
	admin.CompactionStatsVerb.Name: {summary: "Print statistics on compactions", run: compactionStats, options: []option{
		human,
		{names: []string{"-V", "--vtable"}, help: "Display fields matching vtable output"},
	}},
	admin.CompactionHistoryVerb.Name: {summary: "Print history of compaction", run: compactionHistory},
	admin.GetCompactionThroughputVerb.Name: {
		summary: "Print the MiB/s throughput cap for compaction in the system as a rounded number", run: getThroughput, options: []option{
			{names: []string{"-d", "--precise-mib"}, help: "Print the cap as a precise number (double)"},
		},
	},
	admin.SetCompactionThroughputVerb.Name: {
		summary: "Set the MiB/s throughput cap for compaction in the system, or 0 to disable throttling", params: "<value_in_mb>", run: setThroughput,
	},
	admin.StopVerb.Name: {summary: "Stop compaction", params: "<compaction type>", run: stop, options: []option{
		{names: []string{"-id", "--compaction-id"}, value: "compactionId", help: "Use -id to stop a compaction by the specified id"},
	}},
	admin.GetConcurrentCompactorsVerb.Name: {summary: "Get the number of concurrent compactors in the system.", run: getCompactors},
	admin.SetConcurrentCompactorsVerb.Name: {
		summary: "Set number of concurrent compactors in the system.", params: "<value>", run: setCompactors,
	},
	admin.StatusAutoCompactionVerb.Name: {
		summary: "status of autocompaction of the given keyspace and table", params: keyspaceTables, run: autoCompactions, options: []option{
			{names: []string{"-a", "--all"}, help: "Show auto compaction status for each keyspace/table"},
		},
	},
	admin.GetCompactionThresholdVerb.Name: {
		summary: "Print min and max compaction thresholds for a given table", params: "<keyspace> <table>", run: thresholds,
	},
	admin.ForceCompactVerb.Name: {
		summary: "Force a (major) compaction on a table", params: "[<keyspace> <table> <keys>]", run: forceCompact,
	},
	admin.TableStatsVerb.Name: {summary: "Print statistics on tables", params: "[<keyspace.table>...]", run: tableStats, options: []option{
		human,
		{names: []string{"-i"}, help: "Ignore the list of tables and display the remaining tables"},
		{names: []string{"-l", "--sstable-location-check"}, help: "Show whether the sstables are on the right disk, which any disk is"},
		{names: []string{"-s", "--sort"}, value: "sort_key", help: "Sort the tables by a figure, named as with -F json"},
		{names: []string{"-t", "--top"}, value: "top", help: "Show only the first tables of that order"},
	}},
	admin.TableHistogramsVerb.Name: {
		summary: "Print statistic histograms for a given table", params: "[<keyspace> <table> | <keyspace.table>]", run: tableHistograms,
	},
	admin.SnapshotVerb.Name: {
		summary: "Take a snapshot of specified keyspaces or a snapshot of the specified table", params: "[<keyspaces...>]", run: snapshot,
		options: []option{
			{names: []string{"-cf", "--column-family", "--table"}, value: "table", help: "The table name (you must specify one and only one keyspace)"},
			{names: []string{"-kt", "--kt-list", "-kc", "--kc.list"}, value: "ktlist", help: "The list of Keyspace.table to take snapshot"},
			{names: []string{"-sf", "--skip-flush"}, help: "Do not flush memtables before snapshotting"},
			{names: []string{"-t", "--tag"}, value: "tag", help: "The name of the snapshot"},
			{names: []string{"--ttl"}, value: "ttl", help: "Specify a TTL of created snapshot"},
		},
	},
	admin.ListSnapshotsVerb.Name: {
		summary: "Lists all the snapshots along with the size on disk and true size", run: listSnapshots, options: []option{
			{names: []string{"-e", "--ephemeral"}},
			{names: []string{"-nt", "--no-ttl"}, help: "Skip snapshots with TTL"},
		},
	},
	admin.ClearSnapshotVerb.Name: {
		summary: "Remove the snapshot with the given name from the given keyspaces", params: "[<keyspaces>...]", run: clearSnapshot, options: []option{
			{names: []string{"--all"}, help: "Removes all snapshots"},
			{names: []string{"--older-than"}, value: "older_than", help: "Clear snapshots older than specified time period"},
			{names: []string{"--older-than-timestamp"}, value: "older_than_timestamp", help: "Clear snapshots older than an ISO time, 2022-12-03T10:15:30Z"},
			{names: []string{"-t"}, value: "snapshot_name", help: "Remove the snapshot with a given name"},
		},
	},
	"refresh":                       {summary: "Load newly placed SSTables to the system without restart", params: "<keyspace> <table>", run: refresh},
	admin.RepairVerb.Name:           {summary: "Repair one or more tables", params: "[<keyspace> <tables>...]", options: repairOptions, run: repair},
	admin.AutoRepairStatusVerb.Name: {summary: "Print what this node repairs by itself, and when", run: autoRepairStatus},
	"repair_admin":                  {summary: "List and cancel repairs", params: "[list | cancel]", options: repairAdminOptions, run: repairAdmin},
	admin.ImportVerb.Name: {summary: "Import new SSTables to the system", params: "<keyspace> <table> <directory> ...", run: importTables, options: []option{
		{names: []string{"-c", "--no-invalidate-caches"}},
		{names: []string{"-e", "--extended-verify"}, help: "Run an extended verify, verifying all values in the new sstables"},
		{names: []string{"-l", "--keep-level"}, help: "Keep the level on the new sstables"},
		{names: []string{"-niv", "--no-index-validation"}},
		{names: []string{"-ri", "--require-index-components"}, absent: "indexes are always built from the imported rows"},
		{names: []string{"-p", "--copy-data"}, help: "Copy data from source directories instead of moving them"},
		{names: []string{"-q", "--quick"}, help: "Do a quick import without verifying sstables or checking tokens"},
		{names: []string{"-r", "--keep-repaired"}, help: "Keep any repaired information from the sstables"},
		{names: []string{"--skip-dropped"}, help: "Import although the values of a column stay hidden, because it was dropped and added again"},
		{names: []string{"--snapshot"}, value: "name", help: "Copy in the node's own snapshot of the table instead of directories; this works with --all-nodes"},
		{names: []string{"-t", "--no-tokens"}, help: "Don't verify that all tokens in the new sstable are owned by the current node"},
		{names: []string{"-v", "--no-verify"}, help: "Don't verify new sstables"},
	}},
})

// Options that several verbs have.
var (
	jobs  = option{names: []string{"-j", "--jobs"}, value: "jobs", help: "Number of sstables to work on simultanously, 0 to use all available compaction threads"}
	human = option{names: []string{"-H", "--human-readable"}, help: "Display bytes in human readable form, i.e. KiB, MiB, GiB, TiB"}
)

// names returns the parameters as a keyspace and its tables.
func (c *call) names() operations.Names {
	n := operations.Names{}
	if len(c.params) > 0 {
		n.Keyspace, n.Tables = c.params[0], c.params[1:]
	}
	return n
}

// This method returns the value of an integer option, or 0 if the option was not given. The parameter "called" is the name that error
// messages use for the option.
func (c *call) number(name, called string) (int64, error) {
	if !c.has(name) {
		return 0, nil
	}
	n, err := strconv.ParseInt(c.value(name), 10, 64)
	if err != nil {
		return 0, wrongUse("%s: can not convert %q to a Integer", called, c.value(name))
	}
	return n, nil
}

// onTables returns the implementation of a verb that takes a keyspace and tables, and prints nothing.
func onTables(name admin.Verb[operations.Names, admin.Nothing]) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error { return act(ctx, c, name, c.names()) }
}

// onNothing returns the implementation of a verb that takes no arguments and prints nothing.
func onNothing(name admin.Verb[admin.Nothing, admin.Nothing]) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error { return act(ctx, c, name, admin.Nothing{}) }
}

func compact(ctx context.Context, c *call) error {
	a := admin.CompactArguments{Compact: operations.Compact{
		SplitOutput: c.has("-s"), UserDefined: c.has("--user-defined"), StartToken: c.value("-st"), EndToken: c.value("-et"),
		Partition: c.value("--partition"),
	}}
	if a.UserDefined {
		a.Files = c.params
		if a.SplitOutput || a.StartToken+a.EndToken+a.Partition != "" {
			c.caution(admin.Warned{Warning: "-s, -st, -et and --partition have no effect beside --user-defined"})
		}
	} else {
		a.Names = c.names()
		if a.Partition != "" && (a.SplitOutput || a.StartToken+a.EndToken != "") {
			c.caution(admin.Warned{Warning: "-s, -st and -et have no effect beside --partition"})
		}
	}
	defer showCompactions(ctx, c, a.Names.Keyspace)()
	return act(ctx, c, admin.CompactVerb, a)
}

func scrub(ctx context.Context, c *call) error {
	n, err := c.number("-j", "jobs")
	if err != nil {
		return err
	}
	a := operations.RewriteArguments{Names: c.names(), Rewrite: operations.Rewrite{
		Jobs: int(n), NoSnapshot: c.has("-ns"), SkipCorrupted: c.has("-s"), KeepDoubtful: c.has("--keep-doubtful"),
	}}
	dry, label := c.has("--dry-run"), "Given up"
	if dry {
		label = "Would give up"
	}
	return show(ctx, c, admin.ScrubVerb, operations.ScrubArguments{RewriteArguments: a, DryRun: dry}, func(r admin.Scrubbed) {
		if dry && len(r.GivenUp) == 0 {
			c.printf("A scrub would give up nothing.\n")
		}
		for _, g := range r.GivenUp {
			for _, id := range slices.Sorted(maps.Keys(g.Partitions)) {
				c.printf("%s in %s.%s: %d unreadable partitions of the SSTable %s\n", label, g.Keyspace, g.Table, g.Partitions[id], id)
			}
			for _, x := range g.Ranges {
				c.printf("%s in %s.%s: the lost rows of the token range %s, which has no other replica\n", label, g.Keyspace, g.Table, x)
			}
			if len(g.Ranges) > 0 {
				c.printf("If a backup has these rows of a table, restore it with --merge before a later backup with --keep removes that one.\n")
			}
			if g.Harm != "" {
				c.printf("Warning: %s\n", g.Harm)
			}
		}
	})
}

func upgrade(ctx context.Context, c *call) error {
	n, err := c.number("-j", "jobs")
	if err != nil {
		return err
	}
	before, err := c.number("-t", "max_timestamp")
	if err != nil {
		return err
	}
	return act(ctx, c, admin.UpgradeSSTablesVerb, operations.RewriteArguments{Names: c.names(), Rewrite: operations.Rewrite{
		Jobs: int(n), All: c.has("-a"), MaxTimestamp: before,
	}})
}

func garbage(ctx context.Context, c *call) error {
	n, err := c.number("-j", "jobs")
	if err != nil {
		return err
	}
	g := c.value("-g")
	if !slices.Contains([]string{"", "ROW", "CELL", "NONE"}, g) {
		//lint:ignore ST1005 the text is Cassandra's
		return fmt.Errorf("No enum constant org.apache.cassandra.schema.CompactionParams.TombstoneOption.%s", g)
	}
	a := operations.RewriteArguments{Names: c.names(), Rewrite: operations.Rewrite{Jobs: int(n), Cells: g == "CELL", Alone: g == "NONE"}}
	return act(ctx, c, admin.GarbageCollectVerb, a)
}

func verify(ctx context.Context, c *call) error {
	if !c.has("-f") {
		c.printf("verify is disabled unless a [-f|--force] override flag is provided. See CASSANDRA-9947 and CASSANDRA-17017 for details.\n")
		return exitCode(exitUsage)
	}
	return act(ctx, c, admin.VerifyVerb, admin.VerifyArguments{Names: c.names(), Verify: operations.Verify{
		Extended: c.has("-e"), Quick: c.has("-q"), CheckVersion: c.has("-c"),
		CheckTokens: c.has("-t"), MarkUnrepaired: c.has("-r"), FailurePolicy: c.has("-d"),
	}})
}

func getThroughput(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.GetCompactionThroughputVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	if c.has("-d") {
		c.printf("Current compaction throughput: %s MiB/s\n", double(r.MiB))
		return nil
	}
	c.printf("Current compaction throughput: %.0f MB/s\n", r.MiB)
	return nil
}

func setThroughput(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return wrongUse("Required parameters are missing: compaction_throughput")
	}
	n, err := strconv.Atoi(c.params[0])
	if err != nil {
		return wrongUse("compaction_throughput: can not convert %q to a Integer", c.params[0])
	}
	return act(ctx, c, admin.SetCompactionThroughputVerb, admin.Throughput{MiB: float64(n)})
}

func snapshot(ctx context.Context, c *call) error {
	a := admin.SnapshotArguments{Tag: c.value("-t"), Keyspaces: c.params, Table: c.value("-cf"), SkipFlush: c.has("-sf")}
	if list := c.value("-kt"); list != "" {
		a.List = strings.Split(list, ",")
	}
	a.Tag = cmp.Or(a.Tag, defaultTag())
	options := fmt.Sprintf("{skipFlush=%t", a.SkipFlush)
	if ttl := c.value("--ttl"); ttl != "" {
		d, err := period(ttl)
		if err != nil {
			return err
		}
		if a.TTL = int64((d + time.Second - 1) / time.Second); a.TTL == 0 {
			c.caution(admin.Warned{Warning: "with a TTL of 0 the snapshot never expires"})
		}
		options += ", ttl=" + ttl
	}
	if !c.json {
		what := strings.Join(append(slices.Clone(a.Keyspaces), a.List...), ", ")
		switch {
		case len(a.List) > 0:
			what = strings.Join(a.List, ",")
		case what == "":
			what = "all keyspaces"
		}
		c.printf("Requested creating snapshot(s) for [%s] with snapshot name [%s] and options %s}\n", what, a.Tag, options)
	}
	if err := act(ctx, c, admin.SnapshotVerb, a); err != nil || c.json {
		return err
	}
	c.printf("Snapshot directory: %s\n", a.Tag)
	return nil
}

// period parses a time as Cassandra's options have it: a number and its unit.
func period(s string) (time.Duration, error) {
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyzµ")
	unit, ok := map[string]time.Duration{
		"d": 24 * time.Hour, "h": time.Hour, "m": time.Minute, "s": time.Second, "ms": time.Millisecond, "us": time.Microsecond,
		"µs": time.Microsecond, "ns": 1,
	}[s[len(digits):]]
	n, err := strconv.ParseInt(digits, 10, 64)
	if !ok || err != nil || n < 0 || n > int64(1<<62)/int64(unit) {
		return 0, wrongUse("Invalid duration: %s", s)
	}
	return time.Duration(n) * unit, nil
}

func listSnapshots(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.ListSnapshotsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Snapshot Details: \n")
	var t columns
	t.add("Snapshot name", "Keyspace name", "Column family name", "True size", "Size on disk", "Creation time", "Expiration time")
	total := int64(0)
	for _, s := range r.Snapshots {
		if c.has("-nt") && s.Expires != 0 {
			continue
		}
		expires := ""
		if s.Expires != 0 {
			expires = instant(s.Expires)
		}
		t.add(s.Tag, s.Keyspace, s.Table, size(s.True), size(s.Size), instant(s.Created), expires)
		total += s.Tables
	}
	if len(r.Snapshots) == 0 {
		c.printf("There are no snapshots\n")
		return nil
	}
	t.print(c)
	c.printf("\nTotal TrueDiskSpaceUsed: %s\n\n", size(total))
	return nil
}

func clearSnapshot(ctx context.Context, c *call) error {
	a := admin.ClearArguments{Tag: c.value("-t"), All: c.has("--all"), Keyspaces: c.params}
	switch {
	case a.Tag == "" && !a.All:
		return wrongUse("Specify snapshot name or --all")
	case a.Tag != "" && a.All:
		return wrongUse("Specify only one of snapshot name or --all")
	case c.has("--older-than") && c.has("--older-than-timestamp"):
		return wrongUse("Specify only one of --older-than or --older-than-timestamp")
	case c.has("--older-than"):
		d, err := period(c.value("--older-than"))
		if err != nil {
			return err
		}
		a.OlderThan = time.Now().Add(-d).UnixMilli()
	case c.has("--older-than-timestamp"):
		at, err := time.Parse(time.RFC3339, c.value("--older-than-timestamp"))
		if err != nil {
			return wrongUse("Parameter --older-than-timestamp has to be a valid instant in ISO format.")
		}
		a.OlderThan = at.UnixMilli()
	}
	if !c.json {
		of, name := "all keyspaces", "snapshot name ["+a.Tag+"]"
		if len(a.Keyspaces) > 0 {
			of = strings.Join(a.Keyspaces, ", ")
		}
		if a.All {
			name = "[all snapshots]"
		}
		c.printf("Requested clearing snapshot(s) for [%s] with %s", of, name)
		switch {
		case c.has("--older-than"):
			c.printf(" older than %s", c.value("--older-than"))
		case c.has("--older-than-timestamp"):
			c.printf(" older than timestamp %s", c.value("--older-than-timestamp"))
		}
		c.printf("\n")
	}
	return show(ctx, c, admin.ClearSnapshotVerb, a, c.caution)
}

func refresh(ctx context.Context, c *call) error {
	if !c.json {
		c.printf("nodetool refresh is deprecated, use nodetool import instead\n")
	}
	if len(c.params) != 2 {
		return wrongUse("refresh requires ks and cf args")
	}
	return show(ctx, c, admin.ImportVerb, admin.ImportArguments{
		Keyspace: c.params[0], Table: c.params[1], Import: operations.Import{Refresh: true},
	}, c.warnOfImport)
}

func (c *call) warnOfImport(r operations.ImportResult) {
	c.warn(admin.Warned{Warning: r.Warning})
}

func importTables(ctx context.Context, c *call) error {
	if len(c.params) < 2 || len(c.params) == 2 && c.value("--snapshot") == "" {
		return wrongUse("import requires keyspace, table name and directories")
	}
	quick := c.has("-q")
	r, done, err := ask(ctx, c, admin.ImportVerb, admin.ImportArguments{
		Keyspace: c.params[0], Table: c.params[1], Import: operations.Import{
			Directories: c.params[2:], Snapshot: c.value("--snapshot"), KeepLevel: c.has("-l"), KeepRepaired: c.has("-r"), NoVerify: c.has("-v") || quick,
			NoTokens: c.has("-t") || quick, Extended: c.has("-e"), Copy: c.has("-p"), SkipDropped: c.has("--skip-dropped"),
		},
	})
	if err != nil {
		return err
	}
	if !done {
		c.warnOfImport(r)
	}
	if len(r.Failed) == 0 {
		return nil
	}
	if !done {
		c.printf("Some directories failed to import, check server logs for details:\n")
		for _, dir := range slices.Sorted(maps.Keys(r.Failed)) {
			c.printf("%s\n  %s\n", dir, r.Failed[dir])
		}
	}
	return exitCode(exitUsage)
}
