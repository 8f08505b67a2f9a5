// Package format defines the versions of the file formats in a node's data folder. It also identifies the owner of a
// folder before anything in it is changed. Main types: Version and Folder.
//
// One version number covers all files of a node. It is raised just before the first record or file of a newer format is
// written, not when a newer program opens the folder. Until then, the previous program can still open it.
// storage/DESIGN.md describes how to add a version.
package format

import "fmt"

// Version is a version of the file formats.
type Version uint32

// The versions, and what each introduced. A program can read every version that it knows.
//
//	file                         stores its version in            since
//	commit log segment           its header                       V1
//	journal (metadata, manifest) a record, none for V1            V1
//	hints                        a record, none for V1            V1
//	schema change                its first byte (cql/schema)      V1
//	saved cache                  nowhere: unreadable ones are ignored
//	SSTable                      its name: Cassandra's versions
const (
	V1  Version = 1  // written by the first release
	V2  Version = 2  // moves in the metadata log; several data directories, listed in the file data.directories
	V3  Version = 3  // user functions and aggregates in the schema
	V4  Version = 4  // compact tables, masks, constraints, comments and labels in the schema
	V5  Version = 5  // SASI indexes and index_analyzer in the schema
	V6  Version = 6  // a live migration in the metadata log
	V7  Version = 7  // expiry times after 2038, which earlier programs would cut short
	V8  Version = 8  // transactional tables in the schema, and the votes on their transactions
	V9  Version = 9  // encrypted files (storage/crypt)
	V10 Version = 10 // change feeds in the metadata log, and their notices (storage/notice)
	V11 Version = 11 // change feeds with altered tables, chosen columns, a topic prefix, expiries or exact keys
	V12 Version = 12 // joint moves in the metadata log (cluster/metadata/joint.go), records of single repairs, and analyzers other than STANDARD
	V13 Version = 13 // ColumnCompressor in the schema and in SSTables (storage/internal/columnar), and analyzers with the filters of a language
	V14 Version = 14 // materialized views that filter by a tuple of columns
	V15 Version = 15 // columns of Thrift's classes that sort as in Cassandra (types.Type.OwnOrder), and schema.View.OneForm

	// Newest is the latest version that this program knows.
	Newest = V15
)

// NewerError says that a file or folder has a version that this program does not know.
type NewerError struct {
	Name    string // name of the file or folder
	Version Version
}

func (e *NewerError) Error() string {
	return fmt.Sprintf("%s was written by a newer Helenus (format %d, this one knows up to %d) and was not changed: start it with that version or a later one",
		e.Name, e.Version, Newest)
}

// Check returns a NewerError if this program does not know version v.
func Check(name string, v Version) error {
	if v > Newest {
		return &NewerError{name, v}
	}
	return nil
}
