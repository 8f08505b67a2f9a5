package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/storage/crypt"
)

// This file has the steps in which keys are lost, change or come late. The week takes the nodes at their word: it restarts a node that
// says that it would start, and it destroys a key that no node says it needs.

// encrypt turns encryption on, unless it is on.
func (w *week) encrypt() {
	if w.keys[0] == plainKey {
		w.changeKey(w.newKey())
	}
}

// wouldStart returns what nodetool checkup says about the next start of a node.
func (w *week) wouldStart(n *node) (yes bool) {
	await("nodetool checkup tries a start", func() error {
		var result operations.Checkup
		if err := n.call("checkup", admin.Nothing{}, &result); err != nil {
			return err
		}
		found := result.Checks[slices.IndexFunc(result.Checks, func(c operations.Check) bool { return c.Name == "start" })].Findings
		if slices.ContainsFunc(found, func(f operations.Finding) bool { return f.Verdict == operations.Unknown }) {
			return fmt.Errorf("%v", found)
		}
		w.note("  checkup on %v finds %v", n, found)
		yes = !strings.Contains(fmt.Sprint(found), "Node "+n.address+" would not start")
		return nil
	})
	return yes
}

// restartAsPromised restarts a node, for which nodetool checkup must promise that.
func (w *week) restartAsPromised(n *node) {
	if !w.wouldStart(n) {
		panic(faultf(wrong, "checkup says that %v would not start, although it has all keys that it needs", n))
	}
	w.bringDown(n)
	w.start(n)
	w.settle()
}

// mustWarn ends the week if nodetool checkup promises the start of a node whose key is not at hand.
func (w *week) mustWarn(n *node) {
	if w.wouldStart(n) {
		panic(faultf(wrong, "checkup says that %v would start without its key", n))
	}
}

// destroyKey deletes a key. The older copies of the nodes' folders go with it, because no node can speak for them.
func (w *week) destroyKey(file string) {
	w.note("  %s is destroyed", file)
	must(os.Remove(filepath.Join(w.dir, file)))
	w.keys = without(w.keys, []string{file})
	clear(w.folders)
}

// neededKeys returns the names of the keys that a node says it needs. If "tidy" is true, the copies that it names are removed first.
func (w *week) neededKeys(n *node, tidy bool) (names []string) {
	await("the copies with older keys are gone", func() (err error) {
		var s operations.EncryptionStatus
		names, err = nil, n.call("encryptionstatus", admin.Nothing{}, &s)
		for _, k := range s.Keys {
			names = append(names, k.Key)
			if tidy && k.Stale && k.Key != "" && k.Copies > k.Undo { // the undo history keeps its key until it expires
				w.note("  %v are removed", k.Folders)
				for _, place := range k.Folders {
					must(os.RemoveAll(place))
				}
				err = fmt.Errorf("%v had %+v", n, k)
			}
		}
		return err
	})
	return names
}

// destroyUnneededKeys destroys each older key that no member needs, and restarts all members if there was one.
func (w *week) destroyUnneededKeys() {
	var needed []string
	tidy, before := !w.chance(4), w.keys
	for _, n := range w.members {
		needed = append(needed, w.neededKeys(n, tidy)...)
	}
	for _, file := range before[1:] {
		text, err := os.ReadFile(filepath.Join(w.dir, file))
		must(err)
		key, err := crypt.ParseSecret(string(text))
		if must(err); !slices.Contains(needed, key.Name()) {
			w.destroyKey(file)
		}
	}
	if len(w.keys) < len(before) {
		w.writeSettings("cassandra.yaml", w.keys...)
		w.restartAllAsPromised()
	}
}

func (w *week) restartAllAsPromised() {
	w.settle()
	for _, n := range w.shuffled() {
		w.restartAsPromised(n)
	}
}

// lostKey deletes the key of all nodes while they run.
func (w *week) lostKey() {
	w.encrypt()
	w.destroyKey(w.keys[0])
	w.mustWarn(w.anyNode())
	w.useKeys(w.newKey())
	w.rescue()
}

// changedKey first offers a command that prints another key at each call. Then it overwrites the key of all nodes by a new one.
func (w *week) changedKey() {
	w.encrypt()
	n, file := w.anyNode(), w.keys[0]
	w.writeSettings("cassandra.yaml", append([]string{`command: [/bin/sh, -c, "printf %040d $$"]`}, w.keys...)...)
	if w.mustWarn(n); n.call("reloadencryption", admin.Nothing{}, nil) == nil {
		panic(faultf(lost, "%v takes a key that nobody can get again", n))
	}
	w.destroyKey(file)
	w.command("keygen", file)
	w.useKeys(file)
	w.rescue()
}

// rescue moves all nodes away from a key that is gone.
func (w *week) rescue() {
	w.load.burst(10)
	for _, n := range w.members {
		w.mustWarn(n)
		n.tool("reloadencryption", admin.ReloadEncryption{LostKey: true})
	}
	w.restartAllAsPromised()
}

// lateKey starts a node before its key is there. The node must end with the status that a supervisor retries.
func (w *week) lateKey() {
	const retried = 75
	w.encrypt()
	n, file := w.anyNode(), filepath.Join(w.dir, w.keys[0])
	if w.chance(2) {
		w.writeSettings("cassandra.yaml", append([]string{"command: [/bin/cat, " + w.keys[0] + "]"}, w.keys[1:]...)...)
	}
	must(os.Rename(file, file+".late"))
	w.mustWarn(n)
	w.bringDown(n)
	w.launch(n)
	if n.outcome() == "" || n.command.ProcessState.ExitCode() != retried {
		panic(faultf(wrong, "%v does not end with status %d without its key: %s", n, retried, n.said(3)))
	}
	must(os.Rename(file+".late", file))
	w.start(n)
	w.settle()
	w.restartAsPromised(w.anyNode())
}
