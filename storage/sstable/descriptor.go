package sstable

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"sort"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// These are the components of an SSTable. Each constant is the suffix of the component's file name.
const (
	CompData        = "Data.db"
	CompIndex       = "Index.db"
	CompSummary     = "Summary.db"
	CompFilter      = "Filter.db"
	CompStatistics  = "Statistics.db"
	CompCompression = "CompressionInfo.db"
	CompCRC         = "CRC.db"
	CompDigest      = "Digest.crc32"
	CompTOC         = "TOC.txt"
	CompPartitions  = "Partitions.db"
	CompRows        = "Rows.db"
	// CompAttached holds the indexes that the Go package "attached" builds. The file is created and removed with these indexes, so TOC.txt
	// does not list it.
	CompAttached = "Attached.db"
	// CompChecksums holds checksums of the other components. Cassandra has no such component, so TOC.txt does not list it.
	CompChecksums = "Checksums.db"
)

// Version is a format version: two letters, major and minor.
type Version string

// The versions that a Writer writes.
const (
	NB Version = "nb"
	OA Version = "oa"
)

// These are the supported versions. The versions from "ma" to "nb", and "oa", have the format "big". The version "da" has the format
// "bti".
var (
	bigVersions = []Version{"ma", "mb", "mc", "md", "me", "na", "nb", "oa"}
	btiVersions = []Version{"da"}
)

// This method reports whether the version is "na" or later. In these versions, Statistics.db has checksums and names the pending repair
// session, and CompressionInfo.db has a maximum compressed length.
func (v Version) checksums() bool { return v[0] != 'm' }

// hostID says that the statistics contain the id of the host that wrote the SSTable.
func (v Version) hostID() bool { return v == "me" || v != "na" && v[0] != 'm' }

// logLowerBound and logIntervals say which commit log positions the statistics contain.
func (v Version) logLowerBound() bool { return v != "ma" }
func (v Version) logIntervals() bool  { return v[0] != 'm' || v >= "mc" }

// AccurateBounds says that the lowest and highest clustering in the statistics are reliable (CASSANDRA-14861).
func (v Version) AccurateBounds() bool { return v[0] != 'm' || v >= "md" }

// oldFilter says that the words of the Bloom filter are big-endian.
func (v Version) oldFilter() bool { return v[0] == 'm' }

// modern reports whether the version is "oa" or "da". These versions store deletion times as unsigned numbers. Their statistics include
// the covered clusterings, and the first and last key.
func (v Version) modern() bool { return v == "oa" || v == "da" }

// Descriptor identifies an SSTable within its folder. Source: org.apache.cassandra.io.sstable.Descriptor.
type Descriptor struct {
	Version Version
	ID      string // a decimal number, or a time-based UUID in 28 characters
	Format  string // "big" or "bti"
}

// BTI reports whether the SSTable has the trie-indexed format.
func (d Descriptor) BTI() bool { return d.Format == "bti" }

// String returns the common part of the SSTable's file names, such as "nb-1-big".
func (d Descriptor) String() string { return string(d.Version) + "-" + d.ID + "-" + d.Format }

// File returns the file name of a component.
func (d Descriptor) File(component string) string { return d.String() + "-" + component }

// ParseFile splits a file name into descriptor and component. The error for an unknown version wraps ErrVersion.
func ParseFile(name string) (d Descriptor, component string, err error) {
	parts := strings.SplitN(name, "-", 4)
	if len(parts) != 4 || parts[1] == "" || parts[3] == "" || len(parts[0]) != 2 || !isID(parts[1]) {
		return d, "", fmt.Errorf("%q is not the file name of an SSTable", name)
	}
	d = Descriptor{Version: Version(parts[0]), ID: parts[1], Format: parts[2]}
	return d, parts[3], d.check()
}

