package rowfile

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/parquetfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
)

// ReadOptions say how files are read.
type ReadOptions struct {
	Format
	// Encoding is the name of a code page, or "" for Unicode.
	Encoding string
	// Columns names the fields of a CSV file without a header. SkipLines is the number of lines above the header or the first row.
	Columns   []string
	SkipLines int
	// Skip lists the columns of the file that are not loaded.
	Skip []string
	// Limit is the largest size of a row, in bytes.
	Limit int
	// KeepBackslashes says that no backslash in CSV is an escape of COPY TO.
	KeepBackslashes bool `json:",omitempty"`
}

// Skips reports whether a column of a file is not loaded.
func (o *ReadOptions) Skips(name string) bool { return valuetext.IndexOfName(o.Skip, name) >= 0 }

// Record is one row of a file. It owns its memory.
type Record struct {
	// Line is the line in which the row begins. In Parquet, it is the row's number. Both count from 1.
	Line int
	// Names has the name of each of Values. Records with the same names usually share the slice.
	Names  []string
	Values []valuetext.Datum
	// Raw is the row's text, or "" in Parquet.
	Raw string
	// Size estimates the record's memory, in bytes.
	Size int
	// Problem says why the row cannot be read, or is nil.
	Problem error
}

// Text returns the row as the file has it, or as JSON for Parquet.
func (r *Record) Text() string {
	if r.Raw != "" {
		return strings.TrimRight(r.Raw, "\r\n")
	}
	d := valuetext.Datum{Kind: valuetext.Object}
	for i, name := range r.Names {
		d.Items = append(d.Items, valuetext.Datum{Kind: valuetext.Text, Text: name}, r.Values[i])
	}
	return d.String()
}

// Source is an open file.
type Source struct {
	// Format has the name and the delimiter that were found.
	Format Format
	// Names lists the file's columns. It is nil for JSON, where each row has its own. Types is nil unless the file declares types.
	Names []string
	Types []*types.Type
	// Omissions is as in parquetfile.Reader. It is "" for the other formats.
	Omissions string
	// Next returns the next row, or io.EOF.
	Next func() (Record, error)
	// Position is the number of the file's bytes that have been read.
	Position int64
	// Doubts lists the ways in which the rows so far may have been misread.
	Doubts []string

	options ReadOptions
	closers []func()
	spare   []valuetext.Datum // memory for the values of many records
}

