package audit

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// Entry is a record of the full query log. Prepared statements appear with their texts.
type Entry struct {
	At                 time.Time
	Version            cql.Version
	Category, Keyspace string
	// Either Query or Batch is set.
	Query *wire.Query
	Batch *wire.Batch
}

// Params returns the parameters of the query or batch.
func (e *Entry) Params() *wire.QueryParams {
	if e.Batch != nil {
		return &e.Batch.QueryParams
	}
	return &e.Query.QueryParams
}

// ErrPartial says that a file ends within a record, as it can while it is written or after a crash.
var ErrPartial = errors.New("the file ends within a record")

// Reader reads a full query log.
type Reader struct {
	// paths lists the files that have not been read yet.
	paths []string
	open  Opener
	file  io.ReadCloser
	in    *bufio.Reader
}

// Opener opens a file of a log, and decrypts it if it is encrypted.
type Opener func(path string) (io.ReadCloser, error)

// NewReader opens the log in a folder, or one of its files.
func NewReader(path string, open Opener) (*Reader, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return &Reader{paths: []string{path}, open: open}, err
	}
	paths, err := list(path, queryPrefix)
	if err == nil && len(paths) == 0 {
		err = fmt.Errorf("%s has no full query log of Helenus", path)
	}
	return &Reader{paths: paths, open: open}, err
}

// Close closes the current file.
func (r *Reader) Close() {
	if r.file != nil {
		// The file was only read, so an error in closing it loses nothing.
		_ = r.file.Close()
		r.file = nil
	}
}

// Next returns the next entry, or nil at the end. After an error it continues with the next file.
func (r *Reader) Next() (*Entry, error) {
	for len(r.paths) > 0 {
		e, err := r.read()
		if err == nil {
			return e, nil
		}
		path := r.paths[0]
		r.paths = r.paths[1:]
		r.Close()
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = ErrPartial
		}
		if !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil, nil
}

func (r *Reader) read() (_ *Entry, err error) {
	if r.file == nil {
		if r.file, err = r.open(r.paths[0]); err != nil {
			return nil, err
		}
		r.in = bufio.NewReader(r.file)
		magic := make([]byte, len(queryMagic))
		n, err := io.ReadFull(r.in, magic)
		if string(magic[:n]) != queryMagic[:n] {
			err = errors.New("this is not a full query log of this version of Helenus")
		}
		if err != nil {
			return nil, err
		}
	}
	var head [headerBytes]byte
	if _, err := io.ReadFull(r.in, head[:]); err != nil {
		return nil, err
	}
	size := int64(binary.BigEndian.Uint32(head[:]))
	if size > maxRecord {
		return nil, errDamaged
	}
	fields, err := io.ReadAll(io.LimitReader(r.in, size))
	switch {
	case err != nil || int64(len(fields)) < size:
		return nil, cmp.Or(err, ErrPartial)
	case crc32.Checksum(fields, castagnoli) != binary.BigEndian.Uint32(head[4:]):
		return nil, errDamaged
	}
	return decodeEntry(fields)
}

var errDamaged = errors.New("a record is damaged")

func decodeEntry(fields []byte) (*Entry, error) {
	r := wire.NewReader(fields)
	e := &Entry{At: time.UnixMicro(r.Long()), Version: cql.Version(r.Byte())}
	op := wire.Opcode(r.Byte())
	e.Category, e.Keyspace = r.String(), r.String()
	var texts [][]byte
	for n := r.Short(); n > 0 && r.Err() == nil; n-- {
		texts = append(texts, r.LongString())
	}
	switch {
	case r.Err() != nil:
	case op == wire.OpQuery:
		e.Query = new(wire.Query)
		return e, e.Query.Decode(r.Rest(), e.Version)
	case op == wire.OpExecute && len(texts) == 1:
		var x wire.Execute
		err := x.Decode(r.Rest(), e.Version)
		e.Query = &wire.Query{Text: texts[0], QueryParams: x.QueryParams}
		return e, err
	case op == wire.OpBatch:
		e.Batch = new(wire.Batch)
		err := e.Batch.Decode(r.Rest(), e.Version)
		for i, it := range e.Batch.Items {
			if !it.Prepared {
				continue
			}
			if len(texts) == 0 {
				return nil, errDamaged
			}
			e.Batch.Items[i], texts = wire.BatchItem{Text: texts[0], Values: it.Values}, texts[1:]
		}
		return e, err
	}
	return nil, errDamaged
}
