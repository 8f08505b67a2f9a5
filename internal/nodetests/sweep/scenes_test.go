package sweep

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// scene is a part of the workload with its own settings and steps. The steps can be repeated.
type scene string

const (
	usual     scene = ""
	folders   scene = "folders"    // two data directories, a commit log outside of them, and incremental backups
	restore   scene = "restore"    // a start that finds the schema of a snapshot
	archive   scene = "archive"    // a start that restores archived segments of the commit log
	oldSchema scene = "old-schema" // a start with a schema that is older than the data
	loss      scene = "loss"       // rows that are lost while the other replicas are down, with tombstone_gc: timeout
	rekey     scene = "rekey"      // encryption is turned on, its key is rotated, and it is turned off
	feeds     scene = "feeds"      // a change feed whose notices wait for a consumer
)

// The further folders of the scene folders.
const otherDir, logDir = "/other", "/log"

// eachScene runs a test with a new rig for each scene.
func eachScene(t *testing.T, test func(t *testing.T, r *rig)) {
	eachSize(t, func(t *testing.T, nodes int) {
		if nodes > 1 {
			harness.Tier3(t)
		}
		r := newRig(t, nodes)
		r.drawWindow(t.Name())
		test(t, r)
	})
	for s, nodes := range map[scene]int{folders: 1, restore: 1, archive: 1, oldSchema: 1, loss: 3, rekey: 1, feeds: 1} {
		t.Run(string(s), func(t *testing.T) {
			t.Parallel()
			r := newRig(t, nodes)
			r.set(s)
			r.drawWindow(t.Name())
			test(t, r)
		})
	}
}

// set chooses the scene of a rig that does not run yet.
func (r *rig) set(s scene) {
	r.scene = s
	for _, n := range r.nodes {
		if s == folders {
			n.cfg.MoreDataDirs, n.cfg.CommitlogDir, n.cfg.Tuning[tuning.IncrementalBackups] = []string{otherDir}, logDir, 1
		}
		if s == loss {
			n.cfg.Tuning = n.cfg.Tuning.With(tuning.TombstoneGC, tuning.TombstoneGC.Index("timeout"))
		}
	}
}

// steps returns the workload of the rig's scene.
func (r *rig) steps() []step {
	write, flush := step{"write", func(r *rig) error { return r.write(0, 5) }}, step{"flush", tool("flush")}
	return map[scene][]step{
		usual:     usualSteps,
		folders:   {write, flush, {"start without a home", (*rig).startWithoutHome}},
		restore:   {write, {"restore", (*rig).restoreSchema}},
		archive:   {write, {"restore", (*rig).restoreSegments}},
		oldSchema: {write, {"old schema", (*rig).startWithOldSchema}},
		loss:      {write, {"heartbeat", (*rig).renewHeartbeat}, {"lose", (*rig).loseRows}},
		rekey:     rekeySteps(),
		feeds:     {{"feed", (*rig).createFeed}, write, flush, write},
	}[r.scene]
}

// leaveFiles runs the steps, and keeps the first node from removing the files of the scene.
func (r *rig) leaveFiles() {
	r.nodes[0].setHook(func(op vfs.Op, name string) error {
		if k := kindOf(name); op == vfs.OpRemove && k != nil && k.scene == r.scene {
			return syscall.EIO
		}
		return nil
	})
	if err := r.work(); !errors.Is(err, syscall.EIO) { // the start that restores fails by it
		r.must(err)
	}
}

// createFeed also writes and restarts the first node, which then has surely saved its notices.
func (r *rig) createFeed() error {
	_, err := r.nodes[0].query(cql.All, "CREATE CHANGEFEED IF NOT EXISTS f FOR ks.plain, ks.wide, ks.counts")
	return errors.Join(err, r.write(1, 7), r.restart(r.nodes[0]))
}

// startWithoutHome makes a start write helenus.home again.
func (r *rig) startWithoutHome() error {
	n := r.nodes[0]
	return errors.Join(n.stop(), n.disk.Remove(logDir+"/helenus.home"), n.start())
}

// restoreSchema starts the first node with a snapshot's files in the folder of system_schema.keyspaces.
func (r *rig) restoreSchema() error {
	n, tag := r.nodes[0], fmt.Sprint("s", r.model.next())
	if err := errors.Join(tool("snapshot", "-t", tag)(r), n.stop()); err != nil {
		return err
	}
	for _, name := range n.files(kindOf("snapshots/s/nb-1")) {
		if dir, ok := strings.CutSuffix(path.Dir(name), "/snapshots/"+tag); ok && strings.Contains(dir, "/system_schema/keyspaces-") {
			r.must(vfs.WriteFile(n.disk, path.Join(dir, path.Base(name)), r.readFile(name)))
		}
	}
	return n.start()
}

