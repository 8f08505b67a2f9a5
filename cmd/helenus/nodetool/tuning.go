package nodetool

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
)

// tuningVerbs read and change settings of a running node.
var tuningVerbs = map[string]verb{
	"enablebackup":  {summary: "Enable incremental backup", run: setTo("incremental_backups", 1)},
	"disablebackup": {summary: "Disable incremental backup", run: setTo("incremental_backups", 0)},
	"statusbackup": {summary: "Status of incremental backup", run: getter("incremental_backups", "%s", func(on int) any {
		return map[int]string{0: "not running", 1: "running"}[on]
	})},
	"getdefaultrf":       {summary: "Print the default replication factor of keyspaces", run: getter("default_keyspace_rf", "%d", nil)},
	"setdefaultrf":       setter("Set the default replication factor of keyspaces", "default_keyspace_rf", "default_rf"),
	"getcolumnindexsize": {summary: "Print the size of the blocks in wide partitions", run: getter("column_index_size", "Current value for column_index_size: %d KiB", nil)},
	"setcolumnindexsize": setter("Set the size of the blocks in wide partitions, in KiB", "column_index_size", "column_index_size"),
	"getsnapshotthrottle": {
		summary: "Print the limit of hard links per second for snapshots",
		run:     getter("snapshot_links_per_second", "Current snapshot throttle: %d links/s", func(n int) any { return cmp.Or(int64(n), math.MaxInt64) }),
	},
	"setsnapshotthrottle": setter("Set the limit of hard links per second for snapshots, or 0 for none", "snapshot_links_per_second", "setsnapshotthrottle"),
	"getconcurrentviewbuilders": {
		summary: "Print how many materialized views are built at a time",
		run:     getter("concurrent_materialized_view_builders", "Current number of concurrent view builders in the system is: \n%d", nil),
	},
	"setconcurrentviewbuilders":           setter("Set how many materialized views are built at a time", "concurrent_materialized_view_builders", "concurrent_view_builders"),
	"setcachekeystosave":                  {summary: "Set how many keys each cache saves, or 0 for all", params: "<key cache> <row cache> <counter cache>", run: setKeysToSave},
	admin.SetCompactionThresholdVerb.Name: {summary: "Set min and max compaction thresholds for a given table", params: "<keyspace> <table> <min> <max>", run: setThresholds},
	admin.GetSeedsVerb.Name:               {summary: "Print the seeds other than this node", run: seeds(admin.GetSeedsVerb, "Current list of seed node IPs")},
	admin.ReloadSeedsVerb.Name:            {summary: "Read the seeds from the configuration again", run: seeds(admin.ReloadSeedsVerb, "Updated seed node IP list")},
}

// getter returns a command that prints the named setting. If the callback "shown" is not nil, it converts the value before printing.
func getter(name, format string, shown func(int) any) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		return show(ctx, c, admin.GetSettingVerb, admin.Setting{Name: name}, func(s admin.Setting) {
			var v any = s.Value
			if shown != nil {
				v = shown(s.Value)
			}
			c.printf(format+"\n", v)
		})
	}
}

func setTo(name string, value int) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		return act(ctx, c, admin.SetSettingVerb, admin.Setting{Name: name, Value: value})
	}
}

// setter returns a command that takes an integer and stores it in the named setting. The string "param" is the name that error messages
// use for that integer.
func setter(summary, name, param string) verb {
	return verb{summary: summary, params: "<value>", run: func(ctx context.Context, c *call) error {
		if len(c.params) == 0 {
			return wrongUse("Required parameters are missing: %s", param)
		}
		text := strings.Join(c.params, " ")
		n, err := strconv.Atoi(text)
		if err != nil {
			return wrongUse("%s: can not convert %q to a int", param, text)
		}
		return setTo(name, n)(ctx, c)
	}}
}

func setKeysToSave(ctx context.Context, c *call) error {
	if len(c.params) != 3 {
		return wrongUse("setcachekeystosave requires key-cache-keys-to-save, row-cache-keys-to-save, and counter-cache-keys-to-save args.")
	}
	n, err := integers(c.params...)
	if err == nil {
		err = c.client.Call(ctx, admin.SetSettingVerb.Name, admin.Setting{Name: "key_cache_keys_to_save", Value: n[0]}, nil)
	}
	if err != nil {
		return err
	}
	return setTo("row_cache_keys_to_save", n[1])(ctx, c)
}

func setThresholds(ctx context.Context, c *call) error {
	if len(c.params) != 4 {
		return wrongUse("setcompactionthreshold requires ks, cf, min, and max threshold args.")
	}
	n, err := integers(c.params[2:]...)
	if err != nil {
		return err
	}
	var a admin.ThresholdArguments
	a.Keyspace, a.Table, a.Low, a.High = c.params[0], c.params[1], n[0], n[1]
	return act(ctx, c, admin.SetCompactionThresholdVerb, a)
}

func seeds(name admin.Verb[admin.Nothing, admin.Seeds], title string) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		return show(ctx, c, name, admin.Nothing{}, func(r admin.Seeds) {
			if len(r.Seeds) == 0 {
				c.printf("Seed node list does not contain any remote node IPs\n")
			} else {
				c.printf("%s, excluding the current node's IP: /%s\n", title, strings.Join(r.Seeds, " /"))
			}
		})
	}
}