// Open begins to read a file or a pipe. The content shows the compression, and also the format if neither the options nor the name do.
func Open(name string, in io.Reader, o ReadOptions) (*Source, error) {
	s := &Source{Format: o.Named(name), options: o}
	if err := s.open(in); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close frees what the source holds. It does not close the reader that Open has got.
func (s *Source) Close() {
	for _, end := range s.closers {
		end()
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func begins(r *bufio.Reader, prefix string) bool {
	head, _ := r.Peek(len(prefix)) // the next read gets the error again
	return string(head) == prefix
}

// ErrShrunk says that a file has lost rows before they were read.
var ErrShrunk = errors.New("it has shrunk during the load: load it again when it is complete")

// HasShrunk reports whether a file, which may be nil, is smaller than the given size.
func HasShrunk(file *os.File, size int64) bool {
	info, err := file.Stat()
	return err == nil && info.Size() < size
}

func (s *Source) open(in io.Reader) error {
	var size int64
	file, _ := in.(*os.File)
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		size = info.Size()
	}
	raw := bufio.NewReader(readerFunc(func(p []byte) (int, error) {
		n, err := in.Read(p)
		if s.Position += int64(n); errors.Is(err, io.EOF) && HasShrunk(file, size) {
			err = ErrShrunk // the row that was cut must not be taken for the last one
		}
		return n, err
	}))
	content, err := s.decompress(raw)
	switch {
	case err != nil:
		return err
	case begins(content, "PK\x03\x04") || begins(content, "\xfd7zXZ") || begins(content, "\xd0\xcf\x11\xe0"):
		return errors.New("it is an archive or a spreadsheet: unpack it, or save it as CSV")
	case s.Format.Name == Parquet || begins(content, "PAR1\x15"):
		s.Format.Name = Parquet
		if content != raw {
			file = nil
		}
		err = s.openParquet(file, content)
	default:
		err = s.openText(content)
	}
	o := &s.options
	if s.Format.Name != CSV && (o.Delimiter+o.Null != "" || o.Columns != nil) || s.Format.Name == Parquet && (o.Encoding != "" || o.SkipLines > 0) {
		return cmp.Or(err, fmt.Errorf("its format is %s, to which the given flags for CSV do not apply", s.Format.Name))
	}
	return err
}

// decompress returns the content of a compressed file, or else r itself.
func (s *Source) decompress(r *bufio.Reader) (*bufio.Reader, error) {
	explain := func(err error) error {
		if err == nil || errors.Is(err, io.EOF) {
			return err
		}
		return fmt.Errorf("its compressed data are cut off or damaged: %s", err.Error()) // later readers must not take it for an end
	}
	var content io.Reader
	switch head, _ := r.Peek(10); {
	case begins(r, "\x1f\x8b"):
		z, err := gzip.NewReader(r)
		if content = z; err != nil {
			return nil, explain(err)
		}
	case begins(r, "\x28\xb5\x2f\xfd"):
		z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(128<<20))
		if err != nil {
			return nil, explain(err)
		}
		content, s.closers = z, append(s.closers, z.Close)
	case begins(r, "BZh") && bytes.HasSuffix(head, []byte("1AY&SY")):
		content = bzip2.NewReader(r)
	default:
		return r, nil
	}
	var failure error
	return bufio.NewReader(readerFunc(func(p []byte) (n int, err error) {
		if failure == nil {
			n, err = content.Read(p)
			failure = explain(err)
		}
		return n, failure
	})), nil
}

// openParquet reads a regular file in place. Any other content goes through a temporary file, because Parquet is read from its end.
func (s *Source) openParquet(file *os.File, content io.Reader) error {
	var size int64
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		size = info.Size()
	} else {
		if file, err = os.CreateTemp("", "helenus-load-"); err != nil {
			return err
		}
		// Where an open file can be removed, not even a kill leaves it behind.
		os.Remove(file.Name())
		s.closers = append(s.closers, func() { file.Close() }, func() { os.Remove(file.Name()) })
		if size, err = io.Copy(file, content); err != nil {
			return err
		}
	}
	r, err := parquetfile.Open(io.NewSectionReader(file, 0, size), s.options.Limit, func(name string) bool { return !s.options.Skips(name) })
	if err != nil {
		return err
	}
	number := 0
	s.Names, s.Types, s.Omissions = r.Names, r.Types, r.Omissions
	s.Next = func() (rec Record, err error) {
		number++
		rec = Record{Line: number, Names: r.Names, Values: s.values(len(r.Names))}
		rec.Size, err = r.Next(rec.Values)
		s.Position = int64(float64(size) * float64(number) / float64(r.Rows()+1))
		return s.finish(rec), err
	}
	return nil
}

// values returns room for the n values of a record.
func (s *Source) values(n int) (room []valuetext.Datum) {
	if len(s.spare) < n {
		s.spare = make([]valuetext.Datum, max(n, 512))
	}
	room, s.spare = s.spare[:n:n], s.spare[n:]
	return room
}

// finish returns a record whose size is known. Later records share no memory with a large one, because they would keep it alive.
func (s *Source) finish(rec Record) Record {
	if rec.Size > 16<<10 {
		s.spare = nil
	}
	if !utf8.ValidString(rec.Raw) {
		rec.Problem = errors.New("the row is damaged, or is not UTF-8: name the file's encoding, as in --encoding cp1252")
	}
	return rec
}

func (s *Source) openText(content io.Reader) error {
	e, _ := csvtext.Encoding(s.options.Encoding)
	text := bufio.NewReaderSize(csvtext.Decode(content, e), readAhead)
	head, err := text.Peek(512)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if head = bytes.TrimSpace(head); s.Format.Name == JSON || s.Format.Name == "" && bytes.IndexAny(head, "{[") == 0 {
		s.Format.Name = JSON
		return s.openJSON(text)
	}
	s.Format.Name = CSV
	return s.openCSV(text)
}

// readAhead is the size of the buffers for text, in bytes.
const readAhead = 64 << 10
