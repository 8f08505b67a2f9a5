package commitlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A journal is a file of records. Each is durable before the next is written:
//
//	header  8 bytes: "HELENUSJ"
//	records uint32 length | uint32 crc32c of offset (uint64), length and body | body
//
// A version record declares the format version that later records may have. Its body is the byte 0xff, the text "format" and the version
// as a uint32. Records before the first version record have V1. Version records are not returned to readers of the journal. The first
// release does not know them, and so refuses a metadata log or manifest that contains one.
//
// Integers are little-endian. An incomplete record at the end of the file was never acknowledged and is cut off. An
// invalid record with a valid one after it is damage.
const (
	journalMagic  = "HELENUSJ"
	journalHeader = 8
	journalRecord = 8
	// EmptyJournalSize is the size of a journal without records, in bytes.
	EmptyJournalSize = journalHeader
	// MaxJournalRecord is the maximum length of a record's body, in bytes.
	MaxJournalRecord = 64 << 20
	// versionRecord is the beginning of the body of a version record.
	versionRecord = "\xffformat"
)

// Journal is a durable log of few, small records. Methods are safe for concurrent use.
type Journal struct {
	mu      longlock.Disk // guards the rest
	file    vfs.File
	end     int64
	version format.Version
	torn    bool // the file may have a part of a failed record after end
	closed  bool
}

// OpenJournal opens or creates the journal with the given file name, and returns its records. The error wraps ErrCorrupt if the file is
// damaged, and is a format.NewerError if its version is unknown.
func OpenJournal(fsys vfs.FS, name string) (*Journal, [][]byte, error) {
	f, err := fsys.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		f, err = fsys.Create(name)
	}
	if err != nil {
		return nil, nil, err
	}
	j := &Journal{file: f, version: format.V1}
	records, err := j.load(fsys, name)
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("open journal %s: %w", name, err), f.Close())
	}
	return j, records, nil
}

// ReadJournal returns the records of the journal with the given file name. It changes nothing, and leaves an incomplete last record in
// place.
func ReadJournal(fsys vfs.FS, name string) ([][]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	records, _, err := (&Journal{file: f, version: format.V1}).read(name)
	if err != nil {
		return nil, fmt.Errorf("read journal %s: %w", name, err)
	}
	return records, nil
}

// read returns the records and the size of the file. The size is 0 if even the header is incomplete.
func (j *Journal) read(name string) (records [][]byte, size int, err error) {
	length, err := j.file.Size()
	if err != nil {
		return nil, 0, err
	}
	b := make([]byte, length)
	if n, err := j.file.ReadAt(b, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	} else if b = b[:n]; n < journalHeader || string(b[:journalHeader]) != journalMagic {
		if n > journalHeader {
			return nil, 0, fmt.Errorf("offset 0: %w", ErrCorrupt)
		}
		return nil, 0, nil
	}
	pos := journalHeader
	for {
		body, ok := parseJournal(b, pos)
		if !ok {
			break
		}
		if v, ok := parseVersion(body); ok {
			if err := format.Check(name, v); err != nil {
				return nil, 0, err
			}
			j.version = max(j.version, v)
		} else {
			records = append(records, body)
		}
		pos += journalRecord + len(body)
	}
	j.end = int64(pos)
	for at := pos + 1; at < len(b); at++ {
		if _, ok := parseJournal(b, at); ok {
			return nil, 0, fmt.Errorf("offset %d: %w", pos, ErrCorrupt)
		}
	}
	return records, len(b), nil
}

func (j *Journal) load(fsys vfs.FS, name string) ([][]byte, error) {
	records, size, err := j.read(name)
	switch {
	case err != nil:
		return nil, err
	case size == 0: // the file was created, but its header was not synced: treat it as empty
		return nil, j.create(fsys, name)
	case int(j.end) < size:
		if err := j.file.Truncate(j.end); err != nil {
			return nil, err
		}
	}
	// The process that wrote the last record, or that put the file here, may have been killed before it synced the file. The caller will
	// act on these records, so make them durable first.
	if err := j.file.Sync(); err != nil {
		return nil, err
	}
	return records, fsys.SyncDir(path.Dir(name))
}

func (j *Journal) create(fsys vfs.FS, name string) error {
	if err := j.file.Truncate(0); err != nil {
		return err
	}
	if _, err := j.file.WriteAt([]byte(journalMagic), 0); err != nil {
		return err
	}
	if err := j.file.Sync(); err != nil {
		return err
	}
	j.end = journalHeader
	return fsys.SyncDir(path.Dir(name))
}

// journalSum returns the checksum of a record at position pos.
func journalSum(pos int64, body []byte) uint32 {
	var b [12]byte
	binary.LittleEndian.PutUint64(b[:], uint64(pos))
	binary.LittleEndian.PutUint32(b[8:], uint32(len(body)))
	return crc32.Update(crc32.Checksum(b[:], castagnoli), castagnoli, body)
}

