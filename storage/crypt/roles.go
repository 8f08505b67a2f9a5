package crypt

import (
	"path"
	"strings"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Role says how a file is encrypted and rewritten. It follows from the file's name.
type Role uint8

const (
	// Unknown is the role of a file that the catalogue lacks or calls unmanaged. It is encrypted if the node creates it. But a plain file of this role may
	// belong to the operator, so it is neither counted nor rewritten.
	Unknown Role = iota
	// AlwaysPlain is the role of a file that has no user data, and that programs without the key must be able to read.
	AlwaysPlain
	// SSTable is the role of a component of an SSTable. It is written once, and only a compaction rewrites it.
	SSTable
	// Working is the role of the node's logs, journals and other state. FS.Rewrite gives such a file the present key, even while it is open.
	Working
	// Record is the role of a file that the node has written for the operator, and that it never rewrites.
	Record
)

// catalogue is kept, because each opening of a file needs it.
var catalogue = smallfile.Catalogue()

var roles = map[smallfile.Encryption]Role{
	smallfile.Renewed: Working, smallfile.Never: AlwaysPlain, smallfile.Once: Record, smallfile.Unmanaged: Unknown,
}

// roleOf returns the role of a file. A file that is about to replace another one has the role of that file.
func roleOf(name string) Role {
	base := strings.TrimSuffix(path.Base(name), ".new")
	switch {
	case vfs.IsClutter(base):
		return AlwaysPlain
	case strings.Contains(base, "-big-") || strings.Contains(base, "-bti-"):
		return SSTable
	}
	for _, f := range catalogue {
		if f.Matches(base) {
			return roles[f.Encryption]
		}
	}
	return Unknown
}

// layout returns the layout of a new file of this role.
func (r Role) layout() layout {
	if r == SSTable {
		return pages
	}
	return sectors
}

// needsDurableHeader reports whether a file's header must be on the disk before its first block. A power cut could otherwise keep the
// block and lose the header. A journal would then look like a damaged plain one, and stop the start. And a commit log segment that has lost
// its header to damage could not be told from one that was never synced. Other files are given up if they have no header.
func needsDurableHeader(name string) bool {
	return strings.HasSuffix(name, ".journal") || path.Base(name) == "metadata.log" || isSegment(name)
}

// isSegment reports whether a file is a segment of the commit log.
func isSegment(name string) bool { return strings.HasPrefix(path.Base(name), "commitlog-") }
