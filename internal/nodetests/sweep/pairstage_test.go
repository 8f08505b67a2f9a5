package sweep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// stageKind says which nodes a pair of operations runs on.
type stageKind int

const (
	alone    stageKind = iota
	diverged           // two replicas, of which the first lacks some rows
	halved             // two nodes with one replica of each row
)

const (
	pairTable = "ks.t (k int PRIMARY KEY, v bigint, g int, x int)"
	// importDir has an SSTable with the rows imported.
	importDir = "/import"
)

// stage is the files that each case begins with. The table ks.t has a classic and a storage-attached index, and rows in two
// SSTables and in the commit log. ks.u has one row.
type stage struct {
	disks    []*vfs.Mem
	rows     map[int]int64
	tableDir string
	// backup is in store, and has the rows restored.
	store  *memoryStore
	backup *backup.Manifest
}

// newStages returns functions that each set up a stage once.
func newStages(t *testing.T) map[stageKind]func() *stage {
	all := map[stageKind]func() *stage{}
	for _, kind := range []stageKind{alone, diverged, halved} {
		all[kind] = sync.OnceValue(func() *stage { return newStage(t, kind) })
	}
	return all
}

func replication(copies int) string {
	return fmt.Sprintf("replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", copies)
}

func newStage(t *testing.T, kind stageKind) *stage {
	s := &stage{rows: map[int]int64{}}
	nodes := min(int(kind)+1, 2)
	p := s.newPlay(t, nodes)
	p.must(p.first.start())
	p.start()
	a := p.actor("stage")
	run := func(steps ...func(*actor) error) {
		for _, step := range steps {
			p.must(a.do(&operation{run: step}))
		}
	}
	put := func(rows map[int]int64) func(*actor) error { return func(a *actor) error { return a.write(rows) } }
	flush := func(a *actor) error { return a.each(func(n *node) error { _, err := n.nodetool("flush"); return err }) }
	truncate := statements("TRUNCATE ks.t")
	run(statements("CREATE KEYSPACE ks WITH "+replication(nodes), "CREATE KEYSPACE other WITH "+replication(1), "CREATE TABLE "+pairTable, createIndex,
		"CREATE INDEX sai_v ON ks.t (v) USING 'sai'", "CREATE TABLE ks.u (k int PRIMARY KEY, v bigint)", "INSERT INTO ks.u (k, v) VALUES (1, 1)"))
	run(put(restored), (*actor).backUp, truncate, put(imported), flush)
	s.store, s.backup = p.store, a.backup
	dirs, err := p.first.disk.List(dataDir + "/ks")
	p.must(err)
	s.tableDir = path.Join(dataDir, "ks", dirs[0])
	p.must(errors.Join(p.first.disk.MkdirAll(importDir), copySSTables(p.first.disk, s.tableDir, importDir, "nb-1")))
	if run(truncate); kind == halved {
		run(replicate(1))
	}
	for i, rows := range []map[int]int64{{0: 10, 1: 11, 2: 12, 3: 13}, {2: 22, 4: 24, 5: 25}, {3: 33, 6: 36}} {
		if run(put(rows)); i < 2 {
			run(flush)
		}
		maps.Copy(s.rows, rows)
	}
	for _, n := range p.nodes {
		_, err := n.nodetool("clearsnapshot", "--all")
		p.must(err)
	}
	if p.first.kill(); kind == diverged {
		p.await("a write that the first node misses", func() error {
			_, err := p.nodes[1].query(cql.One, insert(7, 47))
			return err
		})
		s.rows[7] = 47
	}
	for _, n := range p.nodes {
		n.kill()
		s.disks = append(s.disks, n.disk)
	}
	return s
}

// copySSTables copies the files of the one SSTable in a folder. Their names then begin with another version and number.
func copySSTables(disk vfs.FS, from, to, prefix string) error {
	names, err := disk.List(from)
	for _, name := range names {
		if _, component, ok := strings.Cut(name, "-big-"); ok {
			content, failed := vfs.ReadFile(disk, path.Join(from, name), 1<<20)
			err = errors.Join(err, failed, vfs.WriteFile(disk, path.Join(to, prefix+"-big-"+component), content))
		}
	}
	return err
}

// play is the running nodes of one case.
type play struct {
	*rig
	stage *stage
	first *node
	store *memoryStore
	// changes counts the changes of the other keyspace.
	changes atomic.Int64
	// failedSync says that the first node has restarted after a failed sync. The case then ends with a power cut instead of a kill.
	failedSync bool
}

func (s *stage) newPlay(t *testing.T, nodes int) *play {
	p := &play{rig: newRig(t, nodes), stage: s, store: &memoryStore{}}
	p.first = p.nodes[0]
	for _, n := range p.nodes { // nothing but the operations may bring a node its rows
		n.cfg.CDC.Enabled, n.cfg.Archiving.Archive, n.cfg.Internode.AutoRepair, n.cfg.Tuning[tuning.HintedHandoff] = false, nil, false, 0
		n.cfg.CommitlogSegmentBytes = 128 << 10
	}
	return p
}

