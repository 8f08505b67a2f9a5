package guardtest

import (
	"context"
	"errors"
	"log/slog"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

// followUp is a ring of two nodes whose table k.t has a view. The row 1 is only in a backup and in a snapshot, and the row 2 is only on the
// first node. Once the row 1 has come back from outside, each node must have both rows in the table and in the view.
type followUp struct {
	*operator
	store backup.Store
	saved *backup.Manifest

	// killAt names the step before which the first node is killed, or is empty.
	killAt string
	mu     sync.Mutex // guards the fields below
	steps  []string
	// killed is the first node's disk at the moment of the kill.
	killed *vfs.Mem
}

func newFollowUp(t *testing.T, killAt string) *followUp {
	// With these settings, neither hints nor scheduled repairs nor checks of views can do the work of a forgotten step.
	o := hireOperator(t, "materialized_views_enabled", "true", "auto_repair", "false", "hinted_handoff_enabled", "false",
		"superuser_password", "", "authorizer", "") // logins would take most of the time
	f := &followUp{operator: o, killAt: killAt}
	o.addNodes("a b")
	time.Sleep(30 * time.Second) // the nodes become voters
	o.run("CREATE KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'east': 2}", "CREATE TABLE k.t (p int PRIMARY KEY)", createView,
		"INSERT INTO k.t (p) VALUES (1)")
	time.Sleep(5 * time.Second)
	first, second := o.machines[0], o.machines[1]
	second.tool("snapshot", "-t", "saved", "k")
	f.store, f.saved = o.backUp()
	o.run("TRUNCATE k.t")
	second.stop()
	o.run("INSERT INTO k.t (p) VALUES (2)")
	o.startAgain(second)
	first.watch = func(p *localring.Process, h slog.Handler) slog.Handler { return stepWatcher{h, f, p} }
	o.startAgain(first.stop())
	if rows := f.rows(second, "k.t"); rows != 0 {
		t.Fatalf("the second node has %d rows before the event", rows)
	}
	return f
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
	if values["table"] != "k.t" || values["step"] == "" {
		return w.Handler.Handle(ctx, r)
	}
	w.f.mu.Lock()
	defer w.f.mu.Unlock()
	step := values["cause"] + ": " + values["step"]
	w.f.steps = append(w.f.steps, step)
	if step == w.f.killAt && w.f.killed == nil {
		w.process.Silence()
		w.f.killed = w.f.machines[0].disk.KillClone()
	}
	return nil
}

// rows counts the rows that a node has, because it answers a read at ONE itself.
func (f *followUp) rows(m *machine, table string) int {
	return len(m.must("cassandra:"+f.password, "SELECT p FROM "+table+" WHERE p IN (1, 2)"))
}

// copySnapshot copies the second node's snapshot into a folder below the first node's table, and returns that folder.
func (f *followUp) copySnapshot(below string) string {
	from, to := f.machines[1].disk, f.machines[0].disk
	tables, err := from.List("data/k")
	must(f.T, err)
	table := path.Join("data/k", tables[slices.IndexFunc(tables, func(name string) bool { return strings.HasPrefix(name, "t-") })])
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

// revive waits for the work in the background. If the first node has been killed, it starts it on what the kill has left, and returns true.
func (f *followUp) revive() bool {
	time.Sleep(10 * time.Second)
	f.mu.Lock()
	disk := f.killed
	f.mu.Unlock()
	first := f.machines[0]
	if disk == nil || disk == first.disk {
		return false
	}
	first.kill()
	first.disk, first.watch = disk, nil
	f.startAgain(first)
	return true
}

func (f *followUp) restore() error {
	return backup.Restore(harness.Context(f.T), f.connect(), f.store, f.saved, backup.RestoreOptions{Merge: true, Jobs: 1, Report: quiet()})
}

// arrivals are the ways in which the row 1 comes back. Each returns the error of its command.
var arrivals = map[string]func(*followUp) error{
	"import": func(f *followUp) error {
		out, code := site.ToolAt(harness.Context(f.T), f.machines[0].host+":7199", "import", "k", "t", f.copySnapshot("incoming"))
		if code != 0 {
			return errors.New(out)
		}
		return nil
	},
	"restore": (*followUp).restore,
	"copy": func(f *followUp) error {
		first := f.machines[0].stop()
		f.copySnapshot("")
		return first.try(first, f.settings(first, map[string]string{"--dc": "east", "--rack": f.racks[first]}))
	},
}

// playFollowUp lets the row arrive, checks the outcome, and returns the steps that the first node has begun.
func playFollowUp(t *testing.T, arrival, killAt string) (steps []string) {
	harness.Bubble(t, func(t *testing.T) {
		f := newFollowUp(t, killAt)
		err := arrivals[arrival](f)
		if killed := f.revive(); killed != (killAt != "") || (err != nil && !killed) {
			t.Fatalf("the node was killed: %t, and the command says: %v", killed, err)
		}
		time.Sleep(time.Minute)
		for _, m := range f.machines {
			if inTable, inView := f.rows(m, "k.t"), f.rows(m, "k.v"); inTable != 2 || inView != 2 {
				t.Errorf("%s has %d rows in the table and %d in the view, want 2", m.host, inTable, inView)
			}
		}
		f.mu.Lock()
		steps = slices.Clone(f.steps)
		f.mu.Unlock()

		// The first regular check of a view comes much later than this.
		f.change("auto_repair", "true")
		time.Sleep(2 * time.Minute)
		out, _ := site.ToolAt(harness.Context(t), f.machines[0].host+":7199", "checkup") // its text decides
		if !strings.Contains(out, "k.v last agreed") {
			t.Errorf("the view has not been checked:\n%s", out)
		}
	})
	return steps
}

// TestRestoreWakesItsRepair restarts no node between the restore and the look at the rows.
func TestRestoreWakesItsRepair(t *testing.T) {
	playFollowUp(t, "restore", "")
}

// TestFollowUpsSurviveKills lets rows arrive in each way, and then once more for each step that follows, with a kill before that step.
func TestFollowUpsSurviveKills(t *testing.T) {
	harness.Tier2(t)
	for arrival := range arrivals {
		t.Run(arrival, func(t *testing.T) {
			t.Parallel()
			steps := playFollowUp(t, arrival, "")
			if len(steps) < 4 {
				t.Errorf("only these steps have followed: %q", steps)
			}
			for _, step := range steps {
				t.Run("kill at "+step, func(t *testing.T) { playFollowUp(t, arrival, step) })
			}
		})
	}
}
