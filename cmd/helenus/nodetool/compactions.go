package nodetool

import (
	"context"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// stoppable lists the kinds of operations that nodetool stop accepts. They are the names of Cassandra's OperationType.
var stoppable = []string{"P0", "CLEANUP", "SCRUB", "UPGRADE_SSTABLES", "VERIFY", "MAJOR_COMPACTION", "RELOCATE", "GARBAGE_COLLECT", "FLUSH", "WRITE",
	"ANTICOMPACTION", "VALIDATION", "INDEX_BUILD", "VIEW_BUILD", "COMPACTION", "TOMBSTONE_COMPACTION", "UNKNOWN", "STREAM", "KEY_CACHE_SAVE",
	"ROW_CACHE_SAVE", "COUNTER_CACHE_SAVE", "INDEX_SUMMARY"}

func stop(ctx context.Context, c *call) error {
	a := admin.StopArguments{ID: c.value("-id")}
	if len(c.params) > 0 {
		a.Kind = c.params[0]
		if !slices.Contains(stoppable, a.Kind) {
			return wrongUse("compaction_type: can not convert %q to a OperationType", a.Kind)
		}
	}
	return show(ctx, c, admin.StopVerb, a, c.caution)
}

func getCompactors(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.GetConcurrentCompactorsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Current concurrent compactors in the system is: \n%d\n", r.Count)
	return nil
}

func setCompactors(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return wrongUse("Required parameters are missing: concurrent_compactors")
	}
	n, err := strconv.Atoi(c.params[0])
	if err != nil {
		return wrongUse("concurrent_compactors: can not convert %q to a Integer", c.params[0])
	}
	return act(ctx, c, admin.SetConcurrentCompactorsVerb, admin.Compactors{Count: n})
}

func autoCompactions(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.StatusAutoCompactionVerb, c.names())
	if err != nil || done {
		return err
	}
	say := func(on bool) string {
		if on {
			return "running"
		}
		return "not running"
	}
	if c.has("-a") {
		t := columns{}
		t.add("Keyspace", "Table", "Status")
		for _, x := range r.Tables {
			t.add(x.Keyspace, x.Table, say(x.Running))
		}
		t.print(c)
		return nil
	}
	on := sliceutil.Count(r.Tables, func(x admin.AutoCompaction) bool { return x.Running })
	if on > 0 && on < len(r.Tables) {
		c.printf("partially running\n")
		return nil
	}
	c.printf("%s\n", say(on > 0))
	return nil
}

func thresholds(ctx context.Context, c *call) error {
	if len(c.params) != 2 {
		return wrongUse("getcompactionthreshold requires ks and cf args")
	}
	a := admin.TableArguments{Keyspace: c.params[0], Table: c.params[1]}
	r, done, err := ask(ctx, c, admin.GetCompactionThresholdVerb, a)
	if err != nil || done {
		return err
	}
	c.printf("Current compaction thresholds for %s/%s: \n min = %d,  max = %d\n", a.Keyspace, a.Table, r.Low, r.High)
	return nil
}

func estimateCompression(ctx context.Context, c *call) error {
	if len(c.params) != 2 {
		return wrongUse("estimatecompression requires a keyspace and a table")
	}
	return show(ctx, c, admin.EstimateCompressionVerb, admin.TableArguments{Keyspace: c.params[0], Table: c.params[1]}, func(r operations.CompressionEstimate) {
		if len(r.Compressors) == 0 {
			c.printf("%s.%s has no SSTables on this node.\n", c.params[0], c.params[1])
			return
		}
		c.printf("%-18s%12s%8s%18s\n", "Compressor", "On disk", "Of now", "Decoding 16 KiB")
		line := func(name string, bytes int64) {
			c.printf("%-18s%12s%7.0f%%", name, size(bytes+r.Other), 100*float64(bytes+r.Other)/float64(max(r.Stored+r.Other, 1)))
		}
		line("(as it is now)", r.Stored)
		for _, e := range r.Compressors {
			c.printf("\n")
			line(e.Class, e.Bytes)
			c.printf("%15.1f us", e.DecodeMicros)
			if e.Class == r.Class {
				c.printf("  (in use)")
			}
		}
		c.printf("\n")
	})
}

func forceCompact(ctx context.Context, c *call) error {
	if len(c.params) < 3 {
		return wrongUse("forcecompact requires keyspace, table and keys args")
	}
	return act(ctx, c, admin.ForceCompactVerb, admin.ForceCompactArguments{
		TableArguments: admin.TableArguments{Keyspace: c.params[0], Table: c.params[1]}, Keys: c.params[2:],
	})
}
