package guardtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

// followUp is a ring whose table k.t has the view k.v, and whose first node is killed before given steps of follow-ups. The row 1 is in
// the snapshot "saved" of the last node.
type followUp struct {
	*operator
	store backup.Store
	saved *backup.Manifest

	mu sync.Mutex // guards the fields below
	// kills names the steps before which the first node is still to be killed, in order.
	kills []string
	// killed is the first node's disk at the moment of a kill, until the node is started on it.
	killed *vfs.Mem
	// steps has the steps that the first node has begun since its last kill.
	steps []string
	// changed is the time of the last step up to the first kill. Only a later check of the view has seen the changed rows.
	changed    time.Time
	everKilled bool
}

func newFollowUp(t *testing.T, racks string, autoRepair bool) *followUp {
	o := hireOperator(t, "materialized_views_enabled", "true", "auto_repair", strconv.FormatBool(autoRepair), "hinted_handoff_enabled", "false",
		"superuser_password", "", "authorizer", "") // logins would take most of the time
	o.addNodes(racks)
	time.Sleep(30 * time.Second) // the nodes become voters
	o.run(fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'east': %d}", len(o.machines)),
		"CREATE TABLE k.t (p int PRIMARY KEY)", createView, "INSERT INTO k.t (p) VALUES (1)")
	time.Sleep(5 * time.Second)
	o.machines[len(o.machines)-1].tool("snapshot", "-t", "saved", "k")
	return &followUp{operator: o}
}

// twoNodes returns a ring in which the row 1 is only in a backup and in the snapshot, and the row 2 is only on the first node. Neither
// hints nor scheduled repairs nor checks of views can do the work of a forgotten step.
func twoNodes(t *testing.T) *followUp {
	f := newFollowUp(t, "a b", false)
	second := f.machines[1]
	f.store, f.saved = f.backUp()
	f.run("TRUNCATE k.t")
	second.stop()
	f.run("INSERT INTO k.t (p) VALUES (2)")
	f.startAgain(second)
	if rows := f.rows(second, "k.t"); rows != 0 {
		t.Fatalf("the second node has %d rows before the event", rows)
	}
	return f
}

// oneNode returns a node that has the rows 1 and 2, which are flushed separately. It checks its view only when it is asked to.
// From its next start it has no seeds, and so no port for other nodes.
func oneNode(t *testing.T) *followUp {
	f := newFollowUp(t, "a", true)
	f.adjust = func(_ *machine, c *config.Config, _ *instance.Options) { c.Seeds = nil }
	f.run("INSERT INTO k.t (p) VALUES (2)")
	return f
}

// watch restarts the first node with a stepWatcher.
func (f *followUp) watch(kills []string) {
	first := f.machines[0].stop()
	f.kills = kills
	first.watch = func(p *localring.Process, h slog.Handler) slog.Handler { return stepWatcher{h, f, p} }
	f.startAgain(first)
}

// stepWatcher is a log handler that notes the steps of follow-ups, and kills its node before one of them.
type stepWatcher struct {
	slog.Handler
	f       *followUp
	process *localring.Process
}

func (stepWatcher) Enabled(context.Context, slog.Level) bool { return true }

func (w stepWatcher) WithAttrs(attrs []slog.Attr) slog.Handler {
	return stepWatcher{w.Handler.WithAttrs(attrs), w.f, w.process}
}

func (w stepWatcher) Handle(ctx context.Context, r slog.Record) error {
	values := map[string]string{}
	for a := range r.Attrs {
		values[a.Key] = a.Value.String()
	}
	if strings.HasPrefix(r.Message, "Restoring archived segments") {
		time.Sleep(2 * time.Minute) // the check that the start has asked for ends before the replay does
	}
	if !strings.HasPrefix(values["table"], "k.") || values["step"] == "" {
		return w.Handler.Handle(ctx, r)
	}
	f := w.f
	f.mu.Lock()
	defer f.mu.Unlock()
	step := values["cause"] + ": " + values["step"] + " of " + values["table"]
	f.steps = append(f.steps, step)
	if !f.everKilled {
		f.changed = time.Now()
	}
	if len(f.kills) > 0 && step == f.kills[0] && f.killed == nil {
		w.process.Silence()
		f.killed = f.machines[0].disk.KillClone()
		f.kills, f.steps, f.everKilled = f.kills[1:], nil, true
	}
	return nil
}

// rows counts the rows that a node has, because it answers a read at ONE itself.
func (f *followUp) rows(m *machine, table string) int {
	return len(m.must("cassandra:"+f.password, "SELECT p FROM "+table+" WHERE p IN (1, 2)"))
}

// folderOf returns the folder of a table of the keyspace k.
func (f *followUp) folderOf(table string) string {
	tables, err := f.machines[0].disk.List("data/k")
	must(f.T, err)
	return path.Join("data/k", tables[slices.IndexFunc(tables, func(name string) bool { return strings.HasPrefix(name, table+"-") })])
}

