package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
)

// This file has the steps that lose, copy or damage what a node has on disk.

var (
	replaceAdvice = regexp.MustCompile(`--replace-address (\d+\.\d+\.\d+\.\d+)`)
	seedsAdvice   = regexp.MustCompile(`--seeds (\d+\.\d+\.\d+\.\d+)`)
	removeAdvice  = regexp.MustCompile(`nodetool removenode ([0-9a-f-]{36})`)
)

// wipe gives a node an empty folder. The platform starts it as ever, or the operator tells it what it replaces.
func (w *week) wipe() {
	dead := pick(w.rand, w.in(firstDC))
	w.bringDown(dead)
	w.load.burst(5)
	n := w.newNode(dead.dc, dead.address)
	flags := seeds(pick(w.rand, []*node{n, w.anyNode()}))
	if w.chance(3) {
		w.settle()
		flags = append(flags, "--replace-address", dead.address)
	}
	w.launch(n, flags...)
	if refusal := w.admit(n); refusal != "" {
		w.follow(refusal, dead, flags[:2])
	}
	w.dismiss(dead)
}

// follow does what a refusal advises about a member whose folder is of no use any more.
func (w *week) follow(refusal string, dead *node, flags []string) {
	replace, remove := replaceAdvice.FindStringSubmatch(refusal), removeAdvice.FindStringSubmatch(refusal)
	if seed := seedsAdvice.FindStringSubmatch(refusal); seed != nil {
		flags = []string{"--seeds", seed[1]}
	}
	w.settle()
	switch {
	case remove != nil && (replace == nil || w.chance(3) && len(w.in(dead.dc)) > w.copies[dead.dc]):
		w.anyNode().tool("removenode", admin.RemoveArguments{Node: remove[1]})
	case replace != nil:
		flags = append(slices.Clone(flags), "--replace-address", replace[1])
	default:
		panic(faultf(stuck, "a node at the address of %v refuses without advice: %s", dead, refusal))
	}
	n := w.newNode(dead.dc, dead.address)
	w.launch(n, flags...)
	w.ready(n)
	w.dismiss(dead)
}

// copyOf copies the folder of a running node, as the snapshot of a volume does or while the node is stopped.
func (w *week) copyOf(n *node) string {
	to := fmt.Sprint(n.dir, ".copy", w.step())
	w.note("  the folder of %v is copied", n)
	w.bringDown(n)
	must(os.CopyFS(to, os.DirFS(n.dir)))
	w.start(n)
	w.settle()
	return to
}

// copyFolder keeps a copy of a node's folder for a later step.
func (w *week) copyFolder() {
	n := w.anyNode()
	w.folders[n] = w.copyOf(n)
}

// putBack gives a node an older copy of its folder.
func (w *week) putBack() {
	if !slices.ContainsFunc(w.members, func(n *node) bool { return w.folders[n] != "" }) {
		w.copyFolder()
		w.load.burst(20)
		if !w.chance(3) {
			w.checkSchema()
		}
	}
	w.putBackOn(pick(w.rand, w.those(func(n *node) bool { return w.folders[n] != "" })))
}

func (w *week) putBackOn(n *node) {
	w.bringDown(n)
	w.note("  %v gets %s", n, filepath.Base(w.folders[n]))
	must(os.RemoveAll(n.dir))
	must(os.Rename(w.folders[n], n.dir))
	delete(w.folders, n)
	w.wounded = true
	n.noteDamage()
	flags := seeds(w.others(n)...)
	w.launch(n, flags...)
	if refusal := w.admit(n); refusal != "" {
		if !strings.Contains(refusal, "empty folder") {
			panic(faultf(stuck, "%v refuses its older folder without advice: %s", n, refusal))
		}
		w.follow(refusal, n, flags)
	}
	w.settle()
	w.checkSchema()
}

// clone starts a copy of a running node's folder at another address.
func (w *week) clone() {
	n := w.anyNode()
	twin := w.newNode(n.dc, w.newAddress())
	must(os.Rename(w.copyOf(n), twin.dir))
	if w.chance(2) { // of two runs that began at once, only their clocks tell which was first
		twin.machine.Clock = n.machine.Clock
	} else if n.machine.Clock != 0 {
		time.Sleep(noticedAge)
	}
	w.launch(twin, seeds(w.anyNode())...)
	if refusal := twin.outcome(); !strings.Contains(refusal, "is running at") {
		panic(faultf(wrong, "a copy of the running %v is not refused as one: %s", n, twin.said(3)))
	}
}

