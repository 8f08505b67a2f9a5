package smallfile

import (
	"slices"

	"github.com/helenusdb/helenus/storage/vfs"
)

// Encryption says how a node that has keys treats a file.
type Encryption uint8

const (
	// Renewed files are encrypted, and are rewritten with each new key.
	Renewed Encryption = iota
	// Never is for files without user data, which programs without the key must be able to read.
	Never
	// Once is for files that are encrypted when they are written for the operator, and are never rewritten.
	Once
	// Unmanaged files are treated like those of a stranger: a plain one is neither counted nor rewritten.
	Unmanaged
)

// All lists the small files.
var All []File

// others lists the files that Load and Save do not handle.
var others []File

// Catalogue returns every kind of file of a node, apart from SSTables. If a name matches several, the first one counts.
func Catalogue() []File { return slices.Concat(All, others) }

func declare(f File) File {
	f.Replaced = true
	All = append(All, f)
	return f
}

// declareOther adds a mark, a log or another file with a format of its own to the catalogue, and returns its name.
func declareOther(f File) string {
	others = append(others, f)
	return f.Name
}

// The marks. Each says something by its mere existence, and its owner describes what. InitMark may be created before all other files.
var (
	LockName         = declareOther(File{Name: "node.lock", Encryption: Never, Fresh: true})
	LogLockName      = declareOther(File{Name: vfs.LogMarkName + ".lock", Encryption: Never})
	InitMark         = declareOther(File{Name: "init.pending", Encryption: Never, Fresh: true, Replaced: true})
	InitProgressMark = declareOther(File{Name: "init.progress", Encryption: Never, Replaced: true})
	LostRowsMark     = declareOther(File{Name: "lost-rows.mark", Replaced: true})
	LastCopyMark     = declareOther(File{Name: "last-copy.mark", Encryption: Unmanaged, Replaced: true})
	PausedMark       = declareOther(File{Name: "repairs-paused", Encryption: Unmanaged})
	ReencryptMark    = declareOther(File{Name: "reencrypt.pending", Encryption: Unmanaged})
	AwayMark         = declareOther(File{Name: "disk.away", Encryption: Unmanaged})
	HandOverMark     = declareOther(File{Name: "decommission.done", Encryption: Unmanaged})
	LostLogMark      = declareOther(File{Name: "commitlog.lost", Encryption: Unmanaged})
	_                = declareOther(File{Name: "founded-in-*.mark", Encryption: Unmanaged, Fresh: true})
)

// The logs, the journals, the caches, and what a node writes for its operator.
var (
	MetadataLog = declareOther(File{Name: "metadata.log", Fresh: true, Replaced: true})
	_           = declareOther(File{Name: "*.journal", Replaced: true})
	SavedKeys   = declareOther(File{Name: "keys.cache", Replaced: true})
	SavedRows   = declareOther(File{Name: "rows.cache", Replaced: true})
	_           = declareOther(File{Name: "commitlog-*.log"})
	_           = declareOther(File{Name: "changes-*.log"})
	_           = declareOther(File{Name: "*.hints"})
	Reserve     = declareOther(File{Name: "room.reserve", Encryption: Never})
	_           = declareOther(File{Name: "metadata.log.*", Encryption: Once})
	_           = declareOther(File{Name: "manifest.json.tmp", Encryption: Once})
	_           = declareOther(File{Name: "schema.cql", Encryption: Once})
	_           = declareOther(File{Name: "audit-*.log", Encryption: Once})
	_           = declareOther(File{Name: "audit-*.jsonl", Encryption: Once})
	_           = declareOther(File{Name: "queries-*.fql", Encryption: Once})
	_           = declareOther(File{Name: "*.mutation", Encryption: Once})
)
