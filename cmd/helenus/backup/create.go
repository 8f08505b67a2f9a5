package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Options say what to back up.
type Options struct {
	Name string
	// Keyspaces lists the keyspaces to copy. If it is empty, all user keyspaces and the roles are copied.
	Keyspaces []string
	// Jobs is the number of SSTables copied at a time.
	Jobs int
	// Verify reads every SSTable back from the store, and copies again those that were damaged there.
	Verify bool
	// Shared says that one process runs for each node, and copies the SSTables of that node. SharedWait is how long a process waits for
	// the others while they make no progress.
	Shared     bool
	SharedWait time.Duration
	Report     *Report
}

const (
	// snapshotTTL is how long the nodes keep the snapshot of an interrupted backup, in case the backup is continued.
	snapshotTTL = 7 * 24 * time.Hour
	// snapshotTries limits the attempts to take a snapshot. An attempt is repeated if the schema of the backup's keyspaces or the ring has
	// changed meanwhile.
	snapshotTries = 5
)

// Create makes a backup, or continues the incomplete one of that name. In a shared backup, only the process that Leads calls it.
func Create(ctx context.Context, c *Cluster, s Store, o Options) (*Manifest, error) {
	var release func()
	m, err := load(ctx, s, o.Name)
	switch {
	case errors.Is(err, errNoBackup):
		m, release, err = begin(ctx, c, s, &o)
	case err != nil:
	case m.Complete:
		err = fmt.Errorf("backup %s exists already", o.Name)
	case m.ClusterID != c.layout().ClusterID:
		err = fmt.Errorf("backup %s was begun for another cluster", o.Name)
	case len(o.Keyspaces) > 0 && !slices.Equal(sortedSet(o.Keyspaces), m.Keyspaces):
		err = fmt.Errorf("backup %s was begun for other keyspaces: %s", o.Name, strings.Join(m.Keyspaces, ", "))
	default:
		release = c.hold(ctx, m)
	}
	if err != nil {
		return nil, err
	}
	o.Report.printf("Snapshot of %s at epoch %d: %d nodes, %d SSTables, %s", m.Created.Format(time.RFC3339), m.Epoch, len(m.Spans), len(m.SSTables), progressbar.Bytes(m.Size()))
	o.Report.expect(m.Size())
	err = fill(ctx, c, s, m, &o)
	if release(); err != nil {
		return nil, fmt.Errorf("%w\nThe backup is not complete. Continue it with --name %s", err, m.Name)
	}
	if err := errors.Join(s.Delete(ctx, m.key(startedFile)), c.clearSnapshot(ctx, m)); err != nil {
		o.Report.printf("Warning: the backup is complete, but cleaning up failed: %v", err)
	}
	m.Complete = true
	o.Report.warnOf(m.lacks(m.Keyspaces))
	if err := c.noteBackup(ctx, s, m); err != nil {
		o.Report.printf("Warning: the backup is complete, but not every node has recorded its time: %v", err)
	}
	return m, nil
}

