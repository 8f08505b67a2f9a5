package sstable

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// Checksums.db has the checksums that Cassandra's format lacks. Numbers are big-endian:
//
//	uint32  CRC-32C of Statistics.db, which tells the SSTable that the file was made for
//	uint64  length of the uncompressed data
//	        for each of summedComponents: its size as uint64, 0 if it is missing, and the CRC-32C of each indexPage of it
//	uint32  CRC-32C of all before
var summedComponents = [...]string{CompIndex, CompPartitions, CompRows, CompSummary, CompFilter, CompCompression, CompCRC}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksums is the content of Checksums.db.
type checksums struct {
	dataLength int64
	of         map[string]pageSums // by component
}

// pageSums has the size of a file, and four bytes for each of its pages.
type pageSums struct {
	size int64
	sums []byte
}

// readChecksums returns nil if the SSTable has no Checksums.db. So it does if other files have taken its name since, as
// in a restore by a program that does not know the component.
func readChecksums(fsys vfs.FS, dir string, d Descriptor) (*checksums, error) {
	name := d.File(CompChecksums)
	b, err := readSmall(fsys, dir, name, math.MaxInt32)
	if isMissing(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	end := len(b) - 4
	if end < 0 || crc32.Checksum(b[:end], castagnoli) != binary.BigEndian.Uint32(b[end:]) {
		return nil, corrupt(name, 0, "it does not match its own checksum")
	}
	c := cursor{b: b[:end], file: name}
	if own, err := statisticsSum(fsys, dir, d); err != nil || own != c.u32() {
		return nil, err
	}
	s := &checksums{dataLength: c.i64(), of: map[string]pageSums{}}
	for _, component := range summedComponents {
		if size := c.i64(); size > 0 {
			s.of[component] = pageSums{size, c.take(int(min(4*ceilDiv(size, indexPage), math.MaxInt32)))}
		}
	}
	if c.err != nil {
		return nil, c.err
	}
	return s, nil
}

func statisticsSum(fsys vfs.FS, dir string, d Descriptor) (uint32, error) {
	b, err := readSmall(fsys, dir, d.File(CompStatistics), maxStatistics)
	return crc32.Checksum(b, castagnoli), err
}

// sumFiles reads the files of an SSTable and returns the content of its Checksums.db.
func sumFiles(fsys vfs.FS, dir string, d Descriptor, dataLength int64) ([]byte, error) {
	own, err := statisticsSum(fsys, dir, d)
	if err != nil {
		return nil, err
	}
	out := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, own), uint64(dataLength))
	for _, component := range summedComponents {
		at, size := len(out), int64(0)
		out = append(out, make([]byte, 8)...)
		err := readPieces(fsys, dir, d.File(component), func(b []byte) {
			for size += int64(len(b)); len(b) > 0; b = b[min(len(b), indexPage):] {
				out = binary.BigEndian.AppendUint32(out, crc32.Checksum(b[:min(len(b), indexPage)], castagnoli))
			}
		})
		if err != nil && !isMissing(err) {
			return nil, err
		}
		binary.BigEndian.PutUint64(out[at:], uint64(size))
	}
	return binary.BigEndian.AppendUint32(out, crc32.Checksum(out, castagnoli)), nil
}

// readPieces gives a whole file to use, in pieces of indexStep bytes.
func readPieces(fsys vfs.FS, dir, name string, use func([]byte)) error {
	f, err := fsys.Open(path.Join(dir, name))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read
	size, err := f.Size()
	buf := make([]byte, min(size, indexStep))
	for at := int64(0); at < size && err == nil; at += indexStep {
		b := buf[:min(indexStep, size-at)]
		if err = readFull(f, name, b, at); err == nil {
			use(b)
		}
	}
	return err
}

// AddChecksums gives an SSTable a Checksums.db unless it has a sound one. It takes the files as they are, so only damage
// from now on is found that way; Reader.Verify finds the rest. The caller syncs the folder.
func AddChecksums(fsys vfs.FS, dir string, d Descriptor) error {
	if s, err := readChecksums(fsys, dir, d); s != nil || err != nil && !errors.Is(err, ErrCorrupt) {
		return err
	}
	data, err := openData(fsys, dir, d)
	if err != nil {
		return err
	}
	data.close()
	b, err := sumFiles(fsys, dir, d, data.length)
	if err != nil {
		return err
	}
	name := path.Join(dir, d.File(CompChecksums))
	if err := fsys.Remove(name); err != nil && !isMissing(err) { // it may be a link into somebody's folder
		return err
	}
	return vfs.WriteFile(fsys, name, b)
}

// checkedFS opens the components of one SSTable so that each read is compared with their checksums.
type checkedFS struct {
	vfs.FS
	*checksums
}

