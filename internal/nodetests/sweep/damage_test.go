package sweep

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/vfs"
)

// sector is the size of a block that goes bad.
const sector = 512

// harm is a way to damage a file. at is a place in it.
type harm struct {
	name string
	do   func(disk vfs.FS, name string, f vfs.File, content []byte, at int) error
}

var harms = []harm{
	{"flip", func(_ vfs.FS, _ string, f vfs.File, content []byte, at int) error {
		_, err := f.WriteAt([]byte{content[at] ^ 1<<(at%8)}, int64(at))
		return err
	}},
	{"zero", func(_ vfs.FS, _ string, f vfs.File, content []byte, at int) error {
		at -= at % sector
		_, err := f.WriteAt(make([]byte, min(sector, len(content)-at)), int64(at))
		return err
	}},
	{"cut", func(_ vfs.FS, _ string, f vfs.File, _ []byte, at int) error { return f.Truncate(int64(at)) }},
	{"empty", func(_ vfs.FS, _ string, f vfs.File, _ []byte, _ int) error { return f.Truncate(0) }},
	{"delete", func(disk vfs.FS, name string, _ vfs.File, _ []byte, _ int) error { return disk.Remove(name) }},
}

// changesDir is the folder of change data capture.
const changesDir = dataDir + "/cdc_raw"

// victim is a damaged file, and its content from before.
type victim struct {
	name  string
	sound []byte
}

// When a file is damaged.
const (
	afterStop = "stopped"
	afterKill = "killed"
	inUse     = "running"
)

// damageCase is one run of the sweep. Its name gives its random numbers.
type damageCase struct {
	kind  *kind
	harm  harm
	when  string
	round int
}

func (c damageCase) String() string {
	return fmt.Sprintf("%s,%s,%s,%d", c.kind.name, c.harm.name, c.when, c.round)
}

// damageCases returns the cases for a rig. The sample has each kind of file alone, and a third of them in a ring. The
// files of the other scenes are those that a killed node has left.
func damageCases(r *rig) (cases []damageCase) {
	nodes, rounds := len(r.nodes), 1
	if whole && nodes == 1 {
		rounds = 2
	}
	for i := range kinds {
		for j, h := range harms {
			for w, when := range []string{afterStop, afterKill, inUse} {
				sampled := (i+j)%len(harms) == 0 && i%3 == w && (nodes == 1 || i%3 == i/3%3)
				if r.scene != usual {
					if sampled = (i+j)%len(harms) == 0 && (nodes == 1 || kinds[i].name == "lost-rows"); when != afterKill {
						continue
					}
				}
				for round := range rounds {
					if k := &kinds[i]; k.written(r) && k.spared == "" && (whole || sampled) {
						cases = append(cases, damageCase{k, h, when, round})
					}
				}
			}
		}
	}
	return cases
}

// TestDamage damages one file of the first node in each case. No answer may be wrong, unless the node has said that it
// lost rows which no other node has. The node must come to serve all rows again: by itself, or by the advice that it gives.
func TestDamage(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	eachScene(t, func(t *testing.T, killed *rig) {
		if len(damageCases(killed)) == 0 { // its kinds are spared
			return
		}
		killed.syncOften()
		killed.prepare()
		if killed.scene == usual {
			killed.must(errors.Join(killed.work(), killed.leaveHints()))
			killed.awaitLogNoted()
		} else {
			killed.leaveFiles()
		}
		killed.must(killed.each(func(n *node) error { n.kill(); return nil }))
		for _, c := range damageCases(killed) {
			t.Run(c.String(), func(t *testing.T) {
				t.Parallel()
				c.run(killed.clone(t))
			})
		}
	})
}

func (c damageCase) run(r *rig) {
	n := r.nodes[0]
	if c.when != afterKill && c.kind.name != "hints" { // a start would deliver the hints
		if c.kind.name == "commitlog" {
			r.syncOften()
		}
		r.start()
		if r.must(r.write(3, 7)); c.kind.name == "commitlog" {
			r.awaitLogNoted()
		}
	}
	if c.when == afterStop {
		r.must(n.stop())
	}
	file := c.damage(r)
	n.untidy = c.kind.name == "snapshot-manifest" && c.harm.name == "delete"
	if c.when == inUse && n.run != nil {
		if c.harm.name == "delete" && strings.Contains(file.name, "-big-") && os.Getenv(storage.TinyBudgetVariable) != "" {
			// The node has closed the file, so reads of it fail until the restart. The check still fails the test for a wrong answer.
			r.t.Log(r.check(n))
		} else {
			r.serve(file)
		}
		n.kill()
	}
	for _, other := range r.nodes[1:] {
		r.must(other.start())
	}
	r.startDamaged(file)
	r.serve(file)
	// What the node makes of the file must be sound too.
	r.await("writes", func() error { return r.write(4, 9) })
	r.await("a compaction", func() error {
		return r.repairReads(errors.Join(tool("flush", "ks")(r), tool("compact", "ks")(r)), file)
	})
	r.await("snapshots", func() error { return errors.Join(tool("listsnapshots")(r), tool("clearsnapshot", "--all")(r)) })
	r.must(n.stop())
	r.startDamaged(file)
	r.serve(file)
}

