package sweep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// encrypted says that all nodes of all sweeps encrypt their files from their first start.
var encrypted = os.Getenv("HELENUS_ENCRYPTED") == "1"

// These are the entries of encryption_at_rest that the tests use.
var (
	firstKey  = keysource.Source{Text: strings.Repeat("1", 32)}
	secondKey = keysource.Source{Text: strings.Repeat("2", 32)}
	noKey     = keysource.Source{Plain: true}
)

// useKey makes a running node write new files with a key. The node keeps all other keys.
func (n *node) useKey(key keysource.Source) error {
	n.cfg.Keys = []keysource.Source{key, firstKey, secondKey}
	_, err := n.nodetool("reloadencryption")
	return err
}

// rekeySteps is the workload of the scene rekey. It turns encryption on, rotates the key, and turns encryption off.
func rekeySteps() []step {
	change := func(from, to keysource.Source) func(*rig) error {
		return func(r *rig) error {
			n, reencrypt := r.nodes[0], tool("reencrypt")
			return errors.Join(n.useKey(from), reencrypt(r), r.write(0, 7), n.useKey(to), r.write(1, 9), reencrypt(r))
		}
	}
	return []step{{"turn on", change(noKey, firstKey)}, {"rotate", change(firstKey, secondKey)}, {"turn off", change(secondKey, noKey)}}
}

// These kinds of files stay plain, and these are always empty.
var (
	plainKinds = []string{"format", "directories", "home", "log-place", "log-mark", "last-backup", "protections", "init-record"}
	emptyKinds = []string{"lock", "reserve", "heartbeat", "repairs-paused", "staging-mark", "receipt", "reencrypt-mark", "away-mark", "stand-in-label"}
)

// TestEachKindHasRole fails for a new kind of file until package crypt knows it. Such a file would be encrypted when it is created, but a
// plain one would neither be counted nor rewritten.
func TestEachKindHasRole(t *testing.T) {
	const table = "nb-1-big-Data.db"
	examples := strings.NewReplacer("hints/*", "x.hints", "n?-*", table, "damaged/*", table, "backups/*", table, "staging/*/*/*", table, "unused/*/*", table,
		"lost-rows.*", "lost-rows.json", ".journal*", ".journal", "*-", "nb-1-big-", "*", "1")
	for _, k := range kinds {
		disk, name, found := vfs.NewMem(), "d/"+path.Base(examples.Replace(k.pattern)), false
		if err := errors.Join(disk.MkdirAll("d"), vfs.WriteFile(disk, name, []byte("x")),
			crypt.New(disk, nil).Survey(context.Background(), nil, []string{"d"}, func(crypt.Found) { found = true })); err != nil {
			t.Fatal(err)
		}
		if exempt := k.name == "rewrite" || k.name == "permit" || slices.Contains(plainKinds, k.name) || slices.Contains(emptyKinds, k.name); found == exempt {
			t.Errorf("the kind %s, as in %s: counted %v, exempt %v", k.name, name, found, exempt)
		}
	}
}

// isEncrypted reports whether a file begins with the header of encrypted files, which takes one sector.
func isEncrypted(content []byte) bool {
	return bytes.HasPrefix(content, []byte("\x00\x00HELENUS-AESGCM"))
}