// copySnapshot copies the last node's snapshot of a table into a folder below that table on the first node, and returns that folder.
func (f *followUp) copySnapshot(name, below string) string {
	from, to := f.machines[len(f.machines)-1].disk, f.machines[0].disk
	table := f.folderOf(name)
	names, err := from.List(path.Join(table, "snapshots/saved"))
	must(f.T, errors.Join(err, to.MkdirAll(path.Join(table, below))))
	for _, name := range names {
		if strings.Contains(name, "-big-") {
			content, err := vfs.ReadFile(from, path.Join(table, "snapshots/saved", name), 1<<20)
			must(f.T, errors.Join(err, vfs.WriteFile(to, path.Join(table, below, name), content)))
		}
	}
	return path.Join(table, below)
}

// start starts the first node, which may be killed meanwhile.
func (f *followUp) start() error {
	first := f.machines[0]
	return first.try(first, f.settings(first, map[string]string{"--dc": "east", "--rack": f.racks[first]}))
}

// revive waits for the work in the background, and starts the first node on what each kill has left. The error is that of the last
// command, which may fail only if the node was killed.
func (f *followUp) revive(err error) {
	for {
		time.Sleep(10 * time.Second)
		f.mu.Lock()
		disk := f.killed
		f.killed = nil
		f.mu.Unlock()
		if disk == nil {
			must(f.T, err)
			return
		}
		f.machines[0].kill()
		f.machines[0].disk = disk
		err = f.start()
	}
}

func (f *followUp) tool(args ...string) error {
	out, code := site.ToolAt(harness.Context(f.T), f.machines[0].host+":7199", args...)
	if code != 0 {
		return errors.New(out)
	}
	return nil
}

func (f *followUp) restore() error {
	return backup.Restore(harness.Context(f.T), f.connect(), f.store, f.saved, backup.RestoreOptions{Merge: true, Jobs: 1, Report: quiet()})
}

// restoreAfterFailure lets the first node import files that it has not received, and then restores the backup.
func (f *followUp) restoreAfterFailure() error {
	n := f.machines[0].run.Node
	spans := operations.HashSpans(n.Tables.Layout().Spans["k"])
	target := operations.RestoreTarget{Backup: "other", TableID: n.Schema().Table("k", "t").ID, Spans: spans}
	if _, err := n.Tables.Restore(f.Context(), operations.RestoreStep{RestoreTarget: target, Step: operations.RestoreImport}); err == nil {
		f.Fatal("files that have not arrived are imported")
	}
	f.revive(nil)
	return f.restore()
}

// scrubDamaged damages one of the table's two SSTables, and scrubs the table. The command must return with a right view.
func (f *followUp) scrubDamaged() error {
	m := f.machines[0].stop()
	dir := f.folderOf("t")
	names, err := m.disk.List(dir)
	must(f.T, err)
	name := path.Join(dir, names[slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, "-Data.db") })])
	content, err := vfs.ReadFile(m.disk, name, 1<<20)
	must(f.T, err)
	content[len(content)/2] ^= 0xff
	must(f.T, vfs.WriteFile(m.disk, name, content))
	f.startAgain(m)
	if err := f.tool("scrub", "k", "t"); err != nil {
		return err
	}
	if rows := f.rows(m, "k.v"); rows != 1 {
		f.Errorf("the view has %d rows after the scrub, want 1", rows)
	}
	return nil
}

// replayArchive starts the node once with a copy of its commit log in restore_directories. The node lists that folder on the real file
// system, and reads the segments from its own.
func (f *followUp) replayArchive() error {
	f.run("DELETE FROM k.t WHERE p = 2")
	m, archive := f.machines[0], f.TempDir()
	m.kill()
	names, err := m.disk.List("data/commitlog")
	must(f.T, errors.Join(err, m.disk.MkdirAll(archive)))
	for _, name := range names {
		content, err := vfs.ReadFile(m.disk, path.Join("data/commitlog", name), 1<<30)
		must(f.T, err)
		if strings.HasSuffix(name, ".log") && len(bytes.Trim(content, "\x00")) > 0 { // a segment of zeros is only prepared
			copied := path.Join(archive, name)
			must(f.T, errors.Join(os.WriteFile(copied, nil, 0o600), vfs.WriteFile(m.disk, copied, content)))
		}
	}
	usual := f.adjust
	f.adjust = func(m *machine, c *config.Config, o *instance.Options) {
		usual(m, c, o)
		c.Archiving.RestoreDirs, c.Archiving.Until = []string{archive}, math.MaxInt64
	}
	defer func() { f.adjust = usual }()
	return f.start()
}

// rowChange is a way in which rows change outside of writes.
type rowChange struct {
	ring func(*testing.T) *followUp
	// do returns the error of its command.
	do func(*followUp) error
	// rows is the number of rows that each node must then have, in the table and in the view.
	rows int
	// causes lists entries of the table of follow-ups through which the change must go, with or without a kill.
	causes []string
}

