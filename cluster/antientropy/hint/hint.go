// Package hint implements hinted handoff. A Keeper stores the writes that a node missed and delivers them when it
// returns.
//
// Each target node has its own files, which are flushed periodically. As in Cassandra, a crash loses unflushed hints;
// read repair and repair cover them. A file is deleted after it was fully delivered. Delivering a hint twice is
// harmless.
//
//	file    "HELENUSH", then records
//	record  uint32 length | uint32 crc32c of the body | body
//	body    creation time, in milliseconds since 1970 (8 bytes) | mutations
//
// If a file's format is later than format.V1, its first record is not a hint. The body of that record has 4 bytes, which give the format
// version. Integers are little-endian. Mutations are encoded by request.EncodeMutations.
//
// Within this module, the package may import only cluster/messaging, cql/schema, storage/format, storage/vfs, and small utilities such as
// internal/sliceutil. Source: org.apache.cassandra.hints.
package hint

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	magic      = "HELENUSH"
	recordHead = 8
	// versionBody is the size in bytes of the body of a version record, which states a file's format version. The body of a hint is always
	// longer, so this size identifies a version record.
	versionBody = 4
	suffix      = ".hints"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Body is one hint as it is sent to the target node. It consists of the time at which the hint was made, followed by the mutations.
type Body []byte

// Created decodes a hint. It returns the hint's creation time in milliseconds since 1970, and its mutations. The result "ok" is false if
// the body is malformed.
func (b Body) Created() (ms int64, mutations []byte, ok bool) {
	if len(b) < 8 {
		return 0, nil, false
	}
	return int64(binary.LittleEndian.Uint64(b)), b[8:], true
}

// appendRecord appends a record.
func appendRecord(dst []byte, createdMs int64, mutations []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(8+len(mutations)))
	at := len(dst)
	dst = binary.LittleEndian.AppendUint64(append(dst, 0, 0, 0, 0), uint64(createdMs))
	dst = append(dst, mutations...)
	binary.LittleEndian.PutUint32(dst[at:], crc32.Checksum(dst[at+4:], castagnoli))
	return dst
}

// appendHead appends the file header.
func appendHead(dst []byte, v format.Version) []byte {
	dst = append(dst, magic...)
	if v == format.V1 {
		return dst
	}
	body := binary.LittleEndian.AppendUint32(nil, uint32(v))
	dst = binary.LittleEndian.AppendUint32(dst, versionBody)
	return append(binary.LittleEndian.AppendUint32(dst, crc32.Checksum(body, castagnoli)), body...)
}

// versionOf returns a file's format version. A file with a torn header counts as empty.
func versionOf(fsys vfs.FS, name string) (format.Version, error) {
	h, err := fsys.Open(name)
	if err != nil {
		return 0, err
	}
	defer func() { _ = h.Close() }() // the file was only read, so an error loses nothing
	b := make([]byte, len(magic)+recordHead+versionBody)
	n, err := h.ReadAt(b, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	record := b[len(magic):]
	body := record[recordHead:]
	if n < len(b) || binary.LittleEndian.Uint32(record) != versionBody || binary.LittleEndian.Uint32(record[4:]) != crc32.Checksum(body, castagnoli) {
		return format.V1, nil
	}
	return format.Version(binary.LittleEndian.Uint32(body)), nil
}

// Pattern matches the names of hint files.
const Pattern = "*" + suffix

// This struct describes a file of hints for one target node. The file's name consists of that node's id and a number.
type file struct {
	host schema.UUID
	seq  uint64
	size int64
	// written is the time of the last append. It is zero for a file of an earlier run.
	written time.Time
	// version is the format version of its records.
	version format.Version
	// This flag is true if the file already existed when this node started. The end of such a file may be torn, so nothing is appended to
	// it.
	found bool
	// All hints before this offset in the file have been delivered.
	read int64
	// failedReads counts the consecutive deliveries that could not read the file.
	failedReads int
	// undelivered is set once a hint of the file was too old or unreadable. prefix is asidePrefix after the file was set aside for that.
	undelivered bool
	prefix      string
}

func (f *file) name() string { return fmt.Sprintf("%s%s-%d%s", f.prefix, f.host, f.seq, suffix) }

// parseName parses a file name. ok is false if it is not a hint file.
func parseName(name string) (f file, ok bool) {
	if strings.HasPrefix(name, asidePrefix) {
		f.prefix = asidePrefix
	}
	stem, ok := strings.CutSuffix(name[len(f.prefix):], suffix)
	i := strings.LastIndexByte(stem, '-')
	if !ok || i < 0 || f.host.Parse(stem[:i]) != nil {
		return f, false
	}
	var err error
	f.seq, err = strconv.ParseUint(stem[i+1:], 10, 64)
	return f, err == nil
}

// This function returns the hint files in a folder, sorted by node and then oldest first.
func list(fsys vfs.FS, dir string, withAside bool) ([]file, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var out []file
	for _, n := range names {
		f, ok := parseName(n)
		if !ok || f.prefix != "" && !withAside {
			continue
		}
		info, err := fsys.Stat(path.Join(dir, n))
		if err != nil {
			return nil, err
		}
		if f.version, err = versionOf(fsys, path.Join(dir, n)); err == nil {
			err = format.Check(path.Join(dir, n), f.version)
		}
		if err != nil {
			return nil, err
		}
		f.size, f.found = info.Size, true
		out = append(out, f)
	}
	return out, err
}

// This function reads the next undelivered hints of a file, up to about the given number of bytes. The result "next" is the offset after
// those hints. A damaged record is treated as the end of the file, because the following record cannot be located. A page that has only
// the version record has no hints.
func page(fsys vfs.FS, dir string, f *file, bytes int) (hints []Body, next int64, err error) {
	h, err := fsys.Open(path.Join(dir, f.name()))
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, h.Close()) }()
	at := max(f.read, int64(len(magic)))
	// A power cut can leave a file that is shorter than its header.
	b := make([]byte, min(int64(bytes), max(f.size-at, 0)))
	if n, err := h.ReadAt(b, at); err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	} else if b = b[:n]; n < recordHead {
		return nil, f.size, nil
	}
	// The first record is larger than a page, so read that record whole.
	if need := int64(recordHead) + int64(binary.LittleEndian.Uint32(b)); need > int64(len(b)) && at+need <= f.size {
		b = make([]byte, need)
		if _, err := h.ReadAt(b, at); err != nil && !errors.Is(err, io.EOF) {
			return nil, 0, err
		}
	}
	for first := at; len(b) >= recordHead; {
		n := int64(recordHead) + int64(binary.LittleEndian.Uint32(b))
		if n > int64(len(b)) {
			if at == first { // the file ends within this record; any later record merely belongs to the next page
				return nil, f.size, errDamaged
			}
			break
		}
		body := b[recordHead:n:n]
		// Refuse an empty body, because a run of zeros would otherwise pass as an empty record with a valid checksum.
		if len(body) == 0 || crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(b[4:]) {
			return hints, f.size, errDamaged
		}
		if len(body) != versionBody {
			hints = append(hints, body)
		}
		b, at = b[n:], at+n
	}
	return hints, at, nil
}

var errDamaged = errors.New("a record is damaged: what follows it in the file is lost")
