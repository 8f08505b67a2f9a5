//go:build outside

package migration

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// mistake is something that an operator may do, or fail to prevent, during a copy from snapshots.
type mistake string

const (
	skippedFlush    mistake = "a snapshot with --skip-flush"
	noSystemTables  mistake = "a snapshot without the system keyspace"
	retakenSnapshot mistake = "a snapshot that is taken again"
	directClient    mistake = "a client that writes to the origin before verify"
	undoneColumn    mistake = "a column that is added and dropped"
	oldTombstone    mistake = "a tombstone that the origin no longer heeds"
	restartedNode   mistake = "a restart of a node"
	needlessCopy    mistake = "a second copy of an exact table"
)

func (w *twins) drawMistakes() {
	w.mistakes = map[mistake]bool{}
	for _, m := range []mistake{skippedFlush, noSystemTables, retakenSnapshot, directClient, undoneColumn, oldTombstone, restartedNode, needlessCopy} {
		w.mistakes[m] = !w.byCQL && w.histories[0].IntN(6) == 0
	}
}

// makes reports whether the operator makes a mistake now. Each mistake is made only once.
func (w *twins) makes(m mistake) bool {
	drawn := w.mistakes[m]
	if delete(w.mistakes, m); drawn {
		w.Log("mistake:", m)
	}
	return drawn
}

func (w *twins) errBeforeCopy() {
	if w.makes(undoneColumn) {
		column := fmt.Sprint("extra", w.histories[0].seed)
		run(w, w.there, "ALTER TABLE moved.s0_things ADD "+column+" int", "UPDATE moved.s0_things SET "+column+" = 1 WHERE k = 8 AND c = 0")
		w.origin.nodetool(w, 0, "flush")
		refused(w, w.to, "Undo that there", "copy", "--from-snapshots")
		run(w, w.there, "ALTER TABLE moved.s0_things DROP "+column)
	}
	if w.mistakes[oldTombstone] {
		must(w, w.send(0, write{text: "DELETE FROM $things WHERE k = 9", timestamp: 2000, now: time.Now().AddDate(0, -1, 0).Unix()}))
	}
}

// snapshot takes the snapshot of both twins, because its flush can change what a counter does after a deletion.
func (w *twins) snapshot(tag string) {
	w.weakEvidence = w.weakEvidence || w.mistakes[noSystemTables] || w.mistakes[skippedFlush]
	if w.makes(retakenSnapshot) {
		w.origin.snapshot(w, 0, tag, twinNames...)
		w.interruptSend()
		w.origin.nodetool(w, 0, "clearsnapshot", "-t", tag)
		w.origin.nodetool(w, 0, "compact", "moved", "s0_things", "s0_follows")
	}
	args := append([]string{"snapshot", "-t", tag}, twinNames...)
	if !w.makes(noSystemTables) {
		args = append(args, "system")
	}
	if w.makes(skippedFlush) {
		args = append(args, "--skip-flush")
	}
	w.origin.nodetool(w, 0, args...)
}

// interruptSend kills helenus migrate send when a node has received an SSTable of things. The command may end before that is noticed.
func (w *twins) interruptSend() {
	cmd, err := start.Command("migrate", "send", w.origin.judge(w, 0, "data"), "--host", w.to.Admin(0), "--jobs", "1", "--temp-dir", w.TempDir())
	must(w, err)
	must(w, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for ; len(ended) == 0; time.Sleep(time.Millisecond) {
		if found, _ := filepath.Glob(w.to.Dir(0) + "/data/moved/s0_things-*/staging/*/*/received.1"); found != nil {
			_ = cmd.Process.Kill() // it may have ended
		}
	}
	w.Log("the first send has ended with:", <-ended)
}

func (w *twins) errAfterCopy() {
	if w.makes(directClient) {
		// These writes change only what CQL hides, so the comparison cannot find them.
		must(w, w.send(0, write{text: "UPDATE $things SET v = 1 WHERE k = 0 AND c = 9", timestamp: time.Now().UnixMicro(), now: time.Now().Unix()}))
		for _, ks := range twinNames {
			run(w, w.there, tableOf("INSERT INTO $things (k, c) VALUES (0, 9)", ks, 0), tableOf("DELETE FROM $follows WHERE k = 0 AND c = 9", ks, 0))
		}
		w.spoiled = true
	}
	if w.makes(oldTombstone) {
		// The origin has one node, so a compaction stands in for the replica that lacks the tombstone.
		for _, ks := range twinNames {
			w.origin.nodetool(w, 0, "compact", ks, "s0_things")
		}
		must(w, w.send(0, write{text: "INSERT INTO $things (k, c, v) VALUES (9, 0, 1)", timestamp: 1000, now: time.Now().Unix()}))
		w.spoiled = true
	}
	if w.makes(restartedNode) {
		must(w, errors.Join(w.to.Kill(1), w.to.Restart(1)))
		awaitStatus(w, w.to, `"problem"`, false)
		w.clients, w.spoiled = connect(w, w.to), true
	}
}

var advisedNodetool = regexp.MustCompile(`nodetool (flush|compact|\w*snapshot -t \S+)`)

// followAdvice repeats a step until it succeeds, and runs the commands that its refusals name. It never accepts an inexact copy.
func (w *twins) followAdvice(step ...string) {
	for try := 0; ; try++ {
		out, err := w.to.Migrate(0, step...)
		switch {
		case err == nil && w.weakEvidence && strings.Contains(out, "was taken without --skip-flush") && strings.Count(out, "Not known to be exact") <= 1:
			return
		case err == nil && !w.byCQL && strings.Contains(out, "Warning"):
			w.Fatal(out)
		case err == nil:
			return
		case try == 5:
			w.Fatal("the advice does not lead on:", err)
		}
		w.Logf("%s is refused: %.300s", step[0], out)
		for _, m := range advisedNodetool.FindAllStringSubmatch(out, -1) {
			w.origin.nodetool(w, 0, strings.Fields(m[1])...)
		}
		if strings.Contains(out, "helenus migrate copy --from-snapshots") {
			if !w.spoiled {
				w.Fatal("a false alarm:", err)
			}
			w.spoiled = false
			w.copy()
			w.followAdvice("verify")
		}
	}
}
