package sstable

import (
	"fmt"
	"path"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// CheckNames returns an error if a folder has a Data.db that List skips, such as one with a name from before Cassandra 2.2. Call it before
// importing the SSTables of a folder. Otherwise the import would silently miss the rows of such a file.
func CheckNames(fsys vfs.FS, dir string) error {
	names, err := fsys.List(dir)
	for _, name := range names {
		if _, component, _ := ParseFile(name); component != CompData && strings.HasSuffix(name, "-"+CompData) && !vfs.IsClutter(name) &&
			!strings.HasPrefix(name, KeptPrefix) {
			return fmt.Errorf("%s has no name of Cassandra 3.0 or later: run nodetool upgradesstables there first, or move the file away", path.Join(dir, name))
		}
	}
	return err
}

// KeptPrefix is put before the names of a dropped table's files if the DROP could not take a snapshot. With this prefix, the files are no
// longer recognised as SSTables.
const KeptPrefix = "dropped."

// VoidReason is the text that tells a user why an SSTable was left out, for the SSTables that the function Void returns.
const VoidReason = "a transaction log says that it is unfinished, or that a compaction has replaced it"
