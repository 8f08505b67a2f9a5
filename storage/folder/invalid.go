package folder

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"path"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// invalidDir is the subfolder of a table's folder for the writes that the table could not take whole. Each file holds one record, as
// request.EncodeMutations writes it, and is named by the SHA-256 of its content. The engine never reads or deletes these files.
const invalidDir = "invalid"

// SetMutationAside durably keeps the original of a mutation from which values were taken out. It does nothing for any other mutation.
func (r *Root) SetMutationAside(m *request.Mutation) error {
	if m.Fault == nil || m.Fault.Original == nil {
		return nil
	}
	return r.SetRecordAside(m.Table, m.Fault.Original, fmt.Errorf("token %s: %w", r.Partitioner.Format(m.Token), m.Fault.Reason))
}

// SetRecordAside durably keeps a record with a write to the table t, and logs the reason. A record that is already kept is not logged again.
// An engine without files only logs.
func (r *Root) SetRecordAside(t *schema.Table, record []byte, reason error) error {
	name := ""
	if r.Dir != "" {
		dir := path.Join(Dir(r.Dir, t), invalidDir)
		name = path.Join(dir, fmt.Sprintf("%x.mutation", sha256.Sum256(record)))
		r.settingAside.Lock()
		defer r.settingAside.Unlock()
		if vfs.Exists(r.FS, name) {
			return nil
		}
		err := vfs.InOrder(
			func() error { return r.FS.MkdirAll(dir) },
			func() error { return vfs.SyncDirs(r.FS, path.Dir(dir), path.Dir(path.Dir(dir)), r.Dir) },
			func() error { return vfs.ReplaceFile(r.FS, name, record) })
		if err != nil {
			return fmt.Errorf("set an invalid write to %s.%s aside: %w", t.Keyspace, t.Name, err)
		}
	}
	r.Background.Log.ErrorContext(event.Strikes(event.Rows, nil), "A write is set aside, because its table cannot hold all of it",
		slog.String("table", t.Keyspace+"."+t.Name), slog.String("reason", reason.Error()), slog.String("file", name))
	return nil
}