// storedPlain returns the node's files that are not encrypted, although their kind should be.
func (n *node) storedPlain() (names []string) {
	for i := range kinds {
		for _, name := range n.files(&kinds[i]) {
			content, _ := vfs.ReadFile(n.disk, name, 1<<30) // the node may have removed it
			if len(content) > 0 && !isEncrypted(content) && !slices.Contains(plainKinds, kinds[i].name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// TestTurnOn encrypts a node that has each kind of file. It is killed in the middle, and must go on by itself. Then its key is rotated, and
// taken away.
func TestTurnOn(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	eachSize(t, func(t *testing.T, nodes int) {
		r := newRig(t, nodes)
		n := r.nodes[0]
		n.cfg.Keys = nil
		r.prepare()
		r.must(errors.Join(r.work(), r.leaveHints(), n.useKey(firstKey)))
		r.expect(n, "Some files are still plain", "checkup")
		r.killInRewrite(n)
		r.start()
		r.await("the node goes on", func() error {
			if out, err := n.nodetool("encryptionstatus"); err != nil || strings.Contains(out, "nodetool reencrypt") {
				return fmt.Errorf("%s, %w", out, err)
			}
			return nil
		})
		r.expect(n, "are snapshots or other copies", "encryptionstatus")
		r.must(tool("clearsnapshot", "--all")(r))
		if r.expect(n, "No file in the node's folders is plain or needs another key", "encryptionstatus"); len(n.storedPlain()) > 0 {
			t.Errorf("these files are plain: %v", n.storedPlain())
		}

		r.must(errors.Join(tool("snapshot", "-t", "old", "ks")(r), n.useKey(secondKey), r.write(1, 2), tool("reencrypt")(r)))
		n.cfg.Keys = []keysource.Source{secondKey}
		r.expect(n, "snapshots/old/", "reloadencryption")
		r.must(n.stop())
		if err := n.start(); err == nil || !strings.Contains(err.Error(), "snapshots/old/") || !strings.Contains(err.Error(), "Nothing was changed") {
			t.Fatalf("a start without the key of a snapshot: %v", err)
		}
		n.cfg.Keys = []keysource.Source{secondKey, firstKey}
		r.start()
		n.cfg.Keys = []keysource.Source{secondKey}
		r.must(errors.Join(tool("clearsnapshot", "--all")(r), tool("reloadencryption")(r)))
		n.cfg.Keys = nil
		r.expect(n, "must stay in encryption_at_rest", "reloadencryption")
		r.must(errors.Join(n.useKey(noKey), tool("reencrypt")(r)))
		n.cfg.Keys = nil
		r.must(errors.Join(tool("reloadencryption")(r), r.restart(n)))
		r.settle()
	})
}

// expect fails the test unless a command of nodetool prints a text, whether it succeeds or not.
func (r *rig) expect(n *node, text string, args ...string) {
	r.t.Helper()
	if out, _ := n.nodetool(args...); !strings.Contains(out, text) {
		r.t.Fatalf("nodetool %v does not say %q:\n%s", args, text, out)
	}
}

// killInRewrite runs nodetool reencrypt, and kills the node when it has begun to rewrite the table "wide".
func (r *rig) killInRewrite(n *node) {
	var left *vfs.Mem
	var once sync.Once
	n.setHook(func(op vfs.Op, name string) (err error) {
		if op == vfs.OpWrite && strings.Contains(name, "/wide-") {
			once.Do(func() { left, err = n.disk.KillClone(), syscall.EIO })
		}
		return err
	})
	_, _ = n.nodetool("reencrypt") // what it does after that moment is discarded
	n.setHook(nil)
	once.Do(func() { r.t.Fatal("the table was not rewritten") })
	n.abandon(left)
}

// TestForeignKeys puts SSTables into a table's folder that the node has no key for. They must stay as they are, and not count as damaged.
// Plain ones must be encrypted when the node takes them in.
func TestForeignKeys(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.nodes[0]
	n.cfg.Keys = nil
	r.prepare()
	r.must(errors.Join(r.write(0, 1), tool("flush")(r)))
	data := n.files(kindOf("nb-1-big-Data.db"))
	dir := path.Dir(data[slices.IndexFunc(data, func(name string) bool { return tableOf(name) == "raw" })])
	keys, err := crypt.Ephemeral()
	r.must(errors.Join(err, n.disk.MkdirAll("/plain"), n.disk.MkdirAll("/foreign"),
		copySSTables(n.disk, dir, "/plain", "nb-1"), copySSTables(crypt.New(n.disk, keys), dir, "/foreign", "nb-1")))
	for range 2 { // first without any key, then with another one
		r.expect(n, "is encrypted with the key "+keys.KeyName(), "import", "ks", "raw", "/foreign")
		r.must(errors.Join(n.useKey(firstKey), tool("reencrypt")(r)))
	}
	if r.must(tool("import", "ks", "raw", "/plain")(r)); len(n.storedPlain()) > 0 {
		t.Errorf("after the import these files are plain: %v", n.storedPlain())
	}
	r.must(copySSTables(n.disk, "/foreign", dir, "nb-99"))
	r.expect(n, "is encrypted with the key "+keys.KeyName(), "refresh", "ks", "raw")
	if _, err := n.disk.Stat(dir + "/nb-99-big-Data.db"); err != nil || strings.Contains(n.log.String(), "damaged") {
		t.Errorf("a missing key was taken for damage: %v", err)
	}
	r.settle()
}

// TestPlainFilesAreNotBelieved puts plain copies in the place of a stopped node's encrypted files.
func TestPlainFilesAreNotBelieved(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	n := r.nodes[0]
	n.cfg.Keys = nil
	r.prepare()
	r.must(errors.Join(r.write(0, 1), tool("flush")(r), n.useKey(firstKey), r.restart(n), n.stop()))
	refused := func(text string) {
		t.Helper()
		if err := n.start(); err == nil || !strings.Contains(err.Error(), text) {
			t.Fatalf("the start does not say %q: %v", text, err)
		}
	}
	// A permit counts only if the node has written it.
	permit := n.files(kindOf("plain.permit"))[0]
	text, stored := n.plainCopy(permit), readAll(t, n.disk, permit)
	for _, forged := range [][]byte{text, readAll(t, n.disk, n.files(kindOf("manifest.journal"))[0]), slices.Concat(stored[:600], text, stored[600+len(text):])} {
		r.must(vfs.WriteFile(n.disk, permit, forged))
		refused("is not encrypted")
	}
	r.must(vfs.WriteFile(n.disk, permit, stored))
	r.start()
	r.must(errors.Join(tool("reencrypt")(r), n.stop()))
	if left := n.files(kindOf("plain.permit")); len(left) > 0 {
		t.Fatalf("%v is left, although no file is plain", left)
	}

	for _, kind := range []string{"manifest.journal", "metadata.log"} {
		name := n.files(kindOf(kind))[0]
		stored := readAll(t, n.disk, name)
		r.must(vfs.WriteFile(n.disk, name, n.plainCopy(name)))
		refused(kind)
		r.must(vfs.WriteFile(n.disk, name, stored))
	}
	data := n.files(kindOf("nb-1-big-Data.db"))
	prefix := strings.TrimSuffix(data[slices.IndexFunc(data, func(name string) bool { return tableOf(name) == "raw" })], "Data.db")
	names, err := n.disk.List(path.Dir(prefix))
	r.must(err)
	for _, name := range names {
		if name = path.Join(path.Dir(prefix), name); strings.HasPrefix(name, prefix) {
			r.must(vfs.WriteFile(n.disk, name, n.plainCopy(name)))
		}
	}
	refused("Data.db is not encrypted")
	n.cfg.Keys = []keysource.Source{firstKey, noKey}
	r.start()
	n.cfg.Keys = []keysource.Source{firstKey}
	r.must(r.restart(n))
	r.settle()
}

// plainCopy returns the decrypted content of one of the node's files.
func (n *node) plainCopy(name string) []byte {
	keys, _ := keysource.Load([]keysource.Source{firstKey})    // a key that is given as a text always loads
	b, _ := vfs.ReadFile(crypt.New(n.disk, keys), name, 1<<30) // the test fails without the content
	return b
}

func readAll(t *testing.T, disk vfs.FS, name string) []byte {
	t.Helper()
	b, err := vfs.ReadFile(disk, name, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestLostHeaderOfSegment wipes the first sectors of the newest commit log segment, which has synced writes. The node must not start without
// them, even while it has plain files too.
func TestLostHeaderOfSegment(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, keys := range [][]keysource.Source{{firstKey}, {firstKey, noKey}} {
		r := newRig(t, 1)
		n := r.nodes[0]
		n.cfg.Keys = keys
		r.prepare()
		r.must(errors.Join(r.write(0, 1), r.write(1, 2)))
		n.abandon(n.disk.KillClone())
		segments := slices.DeleteFunc(n.files(kindOf("commitlog-1.log")), func(name string) bool { return len(n.plainCopy(name)) == 0 })
		newest := segments[len(segments)-1]
		stored := readAll(t, n.disk, newest)
		clear(stored[:512])
		r.must(vfs.WriteFile(n.disk, newest, stored))
		if err := n.start(); err == nil || !strings.Contains(err.Error(), "has lost the header of its encryption") {
			t.Errorf("with %d entries in the list of keys: %v", len(keys), err)
		}
	}
}