// emptyLog removes the commit log of a node, after a drain or after a kill.
func (w *week) emptyLog() {
	n := w.anyNode()
	check := w.expectRefill(n)
	if w.chance(2) {
		n.tool("drain", admin.Nothing{})
		w.end(n, syscall.SIGTERM)
	} else {
		w.end(n, syscall.SIGKILL)
		w.wounded = true
		n.noteDamage()
	}
	segments, err := filepath.Glob(filepath.Join(n.dir, "commitlog", "[^.]*"))
	must(err)
	for _, name := range segments {
		must(os.RemoveAll(name))
	}
	w.start(n)
	check()
}

// damage overwrites some bytes of an SSTable. The node is down meanwhile, so that no cache hides them.
func (w *week) damage() {
	n := w.anyNode()
	check := w.expectRefill(n)
	n.tool("flush", operations.Names{Keyspace: keyspace})
	w.end(n, syscall.SIGTERM)
	files, err := filepath.Glob(filepath.Join(n.dir, keyspaceFolder, "*", "*-Data.db"))
	must(err)
	if len(files) > 0 {
		name := pick(w.rand, files)
		data, err := os.ReadFile(name)
		must(err)
		at := w.rand.IntN(len(data))
		for i := at; i < min(at+8, len(data)); i++ {
			data[i] ^= 0xff
		}
		w.note("  %s is damaged at byte %d of %d", name, at, len(data))
		must(os.Remove(name)) // a snapshot may have a link to it
		must(os.WriteFile(name, data, 0o600))
		w.wounded = true
		n.noteDamage()
	}
	w.start(n)
	check()
}

// damageIndex zeroes or inverts a part of a node's index files, at rest or while the node runs. Then it creates
// another index, which writes those files anew.
func (w *week) damageIndex() {
	n := w.anyNode()
	search := func() {
		if len(w.members) == 1 {
			w.mustShow(n, cql.One, "plain WHERE v > 0", w.tables.plain)
		}
		w.checkReplicas(n, "plain WHERE v > 0")
		w.checkVectors(n)
	}
	w.repairAll(true)
	n.tool("flush", operations.Names{Keyspace: keyspace, Tables: []string{"plain"}})
	if w.chance(2) {
		search()
	}
	if w.chance(3) {
		w.bringDown(n)
	}
	files, err := filepath.Glob(filepath.Join(n.dir, keyspaceFolder, "plain-*", "*-Attached.db"))
	must(err)
	if len(files) > 0 {
		n.noteDamage()
	}
	for _, name := range files {
		if err := w.spoil(name); !errors.Is(err, fs.ErrNotExist) { // a compaction may remove it
			must(err)
		}
	}
	w.startAll()
	if w.chance(2) {
		search()
	}
	w.define("CREATE INDEX IF NOT EXISTS extra ON week.plain (k) USING 'sai'")
	w.checkReplicas(n, "plain WHERE k >= 0")
	w.linger(time.Second)
	if w.chance(2) {
		w.bringDown(n)
		w.startAll()
	}
	search()
	w.define("DROP INDEX IF EXISTS week.extra")
}

// spoil zeroes a quarter of a file, or inverts a byte, in place.
func (w *week) spoil(name string) error {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	if err != nil || len(data) == 0 {
		return err
	}
	at := w.rand.IntN(len(data))
	part := make([]byte, min(len(data)/4, len(data)-at))
	if w.chance(4) {
		part = []byte{^data[at]}
	}
	w.note("  %s is damaged in %d bytes at %d of %d", name, len(part), at, len(data))
	_, err = f.WriteAt(part, int64(at))
	return err
}

// expectRefill returns a check that a node has got back by itself what it is about to lose. A quorum would hide the
// loss, so the check reads at ONE, which needs a repair before. In half of the steps it does nothing, and replicas stay stale.
func (w *week) expectRefill(n *node) (check func()) {
	if w.chance(2) {
		return func() {}
	}
	before := map[*history]mark{}
	for _, h := range w.tables.all() {
		before[h] = h.acknowledged()
	}
	w.repairAll(true)
	return func() {
		for _, h := range w.tables.all() {
			w.willShow(n, cql.One, h.name, h, func() mark { return before[h] })
		}
	}
}