// syncOften shortens the wait of awaitLogNoted. Call it before the first node starts.
func (r *rig) syncOften() { r.nodes[0].cfg.CommitlogSyncPeriod = time.Second }

// awaitLogNoted waits until the first node's manifest knows of all writes so far. Until then, damage at the end of the
// commit log passes for a power cut.
func (r *rig) awaitLogNoted() {
	n := r.nodes[0]
	var edits atomic.Int64
	n.setHook(func(op vfs.Op, name string) error {
		if op == vfs.OpSync && path.Base(name) == "manifest.journal" {
			edits.Add(1)
		}
		return nil
	})
	r.await("a note in the manifest", func() error {
		if edits.Load() >= 2 { // the first one may have begun earlier
			return nil
		}
		_, err := n.query(cql.All, fmt.Sprint("DELETE FROM ks.emptied WHERE k = ", keys))
		return cmp.Or(err, errors.New("there is none"))
	})
	n.setHook(nil)
}

// damage harms a file of the case's kind. The second round takes the last bytes, where damage
// looks like a write that a power cut has torn.
func (c damageCase) damage(r *rig) victim {
	r.t.Helper()
	seed := fnv.New64()
	fmt.Fprint(seed, c, os.Getenv("HELENUS_SEED"))
	random, disk := rand.New(rand.NewPCG(seed.Sum64(), 0)), r.nodes[0].disk
	var name string
	var content []byte
	r.await("a file to damage", func() error { // a compaction may take one away
		files := r.nodes[0].files(c.kind)
		if own := slices.DeleteFunc(slices.Clone(files), func(name string) bool { return tableOf(name) == "" }); len(own) > 0 && random.IntN(5) > 0 {
			files = own
		}
		if len(files) == 0 {
			r.t.Fatalf("there is no file of the kind %s", c.kind.name)
		}
		name = files[random.IntN(len(files))]
		var err error
		if content, err = vfs.ReadFile(disk, name, 1<<30); err != nil {
			return err
		}
		used := len(bytes.TrimRight(content, "\x00"))
		if used == 0 { // all that can happen to an empty file
			return disk.Remove(name)
		}
		at := random.IntN(used)
		if c.round == 1 {
			at = used - 1 - random.IntN(min(used, 16))
		}
		f, err := disk.Open(name)
		if err != nil {
			return err
		}
		r.t.Logf("%s at %d of %d bytes of %s", c.harm.name, at, used, name)
		return errors.Join(c.harm.do(disk, name, f, content, at), f.Close())
	})
	return victim{name, content}
}

// tableOf returns the table of the workload to which a file belongs, or "". The view counts as its table.
func tableOf(name string) string {
	folder, ok := strings.CutPrefix(strings.Replace(name, otherDir, dataDir, 1), dataDir+"/ks/")
	if table, _, _ := strings.Cut(folder, "-"); ok {
		return strings.Replace(table, "by_group", "viewed", 1)
	}
	return ""
}

// serve waits until the nodes answer all readings and take writes.
func (r *rig) serve(file victim) {
	r.t.Helper()
	r.await("the damaged node answers", func() error { return r.repairReads(r.check(r.nodes[0]), file) })
	r.settle()
}

// repairReads does what a single node advises when reads fail. It returns err, so that the caller tries again.
func (r *rig) repairReads(err error, file victim) error {
	n := r.nodes[0]
	if err == nil || len(r.nodes) > 1 || !holdsRows(file.name) || !strings.Contains(n.log.String(), "give that part up with nodetool scrub") {
		return err
	}
	r.forgive(tableOf(file.name))
	return errors.Join(err, tool("scrub", "--skip-corrupted")(r))
}

