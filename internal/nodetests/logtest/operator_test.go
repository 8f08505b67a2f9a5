//go:build unix

package logtest

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// run is one start of a node. It has the keys that the node had at its last moment, in the order of their writes.
type run struct{ keys []int }

// data is what is known of a data folder.
type data struct {
	last *run
	// The first "owed" keys of the last run were acknowledged when the folder was left, and the first "flushed" are in its SSTables.
	owed, flushed int
	// mayBeFlushed says that a broken stop may have flushed the rest, and released the log.
	mayBeFlushed bool
	// place is the log of the last run. givenUp says that the operator has given that log up.
	place   int
	givenUp bool
	// strays are keys in SSTables over which an archive was unpacked.
	strays []int
}

// stretch says that a log has the writes of a run from one position in its keys up to another.
type stretch struct {
	of       *run
	from, to int
}

// world has two places for data folders, and four for logs: one within each data folder, and two disks.
type world struct {
	t        *testing.T
	random   *rand.Rand
	root     string
	machines [2]*machine
	data     [2]*data
	logs     [4][]stretch
	// uses has the log that the settings of each machine name.
	uses    [2]int
	saved   *backup
	lastKey int
	steps   []string
}

// backup is a copy of the first data folder, and one of its log.
type backup struct {
	data        data
	inside, log []stretch
	running     bool
}

func (w *world) logDir(log int) string {
	if log < len(w.machines) {
		return w.machines[log].data + "/commitlog"
	}
	return fmt.Sprint(w.root, "/disk", log)
}

func (w *world) note(format string, args ...any) {
	w.steps = append(w.steps, fmt.Sprintf(format, args...))
}

// TestOperator draws what operators do to the folders of a node and of its copy. Each start must have exactly its rows, or refuse with
// advice that loses none of them while any log still has them.
func TestOperator(t *testing.T) {
	harness.Tier2(t)
	for seed := range harness.Seeds(t, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			harness.Bubble(t, func(t *testing.T) { newWorld(t, root, seed).live() })
		})
	}
}

func newWorld(t *testing.T, root string, seed uint64) *world {
	w := &world{t: t, random: harness.Rand(seed), root: root, uses: [2]int{0, 1}}
	sometimes := func() bool { return w.random.IntN(3) == 0 }
	f := features{archive: sometimes(), encryption: sometimes(), feed: sometimes(), undo: sometimes()}
	for i := range w.machines {
		w.machines[i] = &machine{t: t, host: localring.Host(i + 1), data: fmt.Sprint(root, "/data", i), archive: fmt.Sprint(root, "/archive", i), features: f}
		t.Cleanup(w.machines[i].kill)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%+v:\n%s", f, strings.Join(w.steps, "\n"))
		}
	})
	shell(t, `mkdir "$1/archive0" "$1/archive1" "$1/disk2" "$1/disk3"`, root)
	w.uses[0] = []int{0, 2, 2}[w.random.IntN(3)]
	w.data[0] = &data{last: &run{}, place: w.uses[0]}
	must(t, w.machines[0].start(w.logDir(w.uses[0]), immortal))
	w.machines[0].createTable()
	w.write(0)
	return w
}

func (w *world) live() {
	for range 25 {
		i := w.random.IntN(len(w.machines))
		switch {
		case w.random.IntN(7) == 0:
			w.backUp()
		case w.data[i] == nil:
			w.cloneBackup()
		case w.machines[i].run != nil:
			w.use(i)
		case w.random.IntN(2) == 0:
			w.start(i)
		default:
			w.handle(i)
		}
	}
	for i, m := range w.machines {
		m.kill()
		if w.data[i] != nil {
			w.start(i)
			w.judgeFeed(m)
		}
	}
}

// judgeFeed expects each row of a node in its feed, which has had no consumer yet.
func (w *world) judgeFeed(m *machine) {
	if !m.features.feed {
		return
	}
	messages := m.followFeed()
	for _, key := range m.keys() {
		if !strings.Contains(messages, valueOf(key)) {
			w.t.Errorf("the feed of %s lacks the key %d:\n%s", m.data, key, m.log.Tail(12))
		}
	}
}

// use does something with a running node.
func (w *world) use(i int) {
	m, d := w.machines[i], w.data[i]
	switch w.random.IntN(7) {
	case 0, 1:
		w.write(i)
	case 2:
		w.note("%d flushes", i)
		m.tool("flush")
		w.noteFlush(i)
	case 3, 4:
		w.note("%d is killed", i)
		m.kill()
	case 5:
		changes := w.random.Int64N(120)
		w.note("%d is killed after %d steps of a stop", i, changes)
		if m.stop(changes) {
			w.noteFlush(i)
		} else {
			d.mayBeFlushed, w.logs[d.place][0].from = true, d.owed
		}
	default:
		w.note("%d stops", i)
		m.stop(immortal)
		w.noteFlush(i)
		if d.owed > 0 && m.features.archive && !m.features.encryption && d.last.keys[d.owed-1] == w.lastKey && !w.hasArchived(w.lastKey) {
			w.t.Fatalf("the archives lack the key %d", w.lastKey)
		}
	}
}

