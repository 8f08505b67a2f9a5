package csvcopy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/client/script"
)

var usualDelimiters = []string{",", ";", "\t", "|"}

// columnNamed returns the column that a field of a header names, or "".
func (s *source) columnNamed(field string) string {
	if field = strings.TrimSpace(field); slices.Contains(s.columns, field) {
		return field
	}
	if i := slices.IndexFunc(s.columns, func(c string) bool { return strings.EqualFold(c, field) }); i >= 0 {
		return s.columns[i]
	}
	return ""
}

// namesColumns reports whether a row has the name of every column.
func (s *source) namesColumns(rec record) bool {
	return !slices.ContainsFunc(s.columns, func(c string) bool {
		return !slices.ContainsFunc(rec.fields, func(f string) bool { return s.columnNamed(f) == c })
	})
}

// learnDialect detects the file's delimiter, unless the option DELIMITER is given: it picks the delimiter that splits the header into the
// names of all columns. It also detects whether a space follows each delimiter. It returns the header as parsed with these findings.
func (s *source) learnDialect(header record) record {
	delimiters := []string{s.records.delimiter}
	if _, given := s.Options["delimiter"]; !given {
		delimiters = append(delimiters, usualDelimiters...)
	}
	for _, delimiter := range delimiters {
		r := recordReader{dialect: newDialect(delimiter, s.quote, s.escape), next: script.NewLines(strings.NewReader(header.raw)).Next, limit: s.FieldLimit}
		r.spaced = strings.Count(header.raw, delimiter+" ") == strings.Count(header.raw, delimiter)
		if rec, err := r.read(); err == nil && rec.problem == nil && len(s.columns) > 1 && s.namesColumns(rec) {
			s.records.dialect, s.records.spaced = r.dialect, r.spaced
			return rec
		}
	}
	return header
}

// readHeader takes the order of the columns from the header, unless the statement lists the columns. Cassandra's cqlsh ignores the header,
// and so fills the wrong columns if the order differs.
func (s *source) readHeader(rec record) error {
	if rec = s.learnDialect(rec); rec.problem != nil {
		return fmt.Errorf("line %d: %w", rec.line, rec.problem)
	}
	n := len(s.columns)
	if len(rec.fields) < n || strings.Join(rec.fields[n:], "") != "" {
		if len(rec.fields) > 1 {
			s.headerAdvice = ". List the file's columns behind the table's name, and those to leave out also in SKIPCOLS"
		}
		return nil
	}
	named, moved := make([]string, n), ""
	for i := range named {
		if named[i] = s.columnNamed(rec.fields[i]); named[i] != "" && named[i] != s.columns[i] {
			moved = named[i]
		}
	}
	if s.Columns == nil && moved != "" {
		if !s.namesColumns(rec) {
			return fmt.Errorf("its header has %s in another place than the table, and does not name all columns: list them behind the table's name", moved)
		}
		fmt.Fprintf(s.messages, "The header of %s orders the columns as [%s].\n", s.name, strings.Join(named, ", "))
		s.order = named
	}
	s.order = append(slices.Clone(s.order), rec.fields[n:]...)
	return nil
}
