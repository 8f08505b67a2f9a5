package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// This file has what a week with encryption at rest adds: steps that change the keys, and marked rows that no file may show.

// marker is part of a key, a value and a column name that the load writes.
const marker = "xyzzy"

// plainKey is the entry of encryption_at_rest that turns encryption off.
const plainKey = "plain"

// keyring is the setting encryption_at_rest of all nodes. It keeps a key until no member needs it.
type keyring struct {
	// keys has the names of the key files, or plainKey. It is empty in a week without encryption.
	keys []string
	// everPlain says that the nodes have written plain files at some time.
	everPlain bool
	// keysMade counts the key files that were ever made.
	keysMade int
}

// keyFlags returns the flags that give a node or a tool the keys.
func (k *keyring) keyFlags() []string {
	if len(k.keys) == 0 {
		return nil
	}
	return []string{"--config", "cassandra.yaml"}
}

// withKeySteps returns the plan with some steps that change the keys, one that starts a node with a wrong key, and one in
// which a key is lost, changes or comes late.
func (p plan) withKeySteps(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 5))
	for _, name := range []string{"rekey", "rekey", "wrongkey", pick(r, []string{"lostkey", "changedkey", "latekey"})} {
		// The first steps are left alone, because these steps would end the special state of an opening.
		p = slices.Insert(p, len(p)/4+1+r.IntN(len(p)-len(p)/4), step{named(kinds, name), r.Uint64N(1000)})
	}
	return p
}

func (p plan) hasKeys() bool {
	return slices.ContainsFunc(p, func(s step) bool { return strings.HasSuffix(s.kind.name, "key") })
}

// beginKeys makes the first keys of a week. A quarter of the weeks begin with plain files, and so do all that begin in the older version.
func (w *week) beginKeys(opening step) {
	w.tables.marked = true
	w.everPlain = opening.seed%4 == 0 || opening.kind.name == "oldring"
	w.command("keygen", "backup.key")
	if w.everPlain {
		w.useKeys(plainKey)
	} else {
		w.useKeys(w.newKey())
	}
}

func (w *week) newKey() string {
	w.keysMade++
	name := fmt.Sprint("key", w.keysMade)
	w.command("keygen", name)
	return name
}

// useKeys puts a key before all earlier ones.
func (w *week) useKeys(first string) {
	w.keys = append([]string{first}, without(w.keys, []string{plainKey})...)
	w.everPlain = w.everPlain || first == plainKey
	w.writeSettings("cassandra.yaml", w.keys...)
}

// writeSettings writes a cassandra.yaml with some keys. The audit log is on, because it quotes the marked rows.
func (w *week) writeSettings(name string, keys ...string) {
	w.note("  %s has the keys %v", name, keys)
	var text bytes.Buffer
	text.WriteString("audit_logging_options: {enabled: true, included_categories: 'DML,DDL'}\n")
	for i, key := range keys {
		if i == 0 {
			text.WriteString("encryption_at_rest:\n  keys:\n")
		}
		if key != plainKey && !strings.HasPrefix(key, "command:") {
			key = "file: " + key
		}
		fmt.Fprintf(&text, "    - %s\n", key)
	}
	must(os.WriteFile(filepath.Join(w.dir, name), text.Bytes(), 0o600))
}

// rekey turns encryption on or off, or rotates the key.
func (w *week) rekey() {
	if w.keys[0] != plainKey && w.chance(4) {
		w.changeKey(plainKey)
	} else {
		w.changeKey(w.newKey())
	}
	w.dropOlderKeys(w.anyNode())
	w.destroyUnneededKeys()
}

// changeKey gives all files of all nodes another key. One node often dies in the middle of that.
func (w *week) changeKey(key string) {
	w.useKeys(key)
	for _, n := range w.members {
		n.tool("reloadencryption", admin.Nothing{})
	}
	w.load.burst(5)
	if n := w.anyNode(); w.chance(2) {
		var work sync.WaitGroup
		interrupted := *n
		work.Go(func() { _ = interrupted.call("reencrypt", admin.Nothing{}, nil) }) // the node's end breaks it off
		if w.commitSync == periodic || w.chance(2) {
			w.linger(300 * time.Millisecond)
			w.end(n, syscall.SIGKILL)
		} else {
			w.cut([]*node{n})
		}
		work.Wait()
		w.start(n)
		w.settle()
	}
	for _, n := range w.members {
		await("all files get the key", func() error {
			var s operations.EncryptionStatus
			if err := n.call("reencrypt", admin.Nothing{}, &s); err != nil {
				return err
			}
			if s.Reencrypting || (s.Key == "") != (key == plainKey) || slices.ContainsFunc(s.Keys, func(k operations.KeyUse) bool { return k.Stale && k.Files > k.Copies }) {
				return fmt.Errorf("%v has %+v", n, s)
			}
			return nil
		})
	}
}

// dropOlderKeys takes the older keys from a node. It must refuse that while a file needs one, and else work without them.
func (w *week) dropOlderKeys(n *node) {
	must(os.RemoveAll(filepath.Join(n.dir, "audit-log")))
	w.writeSettings("cassandra.yaml", w.keys[0])
	err := n.call("reloadencryption", admin.Nothing{}, nil)
	if w.note("  %v without the older keys: %v", n, err); err == nil {
		w.bringDown(n)
		w.start(n)
	} else if !strings.Contains(err.Error(), "is encrypted with the key key-") {
		panic(faultf(wrong, "%v", err))
	}
	w.writeSettings("cassandra.yaml", w.keys...)
	n.tool("reloadencryption", admin.Nothing{})
}

