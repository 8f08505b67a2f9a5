package sstable

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/vfs"
)

// Checksums.db has the checksums that Cassandra's format lacks. Numbers are big-endian:
//
//	uint32  CRC-32C of Statistics.db, which identifies the SSTable that this file belongs to
//	uint64  length of the uncompressed data
//	        for each of summedComponents: its size as uint64, 0 if it is missing, and the CRC-32C of each indexPage of it
//	uint32  CRC-32C of all preceding bytes
var summedComponents = [...]string{CompIndex, CompPartitions, CompRows, CompSummary, CompFilter, CompCompression, CompCRC}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksums is the content of Checksums.db. A nil *checksums means that no component has checksums.
type checksums struct {
	dataLength int64
	sizes      [len(summedComponents)]int64
	own        uint32 // the last four bytes of the file
	// The field "all" gives access to the whole file as an array of four-byte numbers. That works because the size of every field in the
	// file is a multiple of four bytes.
	all numbers
	// The field "lost" says that Checksums.db was damaged or removed after Open. The SSTable is then read without that file.
	lost atomic.Bool
}

// pageSums locates the checksums of a component, one for each of its pages.
type pageSums struct {
	// size is the size of the component, or 0 if the component has no checksums.
	size  int64
	first int // the position of the first checksum in checksums.all
}

// This method returns the position of a component's checksums within Checksums.db.
func (s *checksums) of(component string) pageSums {
	// These sizes are in units of four bytes.
	const head, sizeField = 3, 2
	at := head
	for i := 0; s != nil && i < len(summedComponents); i++ {
		if at += sizeField; summedComponents[i] == component {
			return pageSums{s.sizes[i], at}
		}
		at += int(ceilDiv(s.sizes[i], indexPage))
	}
	return pageSums{}
}

// checksumsOf computes the page checksums of one component from its content b. They stay in memory until the SSTable is closed.
func (r *Reader) checksumsOf(component string, b []byte) *checksums {
	s := &checksums{}
	s.sizes[slices.Index(summedComponents[:], component)] = int64(len(b))
	all := make([]byte, 4*s.of(component).first)
	for page := range slices.Chunk(b, indexPage) {
		all = binary.BigEndian.AppendUint32(all, crc32.Checksum(page, castagnoli))
	}
	s.all.r, s.all.width = r, 4
	s.all.whole.pin(r, &all, int64(cap(all)))
	return s
}

// selfChecked verifies the content b of a Checksums.db against the checksum in its last four bytes, and returns that checksum.
func selfChecked(b []byte, name string) (uint32, error) {
	end := len(b) - 4
	if end < 0 || crc32.Checksum(b[:end], castagnoli) != binary.BigEndian.Uint32(b[end:]) {
		return 0, corrupt(name, 0, "it does not match its own checksum")
	}
	return binary.BigEndian.Uint32(b[end:]), nil
}

// openChecksums opens Checksums.db and sets r.sums. It leaves r.sums nil if that file is missing, or belongs to an earlier SSTable of the
// same name. Such a stale file remains after a restore by a program that does not know this component.
func (r *Reader) openChecksums() error {
	s := &checksums{}
	s.all.r = r
	if err := s.all.open(CompChecksums, 4); isMissing(err) {
		return nil
	} else if err != nil {
		return err
	}
	b, err := s.parse()
	if b == nil {
		s.all.close()
		return err
	}
	s.all.declare()
	s.all.whole.offer(r, &b)
	r.sums = s
	return nil
}

// This method reads Checksums.db and returns its bytes. It returns nil if the file is damaged or belongs to another SSTable.
func (s *checksums) parse() ([]byte, error) {
	n := &s.all
	size, err := n.f.Size()
	if err == nil && (size > math.MaxInt32 || size%4 != 0) {
		err = corrupt(n.name, 0, "it cannot have %d bytes", size)
	}
	if err != nil {
		return nil, err
	}
	n.count = int(size / 4)
	b, err := n.readAll()
	if err == nil {
		s.own, err = selfChecked(*b, n.name)
	}
	if err != nil {
		return nil, err
	}
	c := cursor{b: (*b)[:size-4], file: n.name}
	if c.u32() != n.r.statsSum {
		return nil, nil
	}
	s.dataLength = c.i64()
	for i := range s.sizes {
		s.sizes[i] = max(c.i64(), 0)
		c.take(int(min(4*ceilDiv(s.sizes[i], indexPage), math.MaxInt32)))
	}
	if c.err != nil {
		return nil, c.err
	}
	return *b, nil
}

