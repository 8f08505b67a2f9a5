// Package backup copies a whole cluster into a store, and from there into a cluster of any size. It is a client of the nodes' admin endpoints:
// all data pass through this process, and no node needs access to the store. Main types: Store, Manifest, Cluster.
//
// A store holds:
//
//	backups/NAME/started.json    the Manifest of a backup that is not complete
//	backups/NAME/manifest.json   the Manifest of a complete one, with the checksums of all files
//	backups/NAME/schema.cql      the schema, for people
//	sstables/KEYSPACE/TABLE-ID/HOST/SSTABLE-FINGERPRINT/   the files of one SSTable, and sha256.json, which is written last
//
// Backups share the SSTables that they have in common. Encrypted backups have the same layout, in a folder for each key: see Encrypted.
package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// manifestVersion is the newest version of the manifest format. Manifest.version says which manifests need it.
	manifestVersion = 3
	maxManifest     = 1 << 30 // bytes

	backupsFolder  = "backups"
	sstablesFolder = "sstables"
	startedFile    = "started.json"
	manifestFile   = "manifest.json"
	schemaFile     = "schema.cql"
	sumsFile       = "sha256.json"

	// authKeyspace holds roles and permissions. It is the only system keyspace in a backup.
	authKeyspace = "system_auth"
)

// Manifest describes a backup.
type Manifest struct {
	Name     string `json:"-"`
	Complete bool   `json:"-"`

	ID          string      `json:"id"`
	Created     time.Time   `json:"created"`
	Cluster     string      `json:"cluster_name"`
	ClusterID   schema.UUID `json:"cluster_id"`
	Partitioner string      `json:"partitioner"`
	Epoch       uint64      `json:"epoch"`
	Keyspaces   []string    `json:"keyspaces"`
	Schema      [][]byte    `json:"schema"`
	// Spans holds, by keyspace, the token ranges that each node replicated or of which it owed rows. A restore skips the rows that a node
	// had outside these ranges.
	Spans    map[schema.UUID]map[string][]operations.Span `json:"spans"`
	SSTables []SSTable                                    `json:"sstables"`
	// Inventory lists the SSTables that each table had on each node at the moment of the snapshot. It is nil in backups by older versions
	// of Helenus.
	Inventory map[schema.UUID][]operations.TableContent `json:"inventory,omitempty"`
	// LateExpiry says that data may expire after 2038. Older versions of Helenus would let such data expire too early, so they must refuse
	// the backup.
	LateExpiry bool `json:"late_expiry,omitempty"`
	// Partial lists the keyspaces that may lack rows, because a live migration was still serving them from the source cluster.
	Partial []string `json:"partial,omitempty"`
	// Owed lists the keyspaces that may lack rows which former replicas had not delivered to their owners yet, and which Spans does not
	// cover.
	Owed []string `json:"owed,omitempty"`
	// Lost lists, by keyspace, the tables in which all replicas of some range had lost rows. Earlier versions did not record that.
	Lost map[string][]string `json:"lost,omitempty"`
	// SkippedNodes says that the backup lacks the writes which only nodes that were down had. Earlier versions did not record that.
	SkippedNodes bool `json:"skipped_nodes,omitempty"`
	// Logins holds the settings of operations.Layout.Logins that all nodes had. It is nil if a node or the tool was of version 0.5.0 or
	// earlier.
	Logins map[string]string `json:"logins,omitzero"`
	// RefusesDefaultLogin says that the cluster had logins, and that the default password did not work there.
	RefusesDefaultLogin bool `json:"refuses_default_login,omitempty"`
	// Feeds lists the cluster's change feeds. It has neither their notices nor their progress.
	Feeds []operations.SavedFeed `json:"feeds,omitempty"`
}

// SSTable is an SSTable of a backup.
type SSTable struct {
	operations.SSTable
	Host schema.UUID       `json:"host_id"`
	Sums map[string]string `json:"sha256,omitempty"` // by component
	// dir is set for an SSTable that is in a local folder instead of a store. For such an SSTable, Sizes has only one entry, the total
	// size.
	dir string
	// original is the table that the SSTable was written for, if it is restored under another name. TableID is then the id of the copy.
	original *schema.Table
}

// open opens the SSTable's files in a folder.
func (s *SSTable) open(fsys vfs.FS, dir string, t *schema.Table) (*sstable.Reader, error) {
	d, _, err := sstable.ParseFile(s.file(sstable.CompData))
	if err != nil {
		return nil, err
	}
	return sstable.Open(fsys, dir, d, sstable.OpenOptions{Table: t})
}

func (s *SSTable) folder() string {
	id := s.TableID
	if s.original != nil {
		id = s.original.ID
	}
	return path.Join(sstablesFolder, s.Keyspace, fmt.Sprintf("%s-%x", s.Table, id[:]), s.Host.String(), s.Name+"-"+s.Fingerprint)
}