// check returns an error if the version is not supported.
func (d Descriptor) check() error {
	if d.Format == "big" && slices.Contains(bigVersions, d.Version) || d.Format == "bti" && slices.Contains(btiVersions, d.Version) {
		return nil
	}
	return fmt.Errorf("%s: %w %s of format %s", d, ErrVersion, d.Version, d.Format)
}

func isID(s string) bool {
	return strings.Trim(s, "0123456789abcdefghijklmnopqrstuvwxyz_") == ""
}

// List returns the SSTables in a folder that have a Data.db, sorted by name. It skips other files. An unsupported version
// is an error.
func List(fsys vfs.FS, dir string) ([]Descriptor, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	var found []Descriptor
	for _, name := range names {
		if !strings.HasSuffix(name, "-"+CompData) {
			continue
		}
		d, component, err := ParseFile(name)
		if component != CompData {
			continue
		}
		if err != nil {
			return nil, err
		}
		found = append(found, d)
	}
	sort.Slice(found, func(i, j int) bool { return found[i].String() < found[j].String() })
	return found, nil
}

// maxTOC limits the size of TOC.txt, which lists several components for each storage-attached index.
const maxTOC = 16 << 20

// readTOC returns the components listed in TOC.txt, or nil if that is missing, damaged or incomplete.
func readTOC(fsys vfs.FS, dir string, d Descriptor) ([]string, error) {
	b, err := readSmall(fsys, dir, d.File(CompTOC), maxTOC)
	if isMissing(err) || errors.Is(err, ErrCorrupt) {
		return nil, nil
	}
	components := strings.Fields(string(b))
	if err != nil || !slices.Contains(components, CompData) {
		return nil, err
	}
	return components, nil
}

// Components returns the components of an SSTable that exist on disk. It includes an unknown component only if TOC.txt lists that
// component, and includes TOC.txt only if that file is usable. It returns an error if a component is missing that is required to read the
// SSTable. Source: org.apache.cassandra.io.sstable.format.TOCComponent.
func Components(fsys vfs.FS, dir string, d Descriptor) ([]string, error) {
	listed, err := readTOC(fsys, dir, d)
	if err != nil {
		return nil, err
	}
	need := []string{CompData, CompStatistics, CompIndex}
	if d.BTI() {
		need = []string{CompData, CompStatistics, CompPartitions, CompRows}
	}
	if slices.Contains(listed, CompCompression) {
		need = append(need, CompCompression)
	}
	var there []string
	for _, c := range append(slices.Clone(components[:]), listed...) {
		if slices.Contains(there, c) || strings.Contains(c, "/") || c == CompTOC && listed == nil {
			continue
		}
		_, err := fsys.Stat(path.Join(dir, d.File(c)))
		switch {
		case err == nil:
			there = append(there, c)
		case !isMissing(err):
			return nil, ioError(d.File(c), 0, err)
		case slices.Contains(need, c):
			return nil, corrupt(d.File(c), 0, "the file is missing")
		}
	}
	return there, nil
}

// IsStale reports whether a file of an SSTable has another key than new files get. See vfs.Info.Stale.
func IsStale(fsys vfs.FS, dir string, d Descriptor) bool {
	return slices.ContainsFunc(components[:], func(c string) bool {
		info, err := fsys.Stat(path.Join(dir, d.File(c)))
		return err == nil && info.Stale
	})
}

// WriteTOC writes and syncs the TOC.txt of an SSTable with the given components.
func WriteTOC(fsys vfs.FS, dir string, d Descriptor, components []string) error {
	return vfs.WriteFile(fsys, path.Join(dir, d.File(CompTOC)), contents(components))
}

// contents returns the content of TOC.txt, which also lists TOC.txt itself.
func contents(components []string) []byte {
	all := slices.DeleteFunc(append(slices.Clone(components), CompTOC), func(c string) bool { return c == CompAttached || c == CompChecksums })
	slices.Sort(all)
	return []byte(strings.Join(all, "\n") + "\n")
}