// noteBackup tells the nodes of a complete backup. It counts as their last backup only if it has all rows of all of the users' keyspaces.
func (c *Cluster) noteBackup(ctx context.Context, s Store, m *Manifest) error {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	note := admin.BackupNote{Partial: m.partialIn()}
	if len(note.Partial) == 0 {
		note.Snapshot = m.Created
	}
	_, note.Key = wholeStore(s)
	for _, spans := range m.Spans {
		for name := range spans {
			if !schema.IsSystem(name) && !slices.Contains(m.Keyspaces, name) {
				note.Snapshot = time.Time{}
			}
		}
	}
	return c.each(func(_ int, n *node) error { return n.Call(ctx, admin.NoteBackupVerb.Name, note, nil) })
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// begin takes a snapshot on all nodes while they agree on the schema and the ring, and writes the list of its SSTables to the store. The
// nodes protect the snapshot from being cleared until release is called.
//
// During a move, the backup takes each range from the replicas that serve its reads. It begins again if the reads switch meanwhile.
func begin(ctx context.Context, c *Cluster, s Store, o *Options) (m *Manifest, release func(), err error) {
	for try := range snapshotTries {
		before, err := c.agree(ctx, o.Keyspaces, false)
		if errors.Is(err, errOtherMembers) {
			if err = c.reconnect(ctx); err == nil {
				continue
			}
		}
		if err == nil {
			m, err = plan(ctx, c, o)
		}
		if err != nil {
			return nil, nil, err
		}
		release = c.hold(ctx, m)
		err = c.betweenTransactions(ctx, m, try, o.Report, func() error { return c.snapshot(ctx, m) })
		if after, lost := c.agree(ctx, m.Keyspaces, false); errors.Is(lost, errOtherMembers) {
			err = nil
		} else if lost != nil {
			err = cmp.Or(err, lost)
		} else if !before.same(after, m.Keyspaces) || (errors.Is(err, errNotHeld) || errors.Is(err, errLacking)) && try < snapshotTries-1 {
			err = nil
		} else if err == nil {
			m.notePartial(c)
			if err = m.noteLacks(c); err == nil {
				err = announce(ctx, s, m)
			}
			if err == nil {
				err = putJSON(ctx, s, m.key(startedFile), m)
			}
			if err == nil {
				return m, release, nil
			}
		}
		release()
		if err := cmp.Or(err, c.clearSnapshot(ctx, m)); err != nil {
			return nil, nil, err
		}
	}
	return nil, nil, fmt.Errorf("the schema or the ring changed during each of %d snapshots", snapshotTries)
}

// plan returns the manifest of a new backup with the cluster's current schema and ring. It does not list any SSTables yet.
func plan(ctx context.Context, c *Cluster, o *Options) (*Manifest, error) {
	l := c.layout()
	m := &Manifest{
		Name: o.Name, ID: strings.ToLower(rand.Text()[:12]), Created: time.Now().UTC(), Cluster: l.Cluster, ClusterID: l.ClusterID,
		Partitioner: l.Partitioner, Epoch: l.Epoch, Schema: l.Schema, Spans: map[schema.UUID]map[string][]operations.Span{},
		Inventory: map[schema.UUID][]operations.TableContent{}, Feeds: l.Feeds, SkippedNodes: !c.hasAll(),
		LateExpiry: slices.ContainsFunc(c.nodes, func(n *node) bool { return n.LateExpiry }), Logins: c.logins(),
		RefusesDefaultLogin: c.refusesDefaultLogin(ctx),
	}
	all := slices.DeleteFunc(slices.Sorted(maps.Keys(l.Spans)), func(name string) bool { return schema.IsSystem(name) && name != authKeyspace })
	var err error
	if m.Keyspaces, err = choose(all, o.Keyspaces); err != nil {
		return nil, err
	}
	for _, n := range c.nodes {
		m.Spans[n.Host] = maps.Clone(n.Spans)
		maps.Copy(m.Spans[n.Host], n.Held)
	}
	if err := m.noteLacks(c); err != nil {
		return nil, err
	}
	m.notePartial(c)
	if c.hasAll() {
		return m, nil
	}
	for _, name := range m.Keyspaces {
		if lists, err := c.spansOf(name); err != nil || !coverRing(lists) {
			return nil, cmp.Or(err, fmt.Errorf("all replicas of a range of keyspace %s are down", name))
		}
	}
	return m, nil
}

// choose returns the wanted keyspaces, or all if none are named.
func choose(all, wanted []string) ([]string, error) {
	for _, name := range wanted {
		if !slices.Contains(all, name) {
			return nil, fmt.Errorf("keyspace %s is not one of: %s", name, strings.Join(all, ", "))
		}
	}
	if len(wanted) == 0 {
		wanted = all
	}
	return sortedSet(wanted), nil
}

// snapshot takes the snapshot and adds its SSTables to the manifest.
func (c *Cluster) snapshot(ctx context.Context, m *Manifest) error {
	tables, err := m.tables()
	if err != nil {
		return err
	}
	lists := make([]operations.SSTables, len(c.nodes))
	if err := c.each(func(i int, n *node) (err error) {
		if err = n.Call(ctx, admin.SnapshotVerb.Name, admin.SnapshotArguments{Tag: m.tag(), Keyspaces: m.Keyspaces, TTL: int64(snapshotTTL.Seconds())}, nil); err == nil {
			err = n.Call(ctx, admin.SnapshotSSTablesVerb.Name, admin.Tag{Tag: m.tag()}, &lists[i])
		}
		return err
	}); err != nil {
		return err
	}
	for i, list := range lists {
		m.add(c.nodes[i].Host, list, tables)
	}
	// Sort the SSTables by size, largest first. This mixes the SSTables of different nodes, so that the copying is spread over the nodes.
	slices.SortStableFunc(m.SSTables, func(a, b SSTable) int { return cmp.Compare(b.size(), a.size()) })
	return cmp.Or(m.check(), m.account())
}

func (c *Cluster) clearSnapshot(ctx context.Context, m *Manifest) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTime)
	defer cancel()
	return c.each(func(_ int, n *node) error {
		return n.Call(ctx, admin.ClearSnapshotVerb.Name, admin.ClearArguments{Tag: m.tag()}, nil)
	})
}

// fill copies the SSTables that are not yet in the store, and then marks the backup as complete.
func fill(ctx context.Context, c *Cluster, s Store, m *Manifest, o *Options) error {
	objects, err := listSSTables(ctx, s)
	if err != nil {
		return err
	}
	if moved := m.avoidArchived(objects); moved > 0 {
		o.Report.printf("The store has archived %d SSTables of this backup, so they are copied again", moved)
	}
	own, others := m.shares(c, o)
	if err = upload(ctx, c, s, m, own, objects, o); err == nil && len(others) > 0 {
		if objects, err = awaitShares(ctx, s, others, o); err == nil {
			err = upload(ctx, c, s, m, others, objects, o)
		}
	}
	if err != nil {
		return err
	}
	text, err := m.describe()
	if err != nil {
		return err
	}
	if _, err := put(ctx, s, m.key(schemaFile), int64(text.Len()), text); err != nil {
		return err
	}
	if err := cmp.Or(m.account(), checkListed(ctx, s, m.SSTables)); err != nil {
		return err
	}
	return putJSON(ctx, s, m.key(manifestFile), m)
}

