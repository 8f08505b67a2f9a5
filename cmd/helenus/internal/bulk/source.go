package bulk

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tablewatch"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// source is a table that helenus update, delete, copy or diff reads, with a session on its server.
type source struct {
	*table
	session *remote.Session
	// id is nil for a view, and so is grace.
	id, grace []byte
	comment   string
	// asking holds a value while a job uses the session.
	asking chan struct{}
}

// openSource describes a table. The caller closes the session.
func openSource(ctx context.Context, s Server, name TableName) (_ *source, err error) {
	if !isQuorum(s.Level) {
		return nil, fmt.Errorf("rows that are read at %v may be stale: give at least --consistency LOCAL_QUORUM", s.Level)
	}
	src, l := &source{asking: make(chan struct{}, 1)}, &Load{Server: s, TableName: name}
	if src.session, err = l.open(ctx); err != nil {
		return nil, err
	}
	const query = "SELECT id, gc_grace_seconds, comment FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?"
	rows, err := src.session.Lookup(ctx, query, name.Keyspace, name.Table)
	if len(rows) > 0 {
		src.id, src.grace, src.comment = rows[0][0], rows[0][1], string(rows[0][2])
		if strings.HasPrefix(src.comment, schema.IncompleteCopy+schema.PastCopy) {
			err = errors.New("this copy is not complete: run its helenus restore again, with the time in the table's comment")
		}
	}
	if err == nil {
		src.table, err = l.readTable(ctx, src.session)
	}
	if err != nil {
		src.session.Close()
		return nil, fmt.Errorf("%v: %w", name, err)
	}
	return src, nil
}

// copiedFrom returns the time of the table's rows, if helenus restore --at has copied them from the given table.
func (s *source) copiedFrom(original TableName) (time.Time, bool) {
	text, found := strings.CutPrefix(s.comment, schema.PastCopy+original.Keyspace+"."+original.Table+" as of ")
	at, err := time.Parse(time.RFC3339Nano, text)
	return at, found && err == nil
}

// watch begins to watch for a TRUNCATE or a DROP of the table. The result "now" is the server's time in microseconds.
func (s *source) watch(ctx context.Context) (w *tablewatch.Watch, now int64, err error) {
	if now, err = s.serverTime(ctx); err != nil {
		return nil, 0, err
	}
	w, err = tablewatch.Begin(ctx, s.session, s.load.Targets, tablewatch.Table{Keyspace: s.load.Keyspace, Name: s.load.Table, ID: s.id}, now)
	return w, now, err
}

// idText returns the table's id as CQL prints it, or "" for a view.
func (s *source) idText() string {
	if len(s.id) != 16 {
		return ""
	}
	return string(types.AppendUUIDText(nil, s.id))
}

func isQuorum(level cql.Consistency) bool {
	return slices.Contains([]cql.Consistency{cql.LocalQuorum, cql.Quorum, cql.EachQuorum, cql.All}, level)
}

// String returns the table's name.
func (t *table) String() string { return t.name }

// find returns the position of a column, or -1.
func (t *table) find(name string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.Name == name })
}

// values returns the positions of the columns outside of the primary key that belong to the given scopes.
func (t *table) values(scopes ...*scope) (positions []int) {
	for i := t.row.keys; i < len(t.columns); i++ {
		if slices.Contains(scopes, t.columns[i].scope) {
			positions = append(positions, i)
		}
	}
	return positions
}

// scopeOf returns the scope that a primary key identifies. A partition that has only static values is read with a null clustering key.
func (t *table) scopeOf(key [][]byte) *scope {
	if t.row.keys > t.partition.keys && key[t.partition.keys] == nil {
		return &t.partition
	}
	return &t.row
}

// gcGrace returns for how long the table keeps its tombstones at least.
func (s *source) gcGrace() time.Duration { return time.Duration(types.Int32(s.grace)) * time.Second }

// checkWritable returns an error unless a write to the table can be repeated and taken back.
func (s *source) checkWritable() error {
	switch {
	case s.id == nil:
		return fmt.Errorf("%v is a view, which follows its table: change that table", s)
	case s.row.insert.Counts:
		return fmt.Errorf("%v has counters, whose writes have no timestamp, and count again if they are repeated", s)
	}
	return nil
}

// checkUnmasked returns an error if the server hides values of the table from the user. A write would then store the masks.
// Each job calls it again after it has read rows, because a mask may be new.
func (s *source) checkUnmasked(ctx context.Context) error {
	s.asking <- struct{}{}
	defer func() { <-s.asking }()
	hidden, err := hiddenColumns(ctx, s.session, s.load.TableName)
	if err == nil && len(hidden) > 0 {
		err = fmt.Errorf("column %s of %v is masked, and the role %s lacks the permission UNMASK", hidden[0], s, s.session.Target.Client.User)
	}
	return err
}

// hiddenColumns returns the columns of a table whose values the server masks for the user. If the server does not tell the user's
// permissions, it returns all masked columns with the error.
func hiddenColumns(ctx context.Context, session *remote.Session, name TableName) ([]string, error) {
	user := session.Target.Client.User
	if user == "" {
		return nil, nil
	}
	masks, err := session.Lookup(ctx, "SELECT column_name FROM system_schema.column_masks WHERE keyspace_name = ? AND table_name = ?", name.Keyspace, name.Table)
	if remote.Refused(err, cql.CodeInvalid) { // older servers have no masks
		return nil, nil
	}
	if len(masks) == 0 {
		return nil, err
	}
	granted, err := session.Lookup(ctx, fmt.Sprintf("LIST UNMASK ON TABLE %v OF %s", name, cql.QuoteIdent(user)))
	if len(granted) > 0 || remote.Refused(err, cql.CodeServer) || remote.Refused(err, cql.CodeInvalid) { // a server without an authorizer answers so, and hides nothing
		return nil, nil
	}
	roles, unlisted := session.Lookup(ctx, "LIST ROLES OF "+cql.QuoteIdent(user))
	if slices.ContainsFunc(roles, func(role [][]byte) bool { return bytes.Equal(role[1], []byte{1}) }) { // a superuser
		return nil, nil
	}
	return sliceutil.Map(masks, func(row [][]byte) string { return string(row[0]) }), cmp.Or(err, unlisted)
}

// isRefusal reports whether the server does not run a statement for this user, however often it is asked.
func isRefusal(err error) bool {
	return remote.Refused(err, cql.CodeInvalid) || remote.Refused(err, cql.CodeSyntax) || remote.Refused(err, cql.CodeUnauthorized)
}

// serverTime returns a timestamp just after the server's clock. It lies between two milliseconds, so that no clock of that unit ties with it.
func (s *source) serverTime(ctx context.Context) (int64, error) {
	rows, err := s.session.Lookup(ctx, "SELECT toUnixTimestamp(now()) FROM system.local")
	if err != nil || len(rows) == 0 || len(rows[0][0]) != 8 {
		return 0, cmp.Or(err, fmt.Errorf("the server of %v does not tell its time", s))
	}
	return (types.Int64(rows[0][0])+1)*1000 + 500, nil
}

// descending reports for each column of the primary key whether its order is reversed.
func (s *source) descending(ctx context.Context) ([]bool, error) {
	rows, err := s.session.Lookup(ctx, "SELECT column_name, clustering_order FROM system_schema.columns WHERE keyspace_name = ? AND table_name = ?",
		s.load.Keyspace, s.load.Table)
	return sliceutil.Map(s.columns[:s.row.keys], func(c column) bool {
		return slices.ContainsFunc(rows, func(r [][]byte) bool { return string(r[0]) == c.Name && string(r[1]) == "desc" })
	}), err
}