// Open implements vfs.FS.
func (c checkedFS) Open(name string) (vfs.File, error) {
	f, err := c.FS.Open(name)
	sums, ok := c.of[name[strings.LastIndexByte(name, '-')+1:]]
	if err != nil || !ok {
		return f, err
	}
	return &checkedFile{f, path.Base(name), sums}, nil
}

// checkedFile has the size that it was written with, so a read of a part that was cut off fails too.
type checkedFile struct {
	vfs.File
	name string
	pageSums
}

// Size implements vfs.File.
func (f *checkedFile) Size() (int64, error) { return f.size, nil }

// ReadAt implements io.ReaderAt.
func (f *checkedFile) ReadAt(p []byte, off int64) (int, error) {
	end := off + int64(len(p))
	if end > f.size {
		return 0, io.EOF
	}
	first, pages := off-off%indexPage, p
	if last := min(ceilDiv(end, indexPage)*indexPage, f.size); first != off || last != end {
		pages = make([]byte, last-first)
	}
	if n, err := f.File.ReadAt(pages, first); n < len(pages) {
		return 0, err
	}
	for i := 0; i < len(pages); i += indexPage {
		at := first + int64(i)
		if crc32.Checksum(pages[i:min(i+indexPage, len(pages))], castagnoli) != binary.BigEndian.Uint32(f.sums[4*(at/indexPage):]) {
			return 0, corrupt(f.name, at, "the page does not match %s", CompChecksums)
		}
	}
	if len(pages) != len(p) {
		copy(p, pages[off-first:])
	}
	return len(p), nil
}

// lostFile stands for an index that is missing. Each read finds its end.
type lostFile struct{ vfs.File }

func (lostFile) ReadAt([]byte, int64) (int, error) { return 0, io.EOF }
func (lostFile) Close() error                      { return nil }

// openChecked opens Data.db, and makes the Reader check its other files if the SSTable has checksums.
func (r *Reader) openChecked() (err error) {
	plain := r.fs
	r.sums, err = readChecksums(plain, r.dir, r.desc)
	if err = r.without(err); err != nil {
		return err
	}
	if r.sums != nil {
		r.fs = checkedFS{plain, r.sums}
		if _, ok := r.sums.of[CompCRC]; ok {
			if r.data, err = r.openUncompressed(); r.data != nil || err != nil {
				return err
			}
		}
	}
	// A damaged offset of a chunk fails the checksum of that chunk. So it need not cost the whole table.
	if r.data, err = openData(plain, r.dir, r.desc); err == nil && r.sums != nil && r.data.length != r.sums.dataLength {
		return corrupt(r.data.name, 0, "%d bytes of data, %s says %d", r.data.length, CompChecksums, r.sums.dataLength)
	}
	return err
}

// openUncompressed returns nil if CRC.db is sound. Otherwise it sums the chunks again, if Digest.crc32 vouches for them.
func (r *Reader) openUncompressed() (*dataFile, error) {
	name := r.desc.File(CompCRC)
	damage := readPieces(r.fs, r.dir, name, func([]byte) {})
	if isMissing(damage) {
		damage = corrupt(name, 0, "the file is missing")
	}
	if !errors.Is(damage, ErrCorrupt) {
		return nil, damage
	}
	df := &dataFile{name: r.desc.File(CompData), chunk: indexStep, table: numbers{name: name, width: 4}}
	digest := uint32(0)
	err := readPieces(r.fs, r.dir, df.name, func(b []byte) {
		df.table.memory = binary.BigEndian.AppendUint32(df.table.memory, crc32.ChecksumIEEE(b))
		df.table.count, df.size, digest = df.table.count+1, df.size+int64(len(b)), crc32.Update(digest, crc32.IEEETable, b)
	})
	if err != nil {
		return nil, err
	}
	stored, err := readSmall(r.fs, r.dir, r.desc.File(CompDigest), maxDigest)
	if err != nil || strings.TrimSpace(string(stored)) != strconv.FormatUint(uint64(digest), 10) {
		return nil, errors.Join(damage, err)
	}
	if df.f, err = r.fs.Open(path.Join(r.dir, df.name)); err != nil {
		return nil, err
	}
	df.length, r.flaw = df.size, damage
	return df, nil
}

// verifyChecksums reads the components that Open has taken into memory, which may have been damaged since.
func (r *Reader) verifyChecksums() error {
	for _, component := range [...]string{CompSummary, CompFilter, CompCompression, CompCRC} {
		if r.sums == nil || r.spoilt != nil && (component == CompSummary || component == CompFilter) {
			continue
		}
		if err := readPieces(r.fs, r.dir, r.desc.File(component), func([]byte) {}); err != nil && !isMissing(err) {
			return err
		}
	}
	return nil
}