// upload copies those of the listed SSTables that are not among the objects of the store.
func upload(ctx context.Context, c *Cluster, s Store, m *Manifest, list []*SSTable, objects map[string]objectstore.Object, o *Options) error {
	return parallel(ctx, o.Jobs, len(list), func(ctx context.Context, i int) error {
		x := list[i]
		moved := &transfer{report: o.Report, size: x.size(), passes: 1}
		err := x.find(ctx, s, objects)
		if err == nil && o.Verify {
			err = x.verify(ctx, s)
		}
		missing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, errDamaged)
		if missing {
			if err = x.copy(ctx, c.node(x.Host), m.tag(), s, moved); err == nil && o.Verify {
				err = x.verify(ctx, s)
			}
		}
		if err == nil {
			moved.end(missing)
		}
		return err
	})
}

// listSSTables returns each SSTable file in the store, keyed by the object's key in lower case. Lower case is needed for file
// systems that ignore case. On those, a folder keeps its original spelling, which may differ from the key.
func listSSTables(ctx context.Context, s Store) (map[string]objectstore.Object, error) {
	objects, err := s.List(ctx, sstablesFolder)
	folded := make(map[string]objectstore.Object, len(objects))
	for key, object := range objects {
		folded[strings.ToLower(key)] = object
	}
	return folded, err
}

// checkListed returns an error if a file of one of the given SSTables is missing from the store, has the wrong size, or is archived.
func checkListed(ctx context.Context, s Store, sstables []SSTable) error {
	objects, err := listSSTables(ctx, s)
	if err != nil {
		return err
	}
	for i := range sstables {
		if x := &sstables[i]; !x.listed(objects) {
			return fmt.Errorf("%s %w: a file is missing or has the wrong size", x.folder(), errDamaged)
		} else if err := x.checkThawed(ctx, s, objects); err != nil {
			return err
		}
	}
	return nil
}

func (s *SSTable) listed(objects map[string]objectstore.Object) bool {
	for c, want := range s.Sizes {
		if object, ok := objects[strings.ToLower(s.key(c))]; !ok || object.Size != want {
			return false
		}
	}
	return true
}

// find reads the checksums of s from the store. It returns fs.ErrNotExist if the store does not have this SSTable yet.
func (s *SSTable) find(ctx context.Context, in Store, objects map[string]objectstore.Object) error {
	if !s.listed(objects) {
		return fs.ErrNotExist
	}
	return getJSON(ctx, in, path.Join(s.folder(), sumsFile), &s.Sums)
}

// This method copies an SSTable from a node to the store. It checks the data against the checksum that the node computed when the SSTable
// was written.
func (s *SSTable) copy(ctx context.Context, from *node, tag string, to Store, moved io.Writer) error {
	if from == nil {
		return fmt.Errorf("node %s is down or has left", s.Host)
	}
	s.Sums = map[string]string{}
	crc, digest := crc32.NewIEEE(), new(strings.Builder)
	also := map[string]io.Writer{sstable.CompData: crc, sstable.CompDigest: digest}
	for c, size := range s.Sizes {
		r, err := from.Get(ctx, "/files/snapshot", operations.SnapshotFile{Keyspace: s.Keyspace, Table: s.Table, TableID: s.TableID, Tag: tag, Name: s.file(c)})
		if err != nil {
			return fmt.Errorf("node %s: %w", from.address, err)
		}
		s.Sums[c], err = put(ctx, to, s.key(c), size, io.TeeReader(r, io.MultiWriter(moved, cmp.Or(also[c], io.Discard))))
		if err = errors.Join(err, r.Close()); err != nil {
			return fmt.Errorf("%s of %s.%s from node %s: %w", s.file(c), s.Keyspace, s.Table, from.address, err)
		}
	}
	if want := strings.TrimSpace(digest.String()); want != "" && want != strconv.FormatUint(uint64(crc.Sum32()), 10) {
		return errors.Join(fmt.Errorf("%s of %s.%s is damaged on node %s: run nodetool scrub and repair there, then make a new backup",
			s.Name, s.Keyspace, s.Table, from.address), to.Delete(ctx, s.key(sstable.CompData)))
	}
	return putJSON(ctx, to, path.Join(s.folder(), sumsFile), s.Sums)
}

// describe returns the statements that create the backup's keyspaces.
func (m *Manifest) describe() (*bytes.Buffer, error) {
	s, err := decodeSchema(m.Schema)
	if err != nil {
		return nil, err
	}
	rows, err := schema.DescribeAll(s)
	text := bytes.NewBufferString("-- Backup " + m.Name + "\n")
	for _, r := range rows {
		if slices.Contains(m.Keyspaces, r.Keyspace) {
			fmt.Fprintf(text, "\n%s\n", r.Create())
		}
	}
	return text, err
}
