//go:build unix

// Package logtest lets an operator copy, empty, swap and move the folders of whole nodes, and checks that each start has the right rows.
package logtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// features are what the nodes of one history use beside the log.
type features struct{ archive, encryption, feed, undo bool }

// machine runs one node at a time on a data folder of the real file system.
type machine struct {
	t                   *testing.T
	host, data, archive string
	features            features
	run                 *localring.Process
	conn                *client.Conn
	// changesLeft is the number of changes of files after which the process is dead. A change then fails.
	changesLeft *atomic.Int64
	log         site.Log
}

const immortal = 1 << 40

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start starts the node with its log in a folder, and kills it after the given number of changes of files.
func (m *machine) start(logDir string, changes int64) error {
	cfg := config.Default()
	cfg.DataDir, cfg.RPCAddress, cfg.ListenAddress = m.data, m.host, m.host
	cfg.NumTokens, cfg.History, cfg.Console, cfg.CommitlogSegmentBytes, cfg.CDC.Enabled = 2, false, false, 1<<20, m.features.feed
	cfg.AdminForAllUsers = true
	if filepath.Dir(logDir) != m.data {
		cfg.CommitlogDir = logDir
	}
	if m.features.archive {
		cfg.Archiving.Archive = []string{"cp", "%path", m.archive + "/%name"}
	}
	if m.features.encryption {
		cfg.Keys = []keysource.Source{{Text: strings.Repeat("1", 32)}}
	}
	if m.features.undo {
		_, err := cfg.Set("HELENUS_UNDO_WINDOW", "undo_window", "1h")
		must(m.t, err)
	}
	budget, err := instance.Share(cfg, 4)
	must(m.t, err)
	m.changesLeft = &atomic.Int64{}
	m.changesLeft.Store(changes)
	network := harness.Network(m.t)
	o := &instance.Options{AdminAddress: m.host, AdminPort: admin.DefaultPort, Disk: mortalDisk(m.changesLeft)}
	o.Listen = func(address string) (net.Listener, error) { return network.Listen(address) }
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
	defer cancel()
	run := localring.NewProcess(harness.Dialer(m.t))
	if err := run.Launch(ctx, cfg, o, &budget, instance.NewLogHandler(&m.log)); err != nil {
		return err
	}
	m.run = run
	m.conn, err = client.Dial(harness.Context(m.t), m.host+":9042", client.Options{})
	return err
}

// mortalDisk wraps a file system, which then makes only a number of changes. It skips the syncs, which a kill does not need.
func mortalDisk(changesLeft *atomic.Int64) func(vfs.FS) vfs.FS {
	changes := []vfs.Op{vfs.OpCreate, vfs.OpRemove, vfs.OpRename, vfs.OpLink, vfs.OpWrite, vfs.OpTruncate}
	return func(fsys vfs.FS) vfs.FS {
		return &vfs.Faulty{FS: unsynced{fsys}, Hook: func(op vfs.Op, _ string) error {
			if slices.Contains(changes, op) && changesLeft.Add(-1) < 0 {
				return syscall.EIO
			}
			return nil
		}}
	}
}

type unsynced struct{ vfs.FS }

func (unsynced) SyncDir(string) error { return nil }

func (u unsynced) Create(name string) (vfs.File, error) {
	f, err := u.FS.Create(name)
	return unsyncedFile{f}, err
}

func (u unsynced) Lock(name string) (io.Closer, error) {
	lock, err := u.FS.Lock(name)
	if err != nil {
		return nil, err
	}
	return promptLock{lock.(*os.File)}, nil
}

// promptLock ends at its Close, although the child of another test may still have its descriptor.
type promptLock struct{ *os.File }

func (l promptLock) Close() error {
	return errors.Join(syscall.Flock(int(l.Fd()), syscall.LOCK_UN), l.File.Close())
}

type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }

func (m *machine) kill() {
	if m.run == nil {
		return
	}
	m.changesLeft.Store(0)
	m.hangUp()
	_ = m.run.Kill() // a killed process reports nothing
	m.run = nil
}

// stop stops the node as SIGTERM does, but kills it after the given number of changes of files. It reports whether the stop was whole.
func (m *machine) stop(changes int64) bool {
	m.changesLeft.Store(changes)
	m.hangUp()
	err := m.run.Stop()
	m.run = nil
	if m.changesLeft.Load() < 0 {
		return false
	}
	must(m.t, err)
	return true
}

func (m *machine) hangUp() {
	if m.conn != nil {
		m.conn.Close()
		m.conn = nil
	}
}

func (m *machine) ask(text string) [][][]byte {
	m.t.Helper()
	res, err := m.conn.Query(text)
	if err != nil {
		m.t.Fatalf("%s: %v\n%s", text, err, m.log.Tail(10))
	}
	return res.Rows
}

func (m *machine) createTable() {
	m.ask("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
	m.ask(fmt.Sprintf("CREATE TABLE ks.t (k int PRIMARY KEY, v text) WITH cdc = %t", m.features.feed))
	if m.features.feed {
		m.ask("CREATE CHANGEFEED f FOR ks.t")
	}
}

func valueOf(key int) string { return fmt.Sprintf("row-%04d", key) }

// keys returns the sorted keys of the table.
func (m *machine) keys() []int {
	keys := sliceutil.Map(m.ask("SELECT k FROM ks.t"), func(row [][]byte) int { return int(types.Int32(row[0])) })
	slices.Sort(keys)
	return keys
}

func (m *machine) tool(verb string) string {
	out, code := site.ToolAt(harness.Context(m.t), fmt.Sprint(m.host, ":", admin.DefaultPort), verb)
	if code != 0 {
		m.t.Fatal(out)
	}
	return out
}

// followFeed returns the messages that the feed sends within a while.
func (m *machine) followFeed() (messages string) {
	time.Sleep(time.Second)
	if strings.Contains(m.tool("feeds"), "paused") { // a feed pauses after the only replica has lost rows
		m.ask("ALTER CHANGEFEED f RESUME")
	}
	ctx, cancel := context.WithTimeout(m.t.Context(), 15*time.Second)
	defer cancel()
	err := admin.FollowFeed(ctx, "f", m.run.Node.Feeds.PullFeed, func(batch []operations.FeedMessage) error {
		for _, message := range batch {
			messages += string(message.Value)
		}
		return nil
	})
	if ctx.Err() == nil {
		m.t.Fatal(err)
	}
	return messages
}

// hasArchived reports whether a file of the archive has the row with a key.
func (m *machine) hasArchived(key int) bool {
	names, err := filepath.Glob(m.archive + "/*")
	must(m.t, err)
	return slices.ContainsFunc(names, func(name string) bool {
		content, err := os.ReadFile(name)
		must(m.t, err)
		return strings.Contains(string(content), valueOf(key))
	})
}

// shell runs a script with some arguments.
func shell(t *testing.T, script string, args ...string) {
	t.Helper()
	if out, err := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput(); err != nil {
		t.Fatal(errors.Join(fmt.Errorf("%s %q: %s", script, args, out), err))
	}
}
