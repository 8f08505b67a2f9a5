package parquetfile

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// Joiner makes the footer for a file that is a series of segments. Readers find row groups only through that footer, so the segments' own
// footers may stay between them. An interrupted unload reads those again when it continues.
type Joiner struct{ whole *format.FileMetaData }

// Add takes note of a segment that begins at the given offset of the file.
func (j *Joiner) Add(segment *io.SectionReader, offset int64) error {
	own, err := footerOf(segment)
	if err != nil {
		return fmt.Errorf("the rows at offset %d are damaged: %w", offset, err)
	}
	if j.whole == nil {
		j.whole = new(own)
		j.whole.RowGroups, j.whole.NumRows = []format.RowGroup{}, 0
	}
	for _, g := range own.RowGroups {
		moved := format.RowGroup{NumRows: g.NumRows, TotalByteSize: g.TotalByteSize, TotalCompressedSize: g.TotalCompressedSize, FileOffset: g.FileOffset + offset}
		for _, c := range g.Columns {
			c.MetaData.DataPageOffset += offset // a segment has no dictionaries
			moved.Columns = append(moved.Columns, format.ColumnChunk{MetaData: c.MetaData})
		}
		j.whole.RowGroups, j.whole.NumRows = append(j.whole.RowGroups, moved), j.whole.NumRows+g.NumRows
	}
	return nil
}

// footerOf decodes the footer of a segment. Its length and the room for the magic bytes follow it.
func footerOf(segment *io.SectionReader) (m format.FileMetaData, err error) {
	var length [4]byte
	end := segment.Size() - int64(len(length)+len(magic))
	_, err = segment.ReadAt(length[:], end)
	size := int64(binary.LittleEndian.Uint32(length[:]))
	if err != nil || size > end {
		return m, cmp.Or(err, errors.New("they have no footer"))
	}
	footer := make([]byte, size)
	if _, err = segment.ReadAt(footer, end-size); err == nil {
		err = thrift.Unmarshal(new(thrift.CompactProtocol), footer, &m)
	}
	return m, err
}

// Footer returns the end of the file, which must have at least one segment. The text "omissions" becomes Reader.Omissions.
func (j *Joiner) Footer(omissions string) ([]byte, error) {
	whole := *j.whole
	if omissions != "" {
		whole.KeyValueMetadata = append(slices.Clip(whole.KeyValueMetadata), format.KeyValue{Key: omissionsKey, Value: omissions})
	}
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), &whole)
	return append(binary.LittleEndian.AppendUint32(footer, uint32(len(footer))), magic...), err
}