// startDamaged starts the first node. If that refuses, it follows the advice.
func (r *rig) startDamaged(file victim) {
	r.t.Helper()
	n := r.nodes[0]
	for range 4 {
		err := n.start()
		if err == nil {
			r.awaitUp()
			return
		}
		r.t.Log(err)
		r.follow(err.Error(), file)
	}
	r.t.Fatal("the node does not start, although its advice was followed")
}

// The advice of a node that refuses to start.
var (
	giveUpSSTable = regexp.MustCompile(`move the files (\S+)\* away, create an empty file (\S+) and start again`)
	emptyFolder   = regexp.MustCompile(`move all files out of (\S+): that gives up`)
	dropManifest  = regexp.MustCompile(`If (\S+) is damaged, delete it and set aside the files in (\S+):`)
	dropChanges   = regexp.MustCompile(`Remove its folder to give up all changes`)
	putBack       = regexp.MustCompile(`put back a copy of it|Put the newest copy of it back`)
	deleteFile    = regexp.MustCompile(`Delete it if it is damaged|If they were moved, delete|To go without it, delete`)
)

// follow does what a refusal advises. It must name the damaged file or its SSTable or folder.
func (r *rig) follow(refusal string, file victim) {
	r.t.Helper()
	disk := r.nodes[0].disk
	remove := func(prefix string) {
		dir, start := path.Split(prefix)
		names, err := disk.List(path.Clean(dir))
		r.must(err)
		for _, name := range names {
			// The advice names only files, and a shell's star passes over hidden ones.
			if info, _ := disk.Stat(dir + name); strings.HasPrefix(name, start) && !info.Dir && name[0] != '.' {
				r.must(disk.Remove(dir + name))
			}
		}
	}
	sstable, folder := giveUpSSTable.FindStringSubmatch(refusal), emptyFolder.FindStringSubmatch(refusal)
	manifest := dropManifest.FindStringSubmatch(refusal)
	switch {
	case manifest != nil && manifest[1] == file.name:
		remove(file.name)
		remove(manifest[2] + "/")
		r.forgiveAll()
	case dropChanges.MatchString(refusal) && strings.Contains(refusal, changesDir):
		r.must(vfs.RemoveAll(disk, changesDir))
	case putBack.MatchString(refusal) && strings.Contains(refusal, path.Base(file.name)):
		r.must(vfs.WriteFile(disk, file.name, file.sound))
	case sstable != nil && holdsRows(file.name):
		remove(sstable[1])
		r.must(vfs.WriteFile(disk, sstable[2], nil))
		r.forgive(tableOf(file.name))
	case folder != nil && folder[1] == path.Dir(file.name):
		remove(folder[1] + "/")
		r.forgiveAll()
	case deleteFile.MatchString(refusal) && strings.Contains(refusal, file.name):
		r.must(disk.Remove(file.name))
	default:
		r.t.Fatalf("the refusal names no way out: %s", refusal)
	}
}

// holdsRows reports whether rows are lost with a file of an SSTable. The others can be derived.
func holdsRows(file string) bool {
	return slices.ContainsFunc([]string{"-Data.db", "-Statistics.db", "-CompressionInfo.db"}, func(c string) bool { return strings.HasSuffix(file, c) })
}

// forgive accepts that a single node has lost rows of a table. A ring must get them back.
func (r *rig) forgive(table string) {
	if len(r.nodes) == 1 {
		r.model.forgive(table)
	}
}

func (r *rig) forgiveAll() {
	for _, t := range tables {
		r.forgive(t.name)
	}
}

// TestViewAfterScrub lets a single node give up rows of a table, and then of its view. The view must show the table's rows.
func TestViewAfterScrub(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	r.prepare()
	for _, table := range []string{"viewed", "by_group"} {
		for k := range keys {
			r.must(r.put(r.nodes[0], cql.All, "viewed", k))
		}
		r.must(errors.Join(tool("flush", "ks")(r), tool("compact", "ks", table)(r), r.spoil(table), tool("scrub", "ks", table)(r)))
		var rows [2][]string
		for i, from := range []string{"viewed", "by_group"} {
			result, err := r.nodes[0].query(cql.One, "SELECT k, v FROM ks."+from)
			r.must(err)
			for _, row := range result.Rows {
				rows[i] = append(rows[i], fmt.Sprint(row))
			}
			slices.Sort(rows[i])
		}
		if !slices.Equal(rows[0], rows[1]) || !strings.Contains(r.nodes[0].log.String(), "keyspace=ks table="+table) {
			t.Errorf("after the scrub of %s the table has %d rows, and the view %d", table, len(rows[0]), len(rows[1]))
		}
	}
}
