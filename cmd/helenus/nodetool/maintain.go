package nodetool

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// maintenanceVerbs are the nodetool commands that inspect a node or maintain its data.
var maintenanceVerbs = map[string]verb{
	admin.ClientStatsVerb.Name:      clientStatsVerb,
	admin.QueriesVerb.Name:          {summary: "List the statements that run or wait on this node", run: queries},
	admin.TopQueriesVerb.Name:       topQueriesVerb,
	admin.CancelQueryVerb.Name:      {summary: "Cancel a statement, also on its replicas", params: "<id>", run: cancelQuery},
	admin.DisconnectVerb.Name:       disconnectVerb,
	admin.ProfileLoadVerb.Name:      profileLoadVerb,
	"toppartitions":                 profileLoadVerb,
	admin.GCStatsVerb.Name:          {summary: "Print the pauses of the garbage collector since the last call", run: gcStats},
	admin.DataPathsVerb.Name:        {summary: "Print the folders of tables", params: "[<keyspace.table>...]", run: dataPaths},
	admin.RangeKeySampleVerb.Name:   {summary: "Print the tokens of sampled keys in the node's primary ranges", run: keySample},
	admin.ViewBuildStatusVerb.Name:  {summary: "Show the progress of a materialized view's build", params: "<keyspace> <view> | <keyspace.view>", run: viewBuildStatus},
	admin.CheckViewsVerb.Name:       {summary: "Compare materialized views with their tables, and rebuild those that differ", params: keyspaceTables, run: checkViews},
	admin.RebuildIndexVerb.Name:     {summary: "Build secondary indexes of a table again", params: "<keyspace> <table> <index>...", run: rebuildIndex},
	admin.StopDaemonVerb.Name:       {summary: "Stop the node", run: stopDaemon},
	admin.EncryptionStatusVerb.Name: {summary: "Count the files of each key, and say which keys are still needed", run: encryptionStatus},
	admin.ReencryptVerb.Name:        {summary: "Rewrite the files that have another key than new files, or none", run: reencrypt},
	admin.FeedsVerb.Name:            {summary: "Print the state, the lag and the last error of each change feed", run: feeds},
	admin.CDCStatusVerb.Name:        {summary: "Print the positions and the size of the captured changes", run: cdcStatus},
	admin.CDCReleaseVerb.Name:       {summary: "Free the captured changes up to a position", params: "<position>", run: cdcRelease},
	admin.EstimateCompressionVerb.Name: {
		summary: "Estimate the size of a table, and the time to decode it, with LZ4, Zstd and ColumnCompressor", params: "<keyspace> <table>",
		run: estimateCompression,
	},
	admin.RecompressSSTablesVerb.Name: {
		summary: "Rewrite the sstables whose compression differs from that of their table", params: keyspaceTables, options: []option{jobs}, run: recompress,
	},

	// These verbs have nothing to do in Helenus. They succeed, so that scripts keep working.
	"relocatesstables": {
		summary: "Nothing to do: no sstable belongs on a particular disk", params: keyspaceTables, options: []option{jobs}, run: onTables(admin.CheckTablesVerb),
	},
	"refreshsizeestimates":   {summary: "Nothing to do: system.size_estimates is computed when it is read", run: onTables(admin.CheckTablesVerb)},
	"invalidatecountercache": {summary: "Nothing to do: counters are not cached", run: onTables(admin.CheckTablesVerb)},
	"reloadlocalschema":      {summary: "Nothing to do: system_schema is computed from the schema in use", run: onTables(admin.CheckTablesVerb)},
}