// wrongKey starts a node with another key, or with none. It must refuse, name its key, and leave its folder alone.
func (w *week) wrongKey() {
	w.encrypt()
	n := w.anyNode()
	n.tool("reencrypt", admin.Nothing{})
	w.bringDown(n)
	if w.chance(2) {
		w.writeSettings("wrong.yaml", "backup.key")
	} else {
		w.writeSettings("wrong.yaml")
	}
	before := fingerprints(n.dir)
	w.launch(n, "--config", "wrong.yaml")
	if refusal := n.outcome(); !strings.Contains(refusal, "is encrypted with the key key-") {
		panic(faultf(wrong, "%v does not refuse a wrong key: %s", n, n.said(3)))
	}
	if !maps.Equal(before, fingerprints(n.dir)) {
		panic(faultf(lost, "%v has changed its folder without its key", n))
	}
	w.start(n)
}

// eachFile calls f with the content of each file below a folder. It skips those that are removed meanwhile.
func eachFile(dir string, f func(name string, content []byte)) {
	must(filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			var content []byte
			if content, err = os.ReadFile(name); err == nil {
				f(name, content)
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}))
}

func fingerprints(dir string) map[string][sha256.Size]byte {
	sums := map[string][sha256.Size]byte{}
	eachFile(dir, func(name string, content []byte) { sums[name] = sha256.Sum256(content) })
	return sums
}

// marked returns the files below a folder that show the marker. It reads every file, so a new kind of file cannot be left out.
func marked(dir string) (names []string) {
	eachFile(dir, func(name string, content []byte) {
		if bytes.Contains(content, []byte(marker)) && filepath.Base(name) != "diary.log" {
			names = append(names, name)
		}
	})
	return names
}

// keptAsWritten matches the copies that nodetool reencrypt leaves alone.
var keptAsWritten = regexp.MustCompile(`/(snapshots|damaged|doubtful|unused|audit-log|import|staging|undo)/|/dropped\.|\.replaced`)

// checkMarker ends the week if a file shows the marker. In a week that was always encrypted, that holds for every file of every node that
// ever ran, for their logs, and for the backup. Any other week is encrypted now, and then it holds for the files that the members work with.
func (w *week) checkMarker() {
	shown := marked(w.dir)
	if w.everPlain {
		if len(shown) == 0 && w.keys[0] == plainKey { // after a later key, reencrypt may have left no plain file
			panic(faultf(ownFault, "no plain file shows the marker, so the search proves nothing"))
		}
		w.changeKey(w.newKey())
		shown = marked(w.store())
		for _, n := range w.members {
			shown = append(shown, slices.DeleteFunc(marked(n.dir), keptAsWritten.MatchString)...)
		}
	}
	if len(shown) > 0 {
		panic(faultf(wrong, "%d files show a marked key, value or column name, among them %s", len(shown), shown[0]))
	}
}

// storeCommand runs helenus backup or helenus restore. In a week with keys, the backup is encrypted, and the temporary files of the command
// are searched for the marker while it runs.
func (w *week) storeCommand(args ...string) {
	if len(w.keys) == 0 {
		w.command(args...)
		return
	}
	temporary := filepath.Join(w.dir, "temporary")
	if must(os.MkdirAll(temporary, 0o700)); args[0] == "restore" {
		args = append(args, "--temp-dir", temporary)
	}
	ended := make(chan *fault)
	go func() { ended <- caught(func() { w.command(append(args, "--encrypt", "backup.key")...) }) }()
	var shown []string
	for {
		select {
		case f := <-ended:
			if f == nil && len(shown) > 0 {
				f = faultf(wrong, "the temporary file %s shows the marker", shown[0])
			}
			if f != nil {
				panic(f)
			}
			return
		case <-time.After(10 * time.Millisecond):
			shown = append(shown, marked(temporary)...)
		}
	}
}

// createMarked has the statements that create the table of the marked rows. The table is not compressed, and has both kinds of indexes.
var createMarked = []string{
	"CREATE TABLE IF NOT EXISTS week.marked (k text, c text, " + marker + "_column text, v text, PRIMARY KEY (k, c)) WITH compression = {'enabled': false}",
	"CREATE INDEX IF NOT EXISTS marked_c ON week.marked (c)", "CREATE INDEX IF NOT EXISTS marked_v ON week.marked (v) USING 'sai'",
}

// writeMarked writes a marked row plainly, by a logged batch, or under a condition. No model follows these rows.
func (l *load) writeMarked(address string) (*fault, error) {
	insert := func() string {
		return fmt.Sprintf("INSERT INTO week.marked (k, c, %s_column, v) VALUES ('%[1]s key %d', '%[1]s row', '%[1]s value', '%[1]s term')", marker, l.rand.IntN(50))
	}
	_, err := l.session.query(address, l.consistency(), pick(l.rand, []string{insert(), "BEGIN BATCH " + insert() + "; " + insert() + "; APPLY BATCH", insert() + " IF NOT EXISTS"}))
	return nil, err
}
