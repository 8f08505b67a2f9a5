package rowfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/client/script"
)

// csvSource reads the rows of a CSV file.
type csvSource struct {
	*Source
	records csvtext.Reader
	// header is the text of the header without its line end, or "" if the file has none.
	header string
	// taken counts the bytes that were read since the last row began.
	taken int
	// standard says that a row has shown that the file is not in the dialect of COPY TO.
	standard bool
}

func (s *Source) openCSV(text io.Reader) error {
	c := &csvSource{Source: s}
	lines := script.NewLines(readerFunc(func(p []byte) (int, error) {
		if c.taken > s.options.Limit+4*readAhead {
			return 0, valuetext.ErrLargeRow
		}
		n, err := text.Read(p)
		c.taken += n
		return n, err
	}))
	c.records = csvtext.Reader{Limit: s.options.Limit, LimitName: "--max-row-size"}
	first, err := c.firstLine(lines)
	if errors.Is(err, io.EOF) && s.options.Columns == nil {
		return errors.New("it is empty, and lacks even a header")
	} else if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	c.records.Next = func() (string, error) {
		c.records.Next = lines.Next
		return first, err
	}
	c.records.Dialect = standardDialect(s.Format.Delimiter)
	if s.Names, s.Next = s.options.Columns, c.next; s.Names != nil {
		return nil
	}
	c.records.Spaced = csvtext.IsSpaced(first, c.records.Delimiter)
	header, failure := c.records.Read()
	s.Names, c.header = header.Fields, strings.TrimRight(header.Raw, "\r\n")
	return cmp.Or(failure, header.Problem, s.finish(Record{Raw: header.Raw}).Problem)
}

// firstLine returns the first line of the header or the rows, and settles the delimiter.
func (c *csvSource) firstLine(lines script.Lines) (string, error) {
	for ; ; c.records.Line++ {
		c.taken = 0
		line, err := lines.Next()
		named := csvtext.NamedDelimiter(line)
		switch {
		case err != nil:
			return "", err
		case c.records.Line < c.options.SkipLines || strings.Trim(line, ",; \t\r\n") == "":
		case slices.Contains(csvtext.UsualDelimiters, named):
			c.Format.Delimiter = cmp.Or(c.Format.Delimiter, named)
		case c.options.Columns != nil: // only a header shows the delimiter for sure
			return line, nil
		default:
			mostUsed := slices.MaxFunc(csvtext.UsualDelimiters, func(a, b string) int { return strings.Count(line, a) - strings.Count(line, b) })
			c.Format.Delimiter = cmp.Or(c.Format.Delimiter, mostUsed)
			return line, nil
		}
	}
}

func (c *csvSource) next() (Record, error) {
	for {
		c.taken = 0
		line := c.records.Line + 1
		r, err := c.records.Read()
		switch {
		case errors.Is(err, valuetext.ErrLargeRow) || len(r.Raw) > c.options.Limit:
			return Record{}, fmt.Errorf("line %d: %w", line, valuetext.ErrLargeRow)
		case err != nil:
			return Record{}, err
		case r.Swallowed > 0:
			return Record{}, fmt.Errorf("the quotes from line %d on do not match: is the file cut off?", line)
		case r.IsBlank():
			continue
		}
		c.noteDoubts(r)
		rec := c.convert(r)
		if c.mayBeEscaped(r) {
			rec.Problem = cmp.Or(rec.Problem, errMayBeEscaped)
		}
		return c.finish(rec), nil
	}
}

func (c *csvSource) noteDoubts(r csvtext.Record) {
	if !strings.HasSuffix(r.Raw, "\n") && !strings.HasSuffix(r.Raw, "\r") {
		c.Doubts = append(c.Doubts, "its last row has no line end. Check that the file is not cut off")
	}
	const quotesAll = `it quotes all fields, so "" may mean null. It is stored as an empty text, unless you give --null '""'`
	allQuoted := r.Quoted != nil && !slices.Contains(r.Quoted, false) && (c.header == "" || c.header[0] == '"')
	if allQuoted && c.Format.Null == "" && slices.Contains(r.Fields, "") && !slices.Contains(c.Doubts, quotesAll) {
		c.Doubts = append(c.Doubts, quotesAll)
	}
}

var errMayBeEscaped = errors.New("its backslashes look like the escapes of COPY TO. If COPY TO has written the file, load it with COPY FROM. " +
	"Otherwise give --keep-backslashes")

// mayBeEscaped reports whether a row has backslashes, and COPY TO may have written all rows with backslashes so far.
func (c *csvSource) mayBeEscaped(r csvtext.Record) bool {
	if c.standard || c.options.KeepBackslashes || !strings.Contains(r.Raw, `\`) {
		return false
	}
	emptyTexts := 0
	for i, quoted := range r.Quoted {
		if quoted && r.Fields[i] == "" {
			emptyTexts++
		}
	}
	// COPY TO writes a backslash only before a backslash or a quote, and two quotes only for an empty text.
	rest := withoutEscapes.Replace(r.Raw)
	c.standard = r.Problem == nil && (strings.Contains(rest, `\`) || strings.Count(rest, `""`) > emptyTexts)
	return !c.standard
}

var withoutEscapes = strings.NewReplacer(`\\`, "_", `\"`, "_")

func (c *csvSource) convert(r csvtext.Record) Record {
	rec := Record{Line: r.Line, Names: c.Names, Raw: r.Raw, Size: len(r.Raw) + valuetext.DatumBytes*len(c.Names), Problem: r.Problem}
	switch {
	case rec.Problem != nil:
	case len(r.Fields) != len(c.Names):
		rec.Problem = fmt.Errorf("the row has %d fields instead of %d: is it cut off, or is a quote or --delimiter missing?", len(r.Fields), len(c.Names))
	case strings.TrimRight(r.Raw, "\r\n") == c.header || r.Quoted == nil && slices.Equal(r.Fields, c.Names):
		rec.Problem = errors.New("the row only names the columns")
	default:
		rec.Values = c.values(len(c.Names))
		for i, field := range r.Fields {
			quoted := r.Quoted != nil && r.Quoted[i]
			if !quoted && r.Quoted != nil && strings.Contains(field, `\"`) {
				rec.Problem = errors.New("a backslash escapes a quote")
			}
			if null := !quoted && field == c.Format.Null || field == "" && c.Format.Null == quotedEmpty; !null {
				rec.Values[i] = valuetext.Datum{Kind: valuetext.Text, Text: field}
			}
		}
	}
	if rec.Problem != nil && strings.Contains(r.Raw, `\"`) {
		rec.Problem = fmt.Errorf("%w. Standard CSV doubles its quotes; COPY FROM reads the backslashes of cqlsh", rec.Problem)
	}
	return rec
}
