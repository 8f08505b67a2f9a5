package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/keylock"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// table is the table of a load, with the statements that write to it. All jobs share it.
type table struct {
	load *Load
	// name is the table's name in a statement.
	name string
	// columns begins with the primary key.
	columns []column
	// fields lists the names that a file's columns may have. Each of the table's columns has one for each aspect.
	fields []string
	// A row that has only static values is written in the scope "partition", and any other in the scope "row".
	row, partition scope
	// partitions keeps two jobs from reading and then changing the same partition. Its keys are hashes with the given seed.
	partitions keylock.Set[uint64]
	seed       maphash.Seed
	// accepted counts the writes that the server has accepted from all jobs.
	accepted atomic.Int64
	// order is nil unless the table is transactional.
	order *writeOrder
	// guessed says that this command has created the table, in this run or in an earlier one, with types that it has guessed.
	guessed bool
}

// The aspects of a column that a file can hold.
const (
	aspectValue = iota
	aspectWriteTime
	aspectTTL
	aspects
)

type column struct {
	remote.Column
	of    *types.Type
	scope *scope
	// multiCell says that each element or field has a write time of its own. The protocol's types do not tell that.
	multiCell bool
}

func (c *column) isList() bool { return c.multiCell && c.of.Kind == types.List }

// scope is a row or the static part of a partition.
type scope struct {
	// keys is the number of key columns that identify it, and where is the clause that has a marker for each.
	keys  int
	where string
	// insert has a marker for each of these columns. timedInsert also has markers for the timestamp and the TTL.
	columns             []int
	insert, timedInsert tableio.Statement
}

func (l *Load) readTable(ctx context.Context, session *remote.Session) (*table, error) {
	listed, err := session.Columns(ctx, l.Keyspace, l.Table)
	if err != nil {
		return nil, err
	}
	names := sliceutil.Map(listed, func(c remote.Column) string { return c.Name })
	specs, err := l.resultColumns(ctx, "SELECT "+tableio.Quoted(names...)+" FROM "+l.TableName.String())
	if err != nil || len(specs) != len(listed) {
		return nil, cmp.Or(err, errors.New("the server describes other columns than the table has"))
	}
	t := &table{load: l, name: l.TableName.String(), seed: maphash.MakeSeed()}
	for i, c := range listed {
		of, times := specs[i].Type, timeColumns(c.Name)
		multiCell := (of.IsCollection() || of.Kind == types.UDT) && !strings.HasPrefix(c.Type, "frozen<")
		t.columns, t.fields = append(t.columns, column{c, of, &t.row, multiCell}), append(t.fields, c.Name, times[0], times[1])
		// A compact table without clustering columns calls its columns static.
		if c.Kind == remote.Static && slices.ContainsFunc(listed, func(c remote.Column) bool { return c.Kind == remote.Clustering }) {
			t.columns[i].scope = &t.partition
		}
	}
	t.row = t.newScope(func(column) bool { return true })
	t.partition = t.newScope(func(c column) bool { return c.Kind == remote.PartitionKey || c.Kind == remote.Static })
	if t.row.insert.Counts && l.DeleteNulls {
		return nil, errors.New("--delete-nulls does not go with counters, because a deleted counter cannot be used again")
	}
	t.order, err = newWriteOrder(ctx, session, t)
	return t, err
}

func (t *table) newScope(has func(column) bool) (s scope) {
	var names, conditions []string
	for i, c := range t.columns {
		if !has(c) {
			continue
		}
		s.columns, names = append(s.columns, i), append(names, c.Name)
		if s.insert.Sets(c.Column); c.IsKey() {
			conditions = append(conditions, tableio.Quoted(c.Name)+" = ?")
		}
	}
	s.keys, s.where = len(conditions), " WHERE "+strings.Join(conditions, " AND ")
	s.insert.Text = fmt.Sprintf("INSERT INTO %v (%s) VALUES (?%s)", t.load.TableName, tableio.Quoted(names...), strings.Repeat(", ?", len(names)-1))
	s.timedInsert = s.insert
	s.timedInsert.Text += usingTimes
	return s
}

const usingTimes = " USING TIMESTAMP ? AND TTL ?"

// match returns the position in t.fields of each column of a file, and then of each column that its folders state. It returns -1 for a
// column that is not loaded.
func (t *table) match(ofFile []string, from *input) (fields []int, err error) {
	for n, name := range slices.Concat(ofFile, from.names) {
		i := valuetext.IndexOfName(t.fields, name)
		switch {
		case t.load.Read.Skips(name), i >= 0 && t.load.Read.Skips(t.columns[i/aspects].Name), i >= 0 && n >= len(ofFile) && slices.Contains(fields, i):
			i = -1
		case i < 0 && n >= len(ofFile)+len(from.names)-from.outer:
		case i < 0 && isUnnamed(name):
			t.load.warnOnce("a column without a name, such as the index of pandas, is left out")
		case i < 0:
			advice := "--skip-columns leaves it out"
			if !slices.ContainsFunc(ofFile, func(name string) bool { return valuetext.IndexOfName(t.fields, name) >= 0 }) {
				advice = "CSV needs a header or --columns, and --skip-lines passes a title above the header"
			}
			return nil, fmt.Errorf("table %v has no column %.60q: %s", t.load.TableName, name, advice)
		case slices.Contains(fields, i):
			return nil, fmt.Errorf("it has the column %s twice", t.fields[i])
		case i%aspects != aspectValue && (t.load.DeleteNulls || t.row.insert.Counts || t.columns[i/aspects].IsKey()):
			return nil, fmt.Errorf("the column %s cannot apply to a key or a counter, or with --delete-nulls: --skip-columns leaves it out", name)
		}
		fields = append(fields, i)
	}
	for i, c := range t.columns[:t.partition.keys] {
		if !slices.Contains(fields, i*aspects) {
			return nil, fmt.Errorf("it lacks the column %s of the primary key", c.Name)
		}
	}
	return fields, nil
}

func isUnnamed(column string) bool {
	return strings.TrimSpace(column) == "" || strings.HasPrefix(column, "__index_level_")
}
