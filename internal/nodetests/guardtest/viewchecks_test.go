package guardtest

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// TestViewIsCheckedAfterRowsCameFromOutside looks at the checkup long before the first regular check of a view.
func TestViewIsCheckedAfterRowsCameFromOutside(t *testing.T) {
	harness.Tier3(t)
	for name, event := range map[string]func(*operator){
		"nothing": nil,
		"a replacement": func(o *operator) {
			o.startNode(map[string]string{"--dc": "east", "--rack": "c", "--replace-address": o.loseLast().host})
		},
		"a decommission": func(o *operator) {
			o.addNodes("c")
			o.machines[3].tool("decommission")
		},
		"a removal": func(o *operator) {
			o.addNodes("c")
			id := regexp.MustCompile(`ID +: (\S+)`).FindStringSubmatch(o.machines[3].tool("info"))[1]
			o.loseLast()
			o.machines[0].tool("removenode", id)
		},
		"a restored snapshot": func(o *operator) {
			o.machines[2].loseDisk()
			o.startAgain(o.machines[2])
		},
		"an import": func(o *operator) {
			m := o.machines[0]
			m.tool("snapshot", "-t", "saved", "k")
			tables, err := m.disk.List("data/k")
			must(o.T, err)
			m.tool("import", "--copy-data", "k", "t", path.Join("data/k", tables[0], "snapshots/saved"))
		},
		"a restored backup": func(o *operator) {
			store, saved := o.backUp()
			must(o.T, backup.Restore(harness.Context(o.T), o.connect(), store, saved, backup.RestoreOptions{Merge: true, Jobs: 1, Report: quiet()}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				o := newOperator(t, "a b c", "{'class': 'NetworkTopologyStrategy', 'east': 3}", "materialized_views_enabled", "true")
				o.run(createView)
				time.Sleep(10 * time.Second)
				if event != nil {
					event(o)
				}
				time.Sleep(2 * time.Minute)
				out, _ := site.ToolAt(harness.Context(t), o.machines[0].host+":7199", "checkup") // its text decides
				if strings.Contains(out, "k.v last agreed") != (event != nil) {
					t.Error(out)
				}
			})
		})
	}
}

// TestRemovedViewRowIsNoExpiringValue restarts a node whose view has an expired row marker, and whose tables never had a TTL.
func TestRemovedViewRowIsNoExpiringValue(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, views := newMachine(t, 1), variables("materialized_views_enabled", "true")
		m.start(m, views).must("", createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY, v int)",
			"CREATE MATERIALIZED VIEW k.m AS SELECT * FROM k.t WHERE p IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, p)",
			"INSERT INTO k.t (p, v) VALUES (1, 1)", "INSERT INTO k.t (p, v) VALUES (1, 2)")
		if log := m.stop().start(m, views).log.String(); strings.Contains(log, "longest TTLs") {
			t.Error(log)
		}
	})
}

// TestViewAfterBackdatedInsert inserts a row beneath a newer value that expires, as a revert does. The view must keep the row.
func TestViewAfterBackdatedInsert(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m := newMachine(t, 1)
		m.start(m, variables("materialized_views_enabled", "true")).must("", createKeyspace,
			"CREATE TABLE k.t (p int, c int, online boolean, PRIMARY KEY (p, c))",
			"CREATE MATERIALIZED VIEW k.m AS SELECT p, c FROM k.t WHERE p IS NOT NULL AND c IS NOT NULL PRIMARY KEY (c, p)")
		time.Sleep(10 * time.Second)
		m.must("", "UPDATE k.t USING TTL 5 SET online = true WHERE p = 1 AND c = 1",
			fmt.Sprint("INSERT INTO k.t (p, c) VALUES (1, 1) USING TIMESTAMP ", time.Now().Add(-time.Second).UnixMicro()))
		time.Sleep(2 * time.Minute)
		if rows := m.must("", "SELECT p FROM k.m"); len(rows) != 1 {
			t.Errorf("the view has %d rows", len(rows))
		}
	})
}