func (s *SSTable) file(component string) string { return s.Name + "-" + component }
func (s *SSTable) key(component string) string  { return path.Join(s.folder(), s.file(component)) }

func (s *SSTable) size() (n int64) {
	for _, size := range s.Sizes {
		n += size
	}
	return n
}

// Size returns the total size of the backup's SSTables in bytes. SSTables that are shared with other backups count too.
func (m *Manifest) Size() (n int64) {
	for i := range m.SSTables {
		n += m.SSTables[i].size()
	}
	return n
}

// tag is the name of the backup's snapshot on the nodes.
func (m *Manifest) tag() string { return operations.BackupTagPrefix + m.Name + "-" + m.ID }

func (m *Manifest) key(file string) string { return path.Join(backupsFolder, m.Name, file) }

// check returns an error if a name in the manifest is unsafe as part of a path, because the path could then lead outside the intended
// folder.
func (m *Manifest) check() error {
	for _, s := range m.SSTables {
		_, _, err := sstable.ParseFile(s.file(sstable.CompData))
		err = cmp.Or(err, checkName(s.Keyspace), checkName(s.Table), checkName(s.Name), checkName(s.Fingerprint))
		for c := range s.Sizes {
			err = cmp.Or(err, checkName(c))
		}
		if err != nil {
			return err
		}
	}
	return checkName(m.ID)
}

func checkName(name string) error {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+."
	if name == "" || name[0] == '.' || strings.Trim(name, allowed) != "" {
		return fmt.Errorf("invalid name %q: use letters, digits and _-+. and no dot at the start", name)
	}
	return nil
}

// version returns the lowest version of the manifest format whose readers can restore the backup.
func (m *Manifest) version() int {
	switch {
	case slices.ContainsFunc(m.SSTables, func(s SSTable) bool { return s.ByColumn }):
		return 3
	case m.LateExpiry:
		return 2
	}
	return 1
}

// envelope wraps the content of a JSON file in the backup store, and adds a version and a checksum.
type envelope struct {
	Version int             `json:"version"`
	Sum     string          `json:"sha256"`
	Content json.RawMessage `json:"content"`
}

// errDamaged is wrapped by errors about the content of an object.
var errDamaged = errors.New("is damaged")

func putJSON(ctx context.Context, s Store, key string, v any) error {
	version := 1
	if m, ok := v.(*Manifest); ok {
		version = m.version()
	}
	b, err := json.Marshal(v)
	if err == nil {
		b, err = json.Marshal(envelope{version, fmt.Sprintf("%x", sha256.Sum256(b)), b})
	}
	if err != nil {
		return err
	}
	_, err = put(ctx, s, key, int64(len(b)), bytes.NewReader(b))
	return err
}

func getJSON(ctx context.Context, s Store, key string, v any) error {
	r, err := s.Get(ctx, key)
	if err != nil {
		return err
	}
	defer r.Close()
	b, err := io.ReadAll(io.LimitReader(r, maxManifest))
	if err != nil {
		return err
	}
	var e envelope
	switch err := json.Unmarshal(b, &e); {
	case e.Version > manifestVersion:
		return fmt.Errorf("%s has format %d: it needs a newer version of Helenus", key, e.Version)
	case err != nil || e.Sum != fmt.Sprintf("%x", sha256.Sum256(e.Content)) || json.Unmarshal(e.Content, v) != nil:
		return fmt.Errorf("%s %w", key, errDamaged)
	}
	return nil
}

// errNoBackup is wrapped by the error for a name that the store does not have.
var errNoBackup = errors.New("the store has no backup")

// load reads the manifest of a backup, which may be incomplete.
func load(ctx context.Context, s Store, name string) (*Manifest, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	m := &Manifest{Name: name, Complete: true}
	err := getJSON(ctx, s, m.key(manifestFile), m)
	if errors.Is(err, fs.ErrNotExist) {
		m.Complete, err = false, getJSON(ctx, s, m.key(startedFile), m)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w %s", errNoBackup, name)
	}
	return m, cmp.Or(err, m.check())
}

// decodeSchema decodes a list of schema changes, and returns the result of applying them to the schema of a new node.
func decodeSchema(encoded [][]byte) (s *schema.Snapshot, err error) {
	changes := make([]schema.Change, len(encoded))
	for i, b := range encoded {
		if changes[i], err = schema.DecodeChange(b); err != nil {
			return nil, fmt.Errorf("schema: %w", err)
		}
	}
	return schema.Restore(systemSchema(), changes, 0)
}

// systemSchema returns the schema of a new node.
var systemSchema = sync.OnceValue(func() *schema.Snapshot { return schema.NewSnapshot(system.Keyspaces()...) })