// hasArchived reports whether an archive has the row with a key. A copy need not archive again what its original has.
func (w *world) hasArchived(key int) bool {
	return slices.ContainsFunc(w.machines[:], func(m *machine) bool { return m.hasArchived(key) })
}

func (w *world) write(i int) {
	d := w.data[i]
	w.lastKey++
	w.note("%d writes %d", i, w.lastKey)
	w.machines[i].ask(fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, '%s')", w.lastKey, valueOf(w.lastKey)))
	d.last.keys = append(d.last.keys, w.lastKey)
	d.owed++
	w.logs[d.place] = []stretch{{d.last, d.flushed, d.owed}}
}

func (w *world) noteFlush(i int) {
	d := w.data[i]
	d.flushed = d.owed
	w.logs[d.place] = []stretch{{d.last, d.owed, d.owed}}
}

// isEmpty reports whether a log has neither segments nor a mark, as a move leaves it.
func (w *world) isEmpty(log int) bool {
	segments, err := filepath.Glob(w.logDir(log) + "/commitlog-*")
	must(w.t, err)
	return len(segments) == 0 && !vfs.Exists(vfs.OS{}, w.logDir(log)+"/"+vfs.LogMarkName)
}

// isBusy reports whether a node runs on a log.
func (w *world) isBusy(log int) bool {
	return (w.machines[0].run != nil && w.uses[0] == log) || (w.machines[1].run != nil && w.uses[1] == log)
}

const (
	copyOver = `mkdir -p "$1" "$2"; cp -a "$1/." "$2"`
	replace  = `rm -rf "$2"; ` + copyOver
)

// handle does something to the folders of a node that does not run.
func (w *world) handle(i int) {
	log, choice := w.uses[i], w.random.IntN(10)
	switch {
	case choice < 3:
		w.uses[i] = []int{i, 2, 3}[choice]
		w.note("%d is given the log %d", i, w.uses[i])
	case w.isBusy(log):
	case choice == 3:
		w.note("rm %d/*", log)
		shell(w.t, `rm -rf "$1"/*`, w.logDir(log))
		w.logs[log] = sliceutil.Map(w.logs[log], func(s stretch) stretch { return stretch{of: s.of} })
	case choice == 4:
		w.note("find %d -delete", log)
		shell(w.t, `mkdir -p "$1"; find "$1" -type f -delete`, w.logDir(log))
		w.logs[log] = nil
	case choice == 5 && !w.isBusy(2) && !w.isBusy(3):
		w.swapDisks()
	case choice > 5 && i == 0 && w.saved != nil:
		w.putBack(choice != 6, choice != 7, w.random.IntN(3) == 0)
	}
}

// swapDisks mounts each disk in the place of the other.
func (w *world) swapDisks() {
	w.note("the disks are swapped")
	shell(w.t, `cd "$1"; mv disk2 other; mv disk3 disk2; mv other disk3`, w.root)
	w.logs[2], w.logs[3] = w.logs[3], w.logs[2]
}

func (w *world) backUp() {
	m, log := w.machines[0], w.uses[0]
	w.note("0 and the log %d are saved", log)
	synctest.Wait() // a snapshot of a volume takes no time
	shell(w.t, replace, m.data, w.root+"/saved-data")
	shell(w.t, replace, w.logDir(log), w.root+"/saved-log")
	w.saved = &backup{data: *w.data[0], inside: slices.Clone(w.logs[0]), log: slices.Clone(w.logs[log]), running: w.isBusy(log)}
}

// putBack restores parts of the backup for the first node, either in place of the present files or over them.
func (w *world) putBack(folder, log, over bool) {
	w.note("the backup is put back: data %t, log %t, over the files %t", folder, log, over)
	script := map[bool]string{true: copyOver, false: replace}[over]
	restore := func(at int, saved []stretch) {
		var kept []stretch
		if over {
			kept = slices.Clone(w.logs[at])
		}
		for i := range kept {
			if w.saved.running { // a segment may be overwritten by its beginning
				kept[i].to = 0
			}
		}
		w.logs[at] = append(kept, saved...)
	}
	if folder {
		shell(w.t, script, w.root+"/saved-data", w.machines[0].data)
		was, d := w.data[0], w.saved.data
		if over {
			d.strays, d.givenUp = slices.Concat(d.strays, was.strays, was.last.keys), d.givenUp || was.givenUp
		}
		w.data[0] = &d
		restore(0, w.saved.inside)
	}
	if log {
		shell(w.t, script, w.root+"/saved-log", w.logDir(w.uses[0]))
		restore(w.uses[0], w.saved.log)
	}
}

