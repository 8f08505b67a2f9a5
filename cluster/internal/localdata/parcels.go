package localdata

import (
	"log/slog"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Carriers returns the tables whose snapshots carry parcels, in the order in which parcels must leave a data folder. If a crash left only
// the schema's parcel there, the next start could create a new node.
func Carriers(s *schema.Snapshot) []*schema.Table {
	return []*schema.Table{SchemaCarrier(s), NodeCarrier(s)}
}

// SetParcelsAside moves the parcels out of the folders of a node's tables, where a start takes them for the order to restore the whole
// node. If there were any, it logs a warning and returns the text for an operator.
func SetParcelsAside(fsys vfs.FS, dir string, s *schema.Snapshot, log *slog.Logger) (warning string, err error) {
	const text = "The schema and the ring of a snapshot were copied in while the node ran. They are set aside, so that no start returns the node to them"
	var folders []string
	for _, t := range Carriers(s) {
		to, err := snapshot.SetParcelsAside(fsys, dir, t)
		if err != nil {
			return "", err
		}
		if to != "" {
			folders = append(folders, to)
		}
	}
	if len(folders) == 0 {
		return "", nil
	}
	log.Warn(text, slog.Any("folders", folders))
	return text + ": " + strings.Join(folders, ", "), nil
}