// open starts nodes on copies of the stage's files, and prepares some operations. In half of the cases, a sync fails first.
func (s *stage) open(t *testing.T, pairOperations ...*operation) *play {
	return s.openWith(t, windowOf(t.Name()), pairOperations...)
}

// openWith is open with a given undo_window.
func (s *stage) openWith(t *testing.T, window string, pairOperations ...*operation) *play {
	p := s.newPlay(t, len(s.disks))
	for i, n := range p.nodes {
		n.disk = s.disks[i].KillClone()
	}
	p.useWindow(window)
	p.start()
	p.failedSync = inHalf(t.Name(), "sync")
	if p.failedSync {
		key := 0
		p.first.failSync(func() { // the first node may be no replica of a key, and the deletion is older than all rows
			key++
			_, _ = p.first.query(cql.All, fmt.Sprintf("DELETE FROM ks.u USING TIMESTAMP 1 WHERE k = %d", key))
		})
		p.start()
	}
	for _, o := range sliceutil.Filter(pairOperations, func(o *operation) bool { return o.prepare != nil }) {
		p.must(p.actor("prepare").do(&operation{run: o.prepare}))
	}
	return p
}

// actor is somebody with a connection of their own to the first node.
type actor struct {
	*play
	label  string
	conn   *client.Conn
	backup *backup.Manifest // the last one that the actor has completed
}

func (p *play) actor(label string) *actor { return &actor{play: p, label: label} }

// do runs an operation.
func (a *actor) do(o *operation) error {
	defer hangUp(&a.conn)
	return o.run(a)
}

// errNoAnswer is wrapped by the error for a statement whose connection has ended.
var errNoAnswer = errors.New("the statement got no answer")

func (a *actor) query(text string) (client.Result, error) {
	level := cql.All
	if strings.Contains(text, " FROM system") {
		level = cql.One
	}
	result, err := a.first.queryOn(&a.conn, level, text)
	if _, answered := errors.AsType[*cql.Error](err); err != nil && !answered {
		err = fmt.Errorf("%w: %w", errNoAnswer, err)
	}
	return result, err
}

func insert(k int, v int64) string {
	return fmt.Sprintf("INSERT INTO ks.t (k, v, g, x) VALUES (%d, %d, %d, %d) USING TIMESTAMP %d", k, v, v%groups, (v+1)%groups, v)
}

func (a *actor) write(rows map[int]int64) error {
	for k, v := range rows {
		if _, err := a.query(insert(k, v)); err != nil {
			return err
		}
	}
	return nil
}

// connect returns the nodes as helenus backup sees them.
func (p *play) connect() (*backup.Cluster, error) {
	return backup.Connect(context.Background(), sliceutil.Map(p.nodes, func(n *node) string { return n.run.AdminAddress() }), nodetool.Access{}, false)
}

func quietReport() *backup.Report {
	return &backup.Report{Out: progressbar.New(io.Discard, progressbar.Bytes)}
}

// poll waits until a condition holds or fails. Unlike await it may be called on any goroutine.
func poll(holds func() (bool, error)) error {
	var failure error
	late := harness.Poll(func() error {
		var done bool
		if done, failure = holds(); !done && failure == nil {
			return errors.New("the work in the background does not end")
		}
		return nil
	})
	return errors.Join(failure, late)
}

// memoryStore is a backup.Store in memory.
type memoryStore struct {
	objects sync.Map
	putting func() // if set, it is called before each Put
}

func (s *memoryStore) Put(_ context.Context, key string, size int64, r io.Reader) error {
	if s.putting != nil {
		s.putting()
	}
	content := make([]byte, size)
	_, err := io.ReadFull(r, content)
	if err == nil {
		s.objects.Store(key, content)
	}
	return err
}

func (s *memoryStore) Get(_ context.Context, key string) (io.ReadCloser, error) {
	if content, ok := s.objects.Load(key); ok {
		return io.NopCloser(bytes.NewReader(content.([]byte))), nil
	}
	return nil, fs.ErrNotExist
}

func (s *memoryStore) List(_ context.Context, folder string) (map[string]objectstore.Object, error) {
	sizes := map[string]objectstore.Object{}
	for key, content := range s.objects.Range {
		if strings.HasPrefix(key.(string), folder+"/") {
			sizes[key.(string)] = objectstore.Object{Size: int64(len(content.([]byte)))}
		}
	}
	return sizes, nil
}

func (s *memoryStore) Delete(_ context.Context, key string) error {
	s.objects.Delete(key)
	return nil
}
