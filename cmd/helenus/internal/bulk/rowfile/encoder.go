package rowfile

import (
	"bytes"
	"cmp"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/parquetfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Encoder turns rows into segments. A file is a head, any series of segments, and for Parquet a footer. Each segment is compressed by
// itself, so segments can be made in parallel, and a file can be continued after any of them.
type Encoder interface {
	// Add adds rows of valid values to the segment.
	Add(rows [][][]byte) error
	// Take returns the segment, which is valid until the next call of a method, and begins another.
	Take() ([]byte, error)
}

// Layout describes the files that are written.
type Layout struct {
	Format
	Columns []wire.ColumnSpec
	// Scale, Scales, Uniform and PlainTypes are as in parquetfile.Layout. The JSON of a layout identifies an unload, so it omits new fields that are not set.
	Scale      int
	Scales     []int  `json:",omitempty"`
	Uniform    []bool `json:",omitempty"`
	PlainTypes bool   `json:",omitempty"`
	// EscapeFormulas puts an apostrophe before each text in CSV that begins like a formula.
	EscapeFormulas bool `json:",omitempty"`
}

// NewEncoder returns an encoder without rows.
func (l Layout) NewEncoder() Encoder {
	if l.Name == Parquet {
		return parquetfile.NewEncoder(parquetfile.Layout{
			Columns: l.Columns, Compression: l.Compression, Scale: l.Scale, Scales: l.Scales, Uniform: l.Uniform, PlainTypes: l.PlainTypes,
		})
	}
	e := &textEncoder{Layout: l, dialect: standardDialect(l.Delimiter)}
	e.keys = sliceutil.Map(l.Columns, func(c wire.ColumnSpec) []byte { return append(types.AppendJSONString(nil, c.Name), ':') })
	switch l.Compression {
	case "gzip":
		e.compressor = gzip.NewWriter(nil)
	case "zstd":
		e.compressor, _ = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20), zstd.WithZeroFrames(true)) // the options are valid
	}
	return e
}

// Head returns the segment with which each file begins. It has no rows.
func (l Layout) Head() ([]byte, error) {
	e := l.NewEncoder()
	if t, ok := e.(*textEncoder); ok && l.Name == CSV {
		header := t.dialect.AppendRow(nil, len(l.Columns), func(dst []byte, i int) []byte { return t.appendText(dst, []byte(l.Columns[i].Name)) }, nil)
		t.text = append(bytes.TrimSuffix(header, []byte("\r\n")), '\n')
	}
	return e.Take()
}

// textEncoder is the Encoder of CSV and JSON lines.
type textEncoder struct {
	Layout
	dialect csvtext.Dialect
	keys    [][]byte // what precedes each value in JSON
	text    []byte
	packed  bytes.Buffer
	// compressor is nil for a plain file.
	compressor interface {
		io.WriteCloser
		Reset(io.Writer)
	}
}

// Add implements Encoder.
func (e *textEncoder) Add(rows [][][]byte) error {
	appendRow := e.appendJSON
	if e.Name == CSV {
		appendRow = e.appendCSV
	}
	for _, values := range rows {
		e.text = append(appendRow(e.text, values), '\n')
	}
	return nil
}

func (e *textEncoder) appendJSON(dst []byte, values [][]byte) []byte {
	dst = append(dst, '{')
	for i, v := range values {
		dst = append(valuetext.AppendJSON(append(dst, e.keys[i]...), e.Columns[i].Type, v), ',')
	}
	return valuetext.CloseJSON(dst, '}')
}

// appendCSV appends a row. Quotes keep a value apart from null, from a blank line and from a repeated header.
func (e *textEncoder) appendCSV(dst []byte, values [][]byte) []byte {
	for i, v := range values {
		if i > 0 {
			dst = append(dst, e.dialect.Delimiter...)
		}
		c, from := &e.Columns[i], len(dst)
		if valuetext.IsNull(c.Type, v) {
			dst = append(dst, e.Null...)
			continue
		}
		if c.Type.IsString() {
			dst = e.appendText(dst, v)
		} else {
			dst = valuetext.AppendField(dst, c.Type, v)
		}
		dst = e.dialect.Protect(dst, from)
		if field := dst[from:]; len(bytes.TrimSpace(field)) == 0 || string(field) == e.Null || string(field) == c.Name && field[0] != '"' {
			dst = append(slices.Insert(dst, from, '"'), '"')
		}
	}
	return dst
}

func (e *textEncoder) appendText(dst, text []byte) []byte {
	if e.EscapeFormulas && IsFormula(text) {
		dst = append(dst, '\'')
	}
	return append(dst, text...)
}

// IsFormula reports whether a spreadsheet may run a text as a formula. The console has the same rule for its CSV files.
func IsFormula(text []byte) bool {
	if len(text) == 0 || text[0] > '@' && text[0] < utf8.RuneSelf {
		return false
	}
	first, _ := utf8.DecodeRune(bytes.TrimLeftFunc(text, unicode.IsSpace))
	return strings.ContainsRune("=+-@＝＋－＠", first) || strings.IndexByte("\t\r\n", text[0]) >= 0
}

// inert matches a text that begins like a formula, but calls nothing and names no cell: a lone sign, a signed number or a phone number.
var inert = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[=@]?|[-+][-\d\s().,/]*(?:[eE][-+]?\d+|%|(?:x|ext\.?) ?\d+)?)$`)
})

// IsLiveFormula is like IsFormula, but leaves out the texts that are common in ordinary data and cannot do harm.
func IsLiveFormula(text []byte) bool {
	if !IsFormula(text) {
		return false
	}
	text = bytes.TrimSpace(text)
	return IsFormula(text) && !inert().Match(text)
}

// Take implements Encoder.
func (e *textEncoder) Take() ([]byte, error) {
	text := e.text
	if e.text = e.text[:0]; e.compressor == nil {
		return text, nil
	}
	e.packed.Reset()
	e.compressor.Reset(&e.packed)
	_, err := e.compressor.Write(text)
	err = cmp.Or(err, e.compressor.Close())
	return e.packed.Bytes(), err
}
