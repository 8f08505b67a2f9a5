package parquetfile

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
)

// Reader reads the rows of a file. It holds one page of each column in memory.
type Reader struct {
	// Names lists the file's columns, and Types the CQL type that suits each. A user type among them has no name.
	Names []string
	Types []*types.Type
	// Omissions says what an unload has left out of the file, or is "".
	Omissions string

	file    *parquet.File
	limit   int
	columns []*node
	leaves  []*cursor
	// scales has the column of scales for each of columns, or nil.
	scales []*node
	// group is the number of the next row group, and left counts the unread rows of the current one.
	group int
	left  int64
	assembler
}

// The footer may take half of the limit of a row's size, because it grows when it is decoded. The open pages may take pagesPerRow times
// that limit.
const pagesPerRow = 7

// sparseCodec is a codec that takes zero bytes for empty data. Java's writer leaves a page of only nulls so, although it marks the page
// as compressed.
type sparseCodec struct{ compress.Codec }

// Decode implements compress.Codec.
func (c sparseCodec) Decode(dst, src []byte) ([]byte, error) {
	if len(src) == 0 {
		return dst[:0], nil
	}
	return c.Codec.Decode(dst, src)
}

var codecs = parquet.FileCompressionCodecs(
	sparseCodec{&parquet.Snappy}, sparseCodec{&parquet.Gzip}, sparseCodec{&parquet.Zstd}, sparseCodec{&parquet.Brotli}, sparseCodec{&parquet.Lz4Raw},
)

// Open reads the footer of a file. The limit is the largest size of a row, in bytes. Columns that are not wanted are left out.
func Open(file *io.SectionReader, limit int, wanted func(column string) bool) (r *Reader, err error) {
	defer catchDamage(&err)
	var tail [8]byte
	if _, err := file.ReadAt(tail[:], max(file.Size()-8, 0)); err != nil || string(tail[4:]) != magic {
		return nil, errors.New("it lacks the end of a Parquet file: it is cut off, encrypted, or in another format")
	}
	if size := int64(binary.LittleEndian.Uint32(tail[:])); size > int64(limit/2) {
		return nil, fmt.Errorf("its footer has %d bytes: it is damaged, or needs twice that as --max-row-size", size)
	}
	r = &Reader{limit: limit}
	if r.file, err = parquet.OpenFile(file, file.Size(), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true), codecs); err != nil {
		return nil, fmt.Errorf("it is damaged: %w", err)
	}
	r.Omissions, _ = r.file.Lookup(omissionsKey)
	var declared map[string]string
	described, _ := r.file.Lookup(typesKey)
	_ = json.Unmarshal([]byte(described), &declared) // the files of other tools declare no CQL types
	scales := scalesByColumn(r.file.Root(), declared)
	holdsScales := map[string]bool{}
	for column := range scales {
		holdsScales[ScalesName(column)] = true
	}
	for _, c := range r.file.Root().Columns() {
		if !wanted(c.Name()) || holdsScales[c.Name()] {
			continue
		}
		n, err := newNode(c, nil)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w; --skip-columns leaves it out", c.Name(), err)
		}
		t, err := types.Parse(declared[c.Name()], func(_, _ string) *types.Type { return nil })
		if err != nil {
			t = n.cqlType()
		}
		r.Names, r.Types, r.columns, r.leaves = append(r.Names, c.Name()), append(r.Types, t), append(r.columns, n), append(r.leaves, n.leaves...)
		r.scales = append(r.scales, scales[c.Name()])
		if own := scales[c.Name()]; own != nil {
			r.leaves = append(r.leaves, own.leaves...)
		}
	}
	return r, nil
}

// catchDamage turns a panic into an error. The library panics at some malformed files.
func catchDamage(err *error) {
	if cause := recover(); cause != nil {
		*err = fmt.Errorf("it is damaged: %v", cause)
	}
}

// Rows returns the number of rows in the file.
func (r *Reader) Rows() int64 { return r.file.NumRows() }

// Next stores the next row in values, which has one element for each of Names. It returns the row's size in bytes, or io.EOF.
func (r *Reader) Next(values []valuetext.Datum) (size int, err error) {
	defer catchDamage(&err)
	for r.left <= 0 {
		if err := r.nextGroup(); err != nil {
			return 0, err
		}
	}
	r.left, r.room = r.left-1, r.limit
	for i, n := range r.columns {
		values[i] = r.value(n)
		if r.scales[i] != nil {
			restoreScales(&values[i], r.value(r.scales[i]))
		}
	}
	return r.limit - r.room, r.err
}

func (r *Reader) nextGroup() error {
	for _, c := range r.leaves {
		if c.pages != nil && r.peek(c) != nil {
			return errors.New("it is damaged: a column has more values than rows")
		}
		c.close()
	}
	if r.err != nil || r.group == len(r.file.RowGroups()) {
		return cmp.Or(r.err, io.EOF)
	}
	g, memory := r.file.RowGroups()[r.group], int64(0)
	for _, c := range r.leaves {
		size, err := r.pageMemory(&r.file.Metadata().RowGroups[r.group].Columns[c.column].MetaData)
		if err != nil {
			return fmt.Errorf("it is damaged: the header of a page: %s", err.Error()) // an io.EOF in it is not the end of the rows
		}
		c.pages, memory = g.ColumnChunks()[c.column].Pages(), memory+size
	}
	if memory > pagesPerRow*int64(r.limit) {
		return fmt.Errorf("its pages need %d MiB of memory: write it with smaller row groups, or give --max-row-size %dMiB", memory>>20, memory/pagesPerRow>>20+1)
	}
	r.group, r.left = r.group+1, g.NumRows()
	return nil
}

// pageMemory estimates the bytes that reading a column of one row group takes: its dictionary and its largest page. It reads only the
// headers, because the library would allocate whatever they state.
func (r *Reader) pageMemory(c *format.ColumnMetaData) (int64, error) {
	const valueBytes = 8
	start := c.DataPageOffset
	if c.DictionaryPageOffset > 0 {
		start = c.DictionaryPageOffset
	}
	var dictionary, largest int64
	buffered := bufio.NewReaderSize(nil, 512)
	for at, end := start, start+c.TotalCompressedSize; at < end && c.NumValues > 0; {
		section := io.NewSectionReader(r.file, at, end-at)
		buffered.Reset(section)
		var h format.PageHeader
		if err := thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(buffered)).Decode(&h); err != nil || h.CompressedPageSize < 0 {
			return 0, cmp.Or(err, errors.New("its size is negative"))
		}
		values := max(h.DataPageHeader.V.NumValues, h.DataPageHeaderV2.V.NumValues, h.DictionaryPageHeader.V.NumValues)
		size := max(int64(h.UncompressedPageSize), int64(h.CompressedPageSize), valueBytes*int64(values))
		if h.Type == format.DictionaryPage {
			dictionary += size
		} else {
			largest = max(largest, size)
		}
		read, _ := section.Seek(0, io.SeekCurrent) // cannot fail
		at += read - int64(buffered.Buffered()) + int64(h.CompressedPageSize)
	}
	return dictionary + largest, nil
}