// readFile returns the content of a file of the first node.
func (r *rig) readFile(name string) []byte {
	content, err := vfs.ReadFile(r.nodes[0].disk, name, 1<<30)
	r.must(err)
	return content
}

// restoreSegments starts the first node with copies of its commit log in restore_directories. The node lists that folder
// on the real file system, and reads the segments from its own.
func (r *rig) restoreSegments() error {
	n, dir := r.nodes[0], r.t.TempDir()
	n.kill()
	r.must(n.disk.MkdirAll(dir))
	for _, name := range n.files(kindOf("commitlog-1.log")) {
		archived, content := path.Join(dir, path.Base(name)), r.readFile(name)
		records := content
		if isEncrypted(content) {
			records = content[sector:]
		}
		if len(bytes.Trim(records, "\x00")) > 0 { // else it is only prepared
			r.must(errors.Join(os.WriteFile(archived, nil, 0o600), vfs.WriteFile(n.disk, archived, content), n.disk.SyncDir(dir)))
		}
	}
	n.cfg.Archiving.RestoreDirs, n.cfg.Archiving.Until = []string{dir}, math.MaxInt64
	return n.start()
}

const metadataLog = dataDir + "/metadata.log"

// startWithOldSchema runs the first node once without its tables, whose writes then wait in journals. It leaves the node
// down, with the newest schema.
func (r *rig) startWithOldSchema() error {
	n := r.nodes[0]
	n.kill()
	newest := r.readFile(metadataLog)
	r.must(errors.Join(vfs.WriteFile(n.disk, metadataLog, r.firstSchema), n.disk.Remove(dataDir+"/run.journal")))
	err := errors.Join(n.start(), n.stop())
	r.must(vfs.WriteFile(n.disk, metadataLog, newest))
	return err
}

// renewHeartbeat restarts the first node, which writes its heartbeat in the background.
func (r *rig) renewHeartbeat() error {
	n := r.nodes[0]
	err := n.stop()
	n.wrote.Delete("heartbeat")
	if err = errors.Join(err, r.restart(n)); err == nil {
		r.awaitWritten("heartbeat")
	}
	return err
}

// awaitWritten waits until the first node has tried to create a file of a kind.
func (r *rig) awaitWritten(kind string) {
	r.await("a file of the kind "+kind, func() error {
		if _, ok := r.nodes[0].wrote.Load(kind); !ok {
			return errors.New("there is none")
		}
		return nil
	})
}

// loseRows stops the other nodes, and damages a table of the first. That one then waits for its rows.
func (r *rig) loseRows() error {
	n := r.nodes[0]
	err := errors.Join(r.put(n, cql.All, "plain", 1), tool("flush")(r), tool("compact", "ks", "plain")(r), r.nodes[1].stop(), r.nodes[2].stop())
	if err != nil {
		return err
	}
	r.must(r.spoil("plain"))
	_, _ = n.nodetool("verify", "--force", "ks", "plain") // it finds the damage
	r.await("the damaged SSTable is replaced", func() error {
		if !slices.Contains(n.files(kindOf("lost-rows.json")), dataDir+"/lost-rows.json") {
			return errors.New("no rows are listed as lost")
		}
		_, err := n.nodetool("verify", "--force", "ks", "plain")
		return err
	})
	return nil
}

// spoil flips a bit in each Data.db of a table of the first node.
func (r *rig) spoil(table string) error {
	n := r.nodes[0]
	for _, name := range n.files(kindOf("nb-1-big-Data.db")) {
		if !strings.HasPrefix(name, dataDir+"/ks/"+table+"-") {
			continue
		}
		content, err := vfs.ReadFile(n.disk, name, 1<<30)
		if err != nil {
			return err
		}
		f, err := n.disk.Open(name)
		if err != nil {
			return err
		}
		at := len(content) / 2
		if encrypted { // the header of an encrypted file makes up for a flipped bit
			at += sector / 2
		}
		if err := errors.Join(harms[0].do(n.disk, name, f, content, at), f.Close()); err != nil {
			return err
		}
	}
	return nil
}
