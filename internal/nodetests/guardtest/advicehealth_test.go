package guardtest

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/testutil/sicknet"
	"github.com/helenusdb/helenus/storage/vfs"
)

// healthSituations are about faults of the machines, and about work that is not done.
var healthSituations = []situation{
	{"paused repairs", []string{"Scheduled repairs are paused"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		o.machines[1].tool("pauseautorepair")
		return o
	}},
	{"five weeks of neglect", []string{"Make a backup", "were not repaired in time", "is overdue"}, func(t *testing.T) *operator {
		o := newOperator(t, "a a b b c c", threeReplicas, "auto_repair", "false", "materialized_views_enabled", "true")
		o.run(createView)
		time.Sleep(10 * time.Second)
		o.machines[0].tool("checkviews")
		o.backUp()
		o.whileOff(func() { time.Sleep(35 * 24 * time.Hour) })
		return o
	}},
	{"a view without its rows", []string{"differs from its table"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas, "auto_repair", "false", "materialized_views_enabled", "true")
		o.run(createView)
		o.rows["k.v"] = adviceRows
		time.Sleep(10 * time.Second)
		var full atomic.Bool
		o.hookDisks(func(op vfs.Op, name string) error {
			if full.Load() && op == vfs.OpCreate && strings.Contains(name, "/k/v-") {
				return syscall.ENOSPC
			}
			return nil
		})
		o.whileOff(func() {
			for _, m := range o.machines {
				for _, name := range m.files("k/v", "-big-") {
					must(t, m.disk.Remove(name))
				}
				must(t, vfs.WriteFile(m.disk, path.Join(m.folder("k/v"), "restored"), nil))
			}
		})
		full.Store(true)
		if out, code := site.ToolAt(harness.Context(t), o.machines[0].host+":7199", "checkviews"); code == 0 {
			t.Fatal("the rebuild has not failed: ", out)
		}
		full.Store(false)
		time.Sleep(15 * time.Second)
		return o
	}},
	{"a clock that has jumped", []string{"If the warning stays"}, func(t *testing.T) *operator {
		o, setClock := operatorWithClocks(t)
		setClock(1, time.Hour)
		o.remedies["Correct the clock"] = func(string) { setClock(1, 0) }
		return o
	}},
	{"clocks that were ahead", []string{"behind the node's own past"}, func(t *testing.T) *operator {
		o, setClock := operatorWithClocks(t)
		for node := range o.machines {
			setClock(node, -time.Hour)
		}
		o.remedies["all clocks are right, run nodetool --all-nodes acceptclock"] = func(string) { o.machines[0].tool("--all-nodes", "acceptclock") }
		return o
	}},
	{"clocks that have drifted apart", []string{"off this node's"}, func(t *testing.T) *operator {
		o, setClock := operatorWithClocks(t)
		setClock(0, -800*time.Millisecond)
		setClock(2, 800*time.Millisecond)
		o.remedies["Keep all clocks right"] = func(string) {
			setClock(0, 0)
			setClock(2, 0)
		}
		return o
	}},
	{"a node that receives nothing", []string{"is sick: "}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		o.links.Set(sicknet.Fault{Host: o.machines[1].host, Deaf: true})
		o.application = func() {
			for p := range 20 { // after more time, the node could count as down
				o.count(cql.Quorum, fmt.Sprintf("INSERT INTO k.t (p) VALUES (%d)", p))
				time.Sleep(200 * time.Millisecond)
			}
		}
		o.remedies["Check the node's disk and network"] = func(string) { o.links.Set(sicknet.Fault{}) }
		return o
	}},
	{"a hint that is too large", []string{"cannot complete"}, func(t *testing.T) *operator {
		o := newOperator(t, "a b c", threeReplicas)
		o.run(createBlobs)
		o.machines[1].stop()
		o.writeBlobs(1, 2<<20)
		time.Sleep(time.Minute)
		o.machines[0].stop()
		o.startAgain(o.machines[1])
		o.startAgain(o.machines[0], "internode_max_message_size", "1MiB")
		time.Sleep(time.Minute)
		o.remedies["larger than internode_max_message_size"] = func(string) { o.startAgain(o.machines[0].stop()) }
		return o
	}},
	{"too little memory", []string{"for the filters and summaries"}, func(t *testing.T) *operator {
		const limit, keys = 64 << 20, 120
		o := newOperator(t, "a b c", threeReplicas)
		start := func(bytes uint64) {
			o.startAgain(o.machines[1].stop(), "memory_limit", fmt.Sprint(bytes, "B"), "row_cache_size", "44MiB")
		}
		// A node keeps the first and the last clustering key of each SSTable in memory, and these keys are long.
		o.run("CREATE TABLE k.long (p int, c text, PRIMARY KEY (p, c)) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}")
		for i := range keys {
			o.count(cql.All, fmt.Sprintf("INSERT INTO k.long (p, c) VALUES (%d, '%s')", i, strings.Repeat("c", 60000)))
			o.machines[1].tool("flush", "k")
		}
		o.rows["k.long"] = keys
		start(limit)
		o.remedies["Raise its memory_limit by"] = func(text string) { start(limit + o.sizeIn(text, "memory_limit by")) }
		return o
	}},
}

// operatorWithClocks starts a ring, and returns a function that sets how far the clock of one of its nodes is ahead.
func operatorWithClocks(t *testing.T) (*operator, func(node int, ahead time.Duration)) {
	var offsets sync.Map
	o := hireOperator(t)
	o.adjust = func(m *machine, _ *config.Config, options *instance.Options) {
		options.Wall = func() time.Time {
			ahead, _ := offsets.LoadOrStore(m, time.Duration(0))
			return time.Now().Add(ahead.(time.Duration))
		}
	}
	return o.found("a b c", threeReplicas), func(node int, ahead time.Duration) {
		offsets.Store(o.machines[node], ahead)
		time.Sleep(5 * time.Second)
	}
}

// hookDisks makes each later start call a function before each operation on its disk. An error makes the operation fail.
func (o *operator) hookDisks(hook func(op vfs.Op, name string) error) {
	o.adjust = func(_ *machine, _ *config.Config, options *instance.Options) {
		options.Disk = func(disk vfs.FS) vfs.FS { return &vfs.Faulty{FS: disk, Hook: hook} }
	}
}

// sizeIn returns the size that follows some words in a text.
func (o *operator) sizeIn(text, words string) uint64 {
	bytes, err := humanize.ParseBytes(regexp.MustCompile(words + ` ([\d.]+ \w*B)`).FindStringSubmatch(text)[1])
	must(o.T, err)
	return bytes
}