var rowChanges = map[string]rowChange{
	"import":  {twoNodes, func(f *followUp) error { return f.tool("import", "k", "t", f.copySnapshot("t", "incoming")) }, 2, []string{"import"}},
	"restore": {twoNodes, (*followUp).restoreAfterFailure, 2, []string{"failed files of a restore", "files of a restore", "end of a restore"}},
	"copy": {twoNodes, func(f *followUp) error {
		f.machines[0].stop()
		f.copySnapshot("t", "")
		return f.start()
	}, 2, []string{"files copied to a stopped node", "start after an import"}},
	"import into the view": {oneNode, func(f *followUp) error {
		f.run("TRUNCATE k.t")
		return f.tool("import", "k", "v", f.copySnapshot("v", "incoming"))
	}, 0, []string{"import", "start after an import"}},
	"copy into the view": {oneNode, func(f *followUp) error {
		f.run("TRUNCATE k.t")
		f.machines[0].stop()
		f.copySnapshot("v", "")
		return f.start()
	}, 0, []string{"folder changed while stopped"}},
	"scrub":             {oneNode, func(f *followUp) error { return f.tool("scrub", "k", "t") }, 2, []string{"scrub"}},
	"scrub with losses": {oneNode, (*followUp).scrubDamaged, 1, []string{"scrub with losses"}},
	"archived log":      {oneNode, (*followUp).replayArchive, 1, []string{"archived commit log"}},
}

// play makes the change with the given kills, checks the outcome, and returns the steps that have followed the last kill.
func (c rowChange) play(t *testing.T, kills []string) (steps []string) {
	harness.Bubble(t, func(t *testing.T) {
		f := c.ring(t)
		f.watch(kills)
		f.revive(c.do(f))
		time.Sleep(time.Minute)
		for _, m := range f.machines {
			if inTable, inView := f.rows(m, "k.t"), f.rows(m, "k.v"); inTable != c.rows || inView != c.rows {
				t.Errorf("%s has %d rows in the table and %d in the view, want %d", m.host, inTable, inView, c.rows)
			}
		}
		f.machines[0].watch = nil
		f.mu.Lock()
		steps, kills = slices.Clone(f.steps), f.kills
		changed := f.changed.Truncate(time.Second)
		f.mu.Unlock()
		if len(kills) > 0 {
			t.Errorf("the node has not come to the steps %q", kills)
		}

		// The first regular check of a view comes much later than this.
		f.change("auto_repair", "true")
		time.Sleep(2 * time.Minute)
		out, _ := site.ToolAt(harness.Context(t), f.machines[0].host+":7199", "checkup") // its text decides
		_, rest, _ := strings.Cut(out, "k.v last agreed with its table at ")
		when, _, _ := strings.Cut(rest, ".")
		if agreed, err := time.Parse(time.RFC3339, when); err != nil || agreed.Before(changed) {
			t.Errorf("the view has not been checked since %v:\n%s", changed, out)
		}
	})
	return steps
}

// TestRestoreWakesItsRepair restarts no node between the restore and the look at the rows.
func TestRestoreWakesItsRepair(t *testing.T) {
	rowChange{ring: twoNodes, do: (*followUp).restore, rows: 2}.play(t, nil)
}

// TestFollowUpsSurviveKills makes each change, and then makes it once more for each step that follows, with a kill before that step. A
// step that follows only a kill gets a second kill.
func TestFollowUpsSurviveKills(t *testing.T) {
	harness.Tier2(t)
	for name, c := range rowChanges {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var seen []string
			for plans := [][]string{nil}; len(plans) > 0; plans = plans[1:] {
				t.Run(fmt.Sprint("kills ", plans[0]), func(t *testing.T) {
					for _, step := range c.play(t, plans[0]) {
						if !slices.Contains(seen, step) {
							seen = append(seen, step)
							plans = append(plans, append(slices.Clone(plans[0]), step))
						}
					}
				})
			}
			for _, cause := range c.causes {
				if !slices.ContainsFunc(seen, func(step string) bool { return strings.HasPrefix(step, cause+": ") }) {
					t.Errorf("the cause %q is not among the steps %q", cause, seen)
				}
			}
		})
	}
}

// TestEveryCauseHasAChange fails for a cause in the table of follow-ups that TestFollowUpsSurviveKills does not go through.
func TestEveryCauseHasAChange(t *testing.T) {
	source, err := os.ReadFile("../../../cluster/tables/tableops/followup.go")
	must(t, err)
	var declared, tested []string
	for _, match := range regexp.MustCompile(`cause = "(.*)"`).FindAllStringSubmatch(string(source), -1) {
		declared = append(declared, match[1])
	}
	for _, c := range rowChanges {
		tested = append(tested, c.causes...)
	}
	slices.Sort(declared)
	slices.Sort(tested)
	if !slices.Equal(declared, slices.Compact(tested)) {
		t.Errorf("the causes are %q, but the changes go through %q", declared, tested)
	}
}