// gcStats implements gcstats. Like Cassandra, it prints a number of bytes in the column that is labelled MB, and -1 for direct memory.
func gcStats(ctx context.Context, c *call) error {
	return show(ctx, c, admin.GCStatsVerb, admin.Nothing{}, func(s admin.GCStats) {
		c.printf("%20s%20s%20s%20s%20s%20s%25s\n", "Interval (ms)", "Max GC Elapsed (ms)", "Total GC Elapsed (ms)", "Stdev GC Elapsed (ms)",
			"GC Reclaimed (MB)", "Collections", "Direct Memory Bytes")
		c.printf("%20.0f%20.0f%20.0f%20.0f%20d%20d%25d\n", s.Interval, s.Max, s.Total, s.Deviation, s.Reclaimed, s.Collections, -1)
	})
}

func dataPaths(ctx context.Context, c *call) error {
	return show(ctx, c, admin.DataPathsVerb, admin.StatsArguments{Names: c.params}, func(r admin.DataPaths) {
		for _, keyspace := range slices.Sorted(maps.Keys(r)) {
			c.printf("Keyspace: %s\n", keyspace)
			for _, table := range slices.Sorted(maps.Keys(r[keyspace])) {
				c.printf("\tTable: %s\n\tPaths:\n", table)
				for _, dir := range r[keyspace][table] {
					c.printf("\t\t%s\n", dir)
				}
				c.printf("\n")
			}
		}
	})
}

func keySample(ctx context.Context, c *call) error {
	return show(ctx, c, admin.RangeKeySampleVerb, admin.Nothing{}, func(r admin.KeySample) {
		c.printf("RangeKeySample: \n")
		for _, t := range r.Tokens {
			c.printf("\t%s\n", t)
		}
	})
}

func viewBuildStatus(ctx context.Context, c *call) error {
	name := strings.Join(c.params, ".")
	keyspace, view, ok := strings.Cut(name, ".")
	if !ok || strings.Contains(view, ".") {
		return wrongUse("viewbuildstatus requires keyspace and view name arguments")
	}
	r, done, err := ask(ctx, c, admin.ViewBuildStatusVerb, admin.TableArguments{Keyspace: keyspace, Table: view})
	if err != nil {
		return err
	}
	var t columns
	t.add("Host", "Info")
	for _, address := range slices.Sorted(maps.Keys(r)) {
		host := address
		if !c.ports {
			host, _, _ = net.SplitHostPort(address)
		}
		if t.add("/"+host, r[address]); r[address] != "SUCCESS" {
			err = exitCode(exitUsage)
		}
	}
	switch {
	case done:
	case err == nil:
		c.printf("%s has finished building\n", name)
	default:
		c.printf("%s has not finished building; node status is below.\n\n", name)
		t.print(c)
	}
	return err
}

func rebuildIndex(ctx context.Context, c *call) error {
	if len(c.params) < 3 {
		return wrongUse("rebuild_index requires ks, cf and idx args")
	}
	var a admin.IndexArguments
	a.Keyspace, a.Table, a.Indexes = c.params[0], c.params[1], strings.Split(strings.Join(c.params[2:], ","), ",")
	return act(ctx, c, admin.RebuildIndexVerb, a)
}

func recompress(ctx context.Context, c *call) error {
	n, err := c.number("-j", "jobs")
	if err != nil {
		return err
	}
	return act(ctx, c, admin.RecompressSSTablesVerb, operations.RewriteArguments{Names: c.names(), Rewrite: operations.Rewrite{Jobs: int(n)}})
}

// stopTime is how long stopdaemon waits. It is longer than a node needs to answer its clients and flush.
const stopTime = time.Minute

// stopDaemon returns when the admin endpoint has closed, which is after the flush.
func stopDaemon(ctx context.Context, c *call) error {
	if err := act(ctx, c, admin.StopDaemonVerb, admin.Nothing{}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, stopTime, errors.New("the node still answers"))
	defer cancel()
	for c.client.Call(ctx, admin.VersionVerb.Name, admin.Nothing{}, nil) == nil {
		time.Sleep(20 * time.Millisecond)
	}
	if ctx.Err() == nil && !c.json {
		c.printf("Cassandra has shutdown.\n")
	}
	return context.Cause(ctx)
}