// cloneBackup makes the second data folder of the backup, if there is one.
func (w *world) cloneBackup() {
	if w.saved == nil {
		return
	}
	d := w.saved.data
	w.data[1], w.logs[1] = &d, slices.Clone(w.saved.inside)
	shell(w.t, replace, w.root+"/saved-data", w.machines[1].data)
	switch w.random.IntN(3) {
	case 0:
		w.note("1 is a copy of both folders")
		shell(w.t, replace, w.root+"/saved-log", w.logDir(1))
		w.logs[1] = slices.Clone(w.saved.log)
	case 1:
		w.note("1 is a copy of the data folder")
	default:
		w.uses[1] = max(w.uses[0], 1)
		w.note("1 is a copy of the data folder, with the log %d", w.uses[1])
	}
}

// isStale reports whether a log has lost writes of a data folder's last run by the operator's hand. No node can know that.
func isStale(log []stretch, d *data) bool {
	return slices.ContainsFunc(log, func(s stretch) bool { return s.of == d.last && s.to < d.owed })
}

// serves reports whether a log has all that a data folder needs.
func serves(log []stretch, d *data) bool {
	return !isStale(log, d) && slices.ContainsFunc(log, func(s stretch) bool { return s.of == d.last && (s.from <= d.flushed || d.mayBeFlushed) })
}

// start starts a node, follows the advice of its refusals, and judges its rows.
func (w *world) start(i int) {
	m := w.machines[i]
	tried := map[int]bool{}
	for range 10 {
		if w.random.IntN(4) == 0 {
			changes := w.random.Int64N(40)
			w.note("%d is killed after %d steps of a start", i, changes)
			_ = m.start(w.logDir(w.uses[i]), changes) // the next start says the same, if it is a refusal
			m.kill()
		}
		err := m.start(w.logDir(w.uses[i]), immortal)
		w.note("%d starts on the log %d: %v", i, w.uses[i], err)
		if err == nil {
			w.judge(i)
			return
		}
		w.follow(i, err.Error(), tried)
	}
	w.t.Fatal("the advice does not help")
}

var command = regexp.MustCompile(`(?m)^  ((mv|touch) .*)$`)

// follow does what a refusal says. It gives the log up only after it has tried each one that has the node's writes.
func (w *world) follow(i int, refusal string, tried map[int]bool) {
	d, at := w.data[i], w.uses[i]
	advice := command.FindStringSubmatch(refusal)
	switch {
	case strings.Contains(refusal, "a log of its own:"):
		w.uses[i], tried[at] = i, true
	case advice != nil && advice[2] == "mv":
		shell(w.t, advice[1])
		w.logs[at] = sliceutil.Filter(w.logs[at], func(s stretch) bool { return s.of == d.last })
	case w.findLog(i, tried):
	case advice != nil:
		shell(w.t, advice[1])
		d.givenUp = true
	case strings.Contains(refusal, "move all files out of"):
		shell(w.t, `rm -rf "$1"/*`, w.logDir(at))
		w.logs[at] = sliceutil.Map(w.logs[at], func(s stretch) stretch { return stretch{of: s.of} })
		d.givenUp = true
	default:
		w.t.Fatal("the refusal has no advice")
	}
}

// findLog gives a node another log that has its unflushed writes, and reports whether there is one.
func (w *world) findLog(i int, tried map[int]bool) bool {
	d, at := w.data[i], w.uses[i]
	if d.flushed == d.owed || d.strays != nil {
		return false
	}
	if serves(w.logs[at], d) {
		w.t.Fatal("the node refuses a log that has its writes")
	}
	for _, log := range []int{i, 2, 3} {
		if !tried[log] && serves(w.logs[log], d) {
			w.uses[i] = log
			return true
		}
	}
	return false
}

// judge compares the rows of a started node with its history, and begins a new run.
func (w *world) judge(i int) {
	d, at := w.data[i], w.uses[i]
	keys, least := w.machines[i].keys(), d.owed
	moved := sliceutil.Filter([]int{i, d.place}, func(log int) bool { return log != at && !w.isBusy(log) && w.isEmpty(log) })
	if d.givenUp || slices.ContainsFunc(append(moved, at), func(log int) bool { return isStale(w.logs[log], d) }) {
		least = d.flushed
	}
	// The copy of a running node may get the later writes of that run, which is a state that has existed.
	own := sliceutil.Filter(keys, func(key int) bool {
		return !slices.Contains(d.strays, key) || slices.Contains(d.last.keys[:least], key)
	})
	if len(own) < least || (d.strays == nil && !slices.Equal(own, d.last.keys[:min(len(own), len(d.last.keys))])) {
		w.t.Fatalf("the node has the keys %v, want at least %d of %v", keys, least, d.last.keys)
	}
	for _, log := range moved {
		w.logs[log] = nil
	}
	w.data[i] = &data{last: &run{keys}, owed: len(keys), flushed: d.flushed, place: at}
	if d.strays != nil {
		w.data[i].flushed = 0
	}
	w.logs[at] = []stretch{{w.data[i].last, w.data[i].flushed, len(keys)}}
}