// reread reads all of Checksums.db again, and checks that it is still the file that was there when the SSTable was opened.
func (s *checksums) reread(n *numbers) (*[]byte, error) {
	b, err := n.readAll()
	if err != nil {
		return nil, err
	}
	own, err := selfChecked(*b, n.name)
	if err == nil && own != s.own {
		err = ioError(n.name, 0, vfs.ErrReplaced)
	}
	return b, err
}

// matches reports whether the i-th number in Checksums.db equals the given checksum.
func (s *checksums) matches(i int, sum uint32, held *numberBlock) (bool, error) {
	if s.lost.Load() {
		return true, nil
	}
	b, err := s.all.from(i, held, s.reread)
	if err == nil && binary.BigEndian.Uint32(b) == sum || err != nil && !isDamage(err) {
		return err == nil, err
	}
	// The mismatch may be caused by damage in Checksums.db itself. A single block of that file cannot be verified, so check the whole
	// file.
	all := s.all.whole.value.Load()
	if all == nil {
		if all, err = s.reread(&s.all); isDamage(err) {
			s.lost.Store(true)
			s.all.r.spoil(err)
			return true, nil
		} else if err != nil {
			return false, err
		}
	}
	return binary.BigEndian.Uint32((*all)[4*i:]) == sum, nil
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

// readPieces reads a whole file, and passes it to the callback in pieces of indexStep bytes.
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

// AddChecksums writes a Checksums.db for an SSTable, unless it has an intact one. It computes the checksums from the files as they are, so
// they reveal only later damage. Reader.Verify finds earlier damage. The caller syncs the folder.
func AddChecksums(fsys vfs.FS, dir string, d Descriptor) error {
	r := &Reader{fs: fsys, place: vfs.Place{FS: fsys, Dir: dir}, dir: dir, desc: d, onDemand: true}
	var err error
	if r.statsSum, err = statisticsSum(fsys, dir, d); err != nil {
		return err
	}
	if err = r.without(r.openChecksums()); err == nil && r.sums == nil {
		err = r.openData()
	}
	if r.closeFiles(); err != nil || r.sums != nil {
		return err
	}
	b, err := sumFiles(fsys, dir, d, r.data.length)
	if err != nil {
		return err
	}
	name := path.Join(dir, d.File(CompChecksums))
	// Remove the old file instead of overwriting it, because it may be a hard link to a file in another folder.
	if err := fsys.Remove(name); err != nil && !isMissing(err) {
		return err
	}
	return vfs.WriteFile(fsys, name, b)
}

// checkedFS is a file system for the components of one SSTable. It verifies each read against the checksums in Checksums.db.
type checkedFS struct {
	vfs.FS
	*checksums
}

// Open implements vfs.FS.
func (c checkedFS) Open(name string) (vfs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return c.checked(f, name[strings.LastIndexByte(name, '-')+1:], path.Base(name)), nil
}

// This method wraps the file f so that each read is verified against Checksums.db. If the component has no checksums, it returns f itself.
func (s *checksums) checked(f vfs.File, component, name string) vfs.File {
	if sums := s.of(component); sums.size > 0 {
		return &checkedFile{f, name, s, sums}
	}
	return f
}

// checkedFile is a component whose reads are verified against Checksums.db. It reports the size recorded there, so reading a part that was
// cut off fails too.
type checkedFile struct {
	vfs.File
	name string
	sums *checksums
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
	var held numberBlock
	for i := 0; i < len(pages); i += indexPage {
		at := first + int64(i)
		sum := crc32.Checksum(pages[i:min(i+indexPage, len(pages))], castagnoli)
		if ok, err := f.sums.matches(f.first+int(at/indexPage), sum, &held); err != nil {
			return 0, err
		} else if !ok {
			return 0, corrupt(f.name, at, "the page does not match %s", CompChecksums)
		}
	}
	if len(pages) != len(p) {
		copy(p, pages[off-first:])
	}
	return len(p), nil
}

// lostFile stands in for an index file that is missing. Every read returns io.EOF.
type lostFile struct{ vfs.File }

func (lostFile) ReadAt([]byte, int64) (int, error) { return 0, io.EOF }
func (lostFile) WillRead(int64, int64)             {}
func (lostFile) Close() error                      { return nil }

// openChecked opens Data.db, and makes the Reader check its other files if the SSTable has checksums.
func (r *Reader) openChecked() error {
	if err := r.without(r.openChecksums()); err != nil {
		return err
	}
	if r.sums != nil {
		r.fs = checkedFS{r.place.FS, r.sums}
	}
	if r.sums.of(CompCRC).size > 0 {
		if err := r.openUncompressed(); r.data != nil || err != nil {
			return err
		}
	}
	// CompressionInfo.db is opened without checking it against Checksums.db. A damaged chunk offset fails the checksum of that one chunk,
	// so it need not make the whole SSTable unreadable.
	err := r.openData()
	if err == nil && r.sums != nil && r.data.length != r.sums.dataLength {
		return corrupt(r.data.name, 0, "%d bytes of data, %s says %d", r.data.length, CompChecksums, r.sums.dataLength)
	}
	return err
}

// openUncompressed checks the CRC.db of an uncompressed SSTable. If that file is intact, it does nothing more. If it is damaged or
// missing, openUncompressed opens Data.db and recomputes the checksums of the chunks.
func (r *Reader) openUncompressed() error {
	name := r.desc.File(CompCRC)
	damage := readPieces(r.fs, r.dir, name, func([]byte) {})
	if isMissing(damage) {
		damage = corrupt(name, 0, "the file is missing")
	}
	if !errors.Is(damage, ErrCorrupt) {
		return damage
	}
	df, err := r.openDataAlone()
	if err != nil {
		return err
	}
	df.length, df.chunk, r.flaw = df.size, indexStep, damage
	df.table.name, df.table.width, df.table.count = name, 4, int(ceilDiv(df.size, indexStep))
	return r.sumChunks(damage)
}

// sumChunks replaces a damaged CRC.db by checksums that it computes from Data.db, and keeps them until the SSTable is closed. It trusts
// Data.db only if that file matches Digest.crc32. Otherwise it returns the error passed as "damage".
func (r *Reader) sumChunks(damage error) error {
	r.rebuilding.Lock()
	defer r.rebuilding.Unlock()
	n := &r.data.table
	if n.whole.value.Load() != nil {
		return nil
	}
	if r.unvouched {
		return damage
	}
	var sums []byte
	digest, size := uint32(0), int64(0)
	err := readPieces(r.fs, r.dir, r.data.name, func(b []byte) {
		sums = binary.BigEndian.AppendUint32(sums, crc32.ChecksumIEEE(b))
		digest, size = crc32.Update(digest, crc32.IEEETable, b), size+int64(len(b))
	})
	if err != nil {
		return err
	}
	stored, err := readSmall(r.fs, r.dir, r.desc.File(CompDigest), maxDigest)
	if err != nil || size != r.data.size || strings.TrimSpace(string(stored)) != strconv.FormatUint(uint64(digest), 10) {
		r.unvouched = err == nil || isDamage(err)
		return errors.Join(damage, err)
	}
	n.whole.pin(r, &sums, int64(len(sums)))
	return nil
}

// verifyChecksums checks the components that are usually kept in memory. Ordinary reads would not notice damage to their files.
func (r *Reader) verifyChecksums() error {
	for _, component := range [...]string{CompSummary, CompFilter, CompCompression, CompCRC} {
		if r.sums == nil || r.Spoilt() != nil && (component == CompSummary || component == CompFilter) {
			continue
		}
		if err := readPieces(r.fs, r.dir, r.desc.File(component), func([]byte) {}); err != nil && !isMissing(err) {
			return err
		}
	}
	return nil
}