// parseJournal returns the body of the record at pos. ok is false if there is no valid record.
func parseJournal(b []byte, pos int) (body []byte, ok bool) {
	if len(b)-pos < journalRecord {
		return nil, false
	}
	h := b[pos:]
	n := binary.LittleEndian.Uint32(h)
	if uint64(n) > uint64(len(h)-journalRecord) {
		return nil, false
	}
	body = h[journalRecord : journalRecord+int(n) : journalRecord+int(n)]
	return body, binary.LittleEndian.Uint32(h[4:]) == journalSum(int64(pos), body)
}

func appendVersion(dst []byte, v format.Version) []byte {
	return binary.LittleEndian.AppendUint32(append(dst, versionRecord...), uint32(v))
}

// parseVersion returns the version in a version record; ok is false for other records.
func parseVersion(body []byte) (v format.Version, ok bool) {
	if len(body) != len(versionRecord)+4 || string(body[:len(versionRecord)]) != versionRecord {
		return 0, false
	}
	return format.Version(binary.LittleEndian.Uint32(body[len(versionRecord):])), true
}

// newJournal is the suffix of a journal that is about to replace another.
const newJournal = ".new"

// ReplaceJournal atomically replaces a journal with a new one that holds the given records. The records' format version must be at most v.
// A crash leaves either the old journal or the new one. The old journal must not be used any more, even if the call fails. After an error,
// ReplaceJournal can be called again.
func ReplaceJournal(fsys vfs.FS, name string, v format.Version, records [][]byte) (*Journal, error) {
	f, err := fsys.Create(name + newJournal)
	if err != nil {
		return nil, err
	}
	b := []byte(journalMagic)
	if v > format.V1 {
		b = appendJournalRecord(b, int64(len(b)), appendVersion(nil, v))
	}
	for _, r := range records {
		if len(r) > MaxJournalRecord {
			err = errJournalRecord
		}
		b = appendJournalRecord(b, int64(len(b)), r)
	}
	if err == nil {
		_, err = f.WriteAt(b, 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = fsys.Rename(name+newJournal, name)
	}
	if err == nil {
		err = fsys.SyncDir(path.Dir(name))
	}
	if err != nil {
		err = errors.Join(fmt.Errorf("replace journal %s: %w", name, err), f.Close())
		// A failure is ignored, because a leftover file only wastes space.
		_ = fsys.Remove(name + newJournal)
		return nil, err
	}
	return &Journal{file: f, end: int64(len(b)), version: v}, nil
}

// errJournalRecord is the error for a record above MaxJournalRecord.
var errJournalRecord = errors.New("journal: record is too large")

func appendJournalRecord(dst []byte, pos int64, record []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(record)))
	dst = binary.LittleEndian.AppendUint32(dst, journalSum(pos, record))
	return append(dst, record...)
}

// Size returns the size of the journal in bytes.
func (j *Journal) Size() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.end
}

// Append adds a record and returns when it is durable. After an error the record does not count, and later appends may succeed. But if the
// node crashes before the next append, the failed record may still be in the file.
func (j *Journal) Append(record []byte) error {
	if len(record) > MaxJournalRecord {
		return errJournalRecord
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.appendLocked(record)
}

// Version returns the format version that is recorded in the journal.
func (j *Journal) Version() format.Version {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.version
}

// Carry implements format.Carrier. If the journal is closed it does nothing, because the journal that replaced it
// records the version.
func (j *Journal) Carry(v format.Version) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if v <= j.version || j.closed {
		return nil
	}
	if err := j.appendLocked(appendVersion(nil, v)); err != nil {
		return err
	}
	j.version = v
	return nil
}

func (j *Journal) appendLocked(record []byte) error {
	if j.closed {
		return ErrClosed
	}
	if err := j.cutLocked(); err != nil {
		return fmt.Errorf("journal: %w", err)
	}
	b := appendJournalRecord(make([]byte, 0, journalRecord+len(record)), j.end, record)
	_, err := j.file.WriteAt(b, j.end)
	if err == nil {
		err = j.file.Sync()
	}
	if err != nil {
		j.torn = true
		_ = j.cutLocked() // the next append tries again
		return fmt.Errorf("journal: %w", err)
	}
	j.end += int64(len(b))
	return nil
}

// cutLocked truncates the file to remove the bytes of a failed append. That is enough even after a failed sync, because every earlier
// record had been synced before that append began.
func (j *Journal) cutLocked() error {
	if !j.torn {
		return nil
	}
	err := j.file.Truncate(j.end)
	if err == nil {
		err = j.file.Sync()
	}
	j.torn = err != nil
	return err
}

// Close closes the file. Later appends return ErrClosed.
func (j *Journal) Close() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.closed = true
	return j.file.Close()
}
