package bulk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
)

// sampleRows is the number of rows from which the types of a text file are inferred, and in which a new table's key must be unique.
const sampleRows = 20_000

// Propose returns the statements that create a table for the first file. It needs no server.
func (l *Load) Propose(ctx context.Context) ([]string, error) {
	inputs, err := l.findInputs()
	if err != nil {
		return nil, err
	}
	in, err := l.openInput(ctx, inputs[0])
	if err != nil {
		return nil, err
	}
	defer in.close()
	statements, _, err := l.propose(in)
	return statements, err
}

// sample returns the columns of a file. It also returns some values of each column whose type the file does not declare.
func (l *Load) sample(in *openInput) (names []string, samples map[string][]valuetext.Datum, err error) {
	names, samples = slices.Clone(in.Names), map[string][]valuetext.Datum{}
	add := func(columns []string, values []valuetext.Datum) {
		for i, d := range values {
			if samples[columns[i]] == nil && !slices.Contains(in.Names, columns[i]) {
				names = append(names, columns[i])
			}
			samples[columns[i]] = append(samples[columns[i]], d)
		}
	}
	for size := 0; len(in.ahead) < sampleRows && size < l.Memory/recordCopies; {
		rec, err := in.Next()
		if in.ended = errors.Is(err, io.EOF); in.ended {
			break
		} else if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", in.Path, err)
		}
		if in.ahead, size = append(in.ahead, rec), size+max(rec.Size, valuetext.DatumBytes*len(rec.Values)); in.Types == nil {
			add(rec.Names, rec.Values)
		}
	}
	for i, name := range in.names {
		if valuetext.IndexOfName(names, name) < 0 { // the file's own column goes first
			add(in.names[i:i+1], in.values[i:i+1])
		}
	}
	return names, samples, nil
}

// propose returns the statements that create the table, and the file's names for the columns of its key.
func (l *Load) propose(in *openInput) (statements, keyNames []string, err error) {
	names, samples, err := l.sample(in)
	if err != nil {
		return nil, nil, err
	}
	key, keyColumns, err := primaryKey(l.Key, names)
	p := &proposal{TableName: l.TableName}
	var lines []string
	converter := valuetext.NewConverter(l.Style, l.Read.Limit)
	for i, name := range names {
		isTime := strings.HasSuffix(name, ")") && (strings.HasPrefix(name, "writetime(") || strings.HasPrefix(name, "ttl("))
		if isTime || isUnnamed(name) || l.Read.Skips(name) {
			continue
		}
		var t *types.Type
		isKey := slices.Contains(keyColumns, i)
		if i < len(in.Types) {
			t = in.Types[i]
		} else {
			converter.Rules = valuetext.Rules{Exact: isKey && !l.RoundKeys, Guessed: true}
			t = converter.Infer(samples[name])
		}
		if t = p.declare(t, l.Table+"_"+valuetext.Plain(name)); isKey {
			t, keyNames = t.Freeze(), append(keyNames, name)
		}
		lines = append(lines, fmt.Sprintf("    %s %v,\n", columnName(names, i), t))
	}
	return append(p.statements, fmt.Sprintf("CREATE TABLE %v (\n%s    PRIMARY KEY (%s)\n);", l.TableName, strings.Join(lines, ""), key)), keyNames, err
}

// columnName returns the name in CQL for names[i]. It prefers a form that needs no quotes.
func columnName(names []string, i int) string {
	if plain := valuetext.Plain(names[i]); valuetext.IndexOfName(names, plain) == i {
		return tableio.Quoted(plain)
	}
	return tableio.Quoted(names[i])
}

// primaryKey translates a key such as "(a, b), c" into CQL. It also returns the positions of the key's columns among the names.
func primaryKey(given string, names []string) (key string, columns []int, err error) {
	if !regexp.MustCompile(`^\s*(\([^()]+\)\s*|[^(),]+)(,[^(),]+)*$`).MatchString(given) {
		return "", nil, errors.New("--key takes columns as PRIMARY KEY does, such as 'id' or '(sensor, day), at'")
	}
	key = regexp.MustCompile(`[^(),\s][^(),]*`).ReplaceAllStringFunc(given, func(name string) string {
		i := valuetext.IndexOfName(names, strings.TrimSpace(name))
		if columns = append(columns, i); i < 0 {
			err = fmt.Errorf("--key names %s, but the file has the columns %.500s", name, strings.Join(names, ", "))
			return name
		}
		return columnName(names, i)
	})
	return key, columns, err
}

// proposal collects the user types that a proposed table needs.
type proposal struct {
	TableName
	statements []string
}

// declare returns a copy of t in which each struct of Parquet is a user type, whose name begins with the given one.
func (p *proposal) declare(t *types.Type, name string) *types.Type {
	named := *t
	named.Elems = slices.Clone(t.Elems)
	for i, part := range t.Elems {
		named.Elems[i] = p.declare(part, fmt.Sprint(name, "_", i+1))
	}
	if t.Kind == types.UDT {
		fields := make([]string, len(t.Fields))
		for i := range fields {
			fields[i] = fmt.Sprint(columnName(t.Fields, i), " ", named.Elems[i])
		}
		named.Name = name
		p.statements = append(p.statements, fmt.Sprintf("CREATE TYPE IF NOT EXISTS %v (%s);", TableName{p.Keyspace, name}, strings.Join(fields, ", ")))
	}
	return &named
}
