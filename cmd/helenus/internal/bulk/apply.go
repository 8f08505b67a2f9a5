package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// replay makes a Load take its file for a change file.
type replay struct {
	// reverts says that the changes are taken back.
	reverts bool
	// grace and truncated are those of the source.
	grace     time.Duration
	truncated int64
	// finish, unless nil, is called when all changes are made, while the load can still be continued.
	finish  func() error
	applied appliedLines
}

// maxChangeLine bounds a line of a change file, which holds a row twice.
const maxChangeLine = 512 << 20

// loadOf returns the Load that replays a change file.
func (r *replay) loadOf(s *source, file, rejects string) *Load {
	r.grace, r.truncated, r.applied.path = s.gcGrace(), s.truncated, file+".applied"
	return &Load{
		Server: s.load.Server, TableName: s.load.TableName, Paths: []string{file}, Rejects: rejects, MaxRejects: -1, replay: r,
		Read: rowfile.ReadOptions{Format: rowfile.Format{Name: rowfile.JSON}, Limit: maxChangeLine},
	}
}

// end is called when the jobs of a load have ended with the given error, or with nil.
func (r *replay) end(g *ledger, err error) error {
	if err == nil && r.finish != nil {
		g.save()
		err = r.finish()
	}
	r.applied.close(err == nil)
	return err
}

// readChange returns the change that a line asks for.
func (r *replay) readChange(from *changeReader, rec *rowfile.Record) (*change, error) {
	c, err := from.read(rec)
	switch {
	case err != nil:
		return nil, fmt.Errorf("line %d: %w", rec.Line, err)
	case c.timestamp == unknown:
	case from.order != nil:
		return nil, fmt.Errorf("%v is transactional, and ignores the timestamps by which later writes would win", from)
	case c.timestamp < r.truncated:
		return nil, fmt.Errorf("%v was truncated after the change, so a write would bring rows back", from)
	case time.Since(time.UnixMicro(c.timestamp)) > r.grace:
		return nil, fmt.Errorf("the change is older than gc_grace_seconds of %v, so a write could bring back what was deleted since", from)
	}
	if r.reverts {
		c.reverse()
	}
	return c, nil
}

var errWrittenMeanwhile = errors.New("the row was written after it was read")

// applyChunk makes the changes of a chunk, or sets their Problem.
func (j *loadJob) applyChunk(ctx context.Context, c *chunk) error {
	j.reset()
	var v verdicts
	var deletions []indexedChange
	for i := 0; i < len(c.records) && v.failure == nil; i++ {
		rec := &c.records[i]
		x, err := j.load.replay.readChange(j.changes, rec)
		j.current.Index = i
		switch {
		case err != nil:
			return err
		case x.skipped != "":
			rec.Problem = errors.New(x.skipped)
		case x.timestamp == unknown:
			v.judge(rec, j.applyConditionally(ctx, x, rec.Line))
		default:
			v.judge(rec, j.addChange(ctx, x))
			if x.kind == deleted && !j.load.replay.reverts {
				deletions = append(deletions, indexedChange{x, i})
			}
		}
	}
	v.send(ctx, j, j.writes, c)
	if err := cmp.Or(ctx.Err(), v.failure); err != nil {
		return err
	}
	return j.completeSurvivors(ctx, c, deletions)
}

// indexedChange is a change with the position of its record in a chunk.
type indexedChange struct {
	*change
	index int
}

// completeSurvivors takes back each deletion that a later write has outlived. That write would otherwise be all that is left of its row.
func (j *loadJob) completeSurvivors(ctx context.Context, c *chunk, deletions []indexedChange) error {
	query := fmt.Sprintf("SELECT %s FROM %v%s", tableio.Quoted(j.columns[0].Name), j.table, j.row.where)
	results, err := j.out.ReadAll(ctx, query, sliceutil.Map(deletions, func(d indexedChange) []wire.Value { return bound(d.key) }))
	if err != nil {
		return err
	}
	j.reset()
	var v verdicts
	for i, d := range deletions {
		if rec := &c.records[d.index]; len(results[i].Rows) > 0 && rec.Problem == nil {
			j.current.Index, rec.Problem = d.index, errWrittenMeanwhile
			d.reverse()
			v.judge(rec, j.addChange(ctx, d.change))
		}
	}
	v.send(ctx, j, j.writes, c)
	return cmp.Or(ctx.Err(), v.failure)
}

func bound(values [][]byte) []wire.Value {
	return sliceutil.Map(values, func(v []byte) wire.Value { return wire.Value{Bytes: v} })
}

// setKey makes the row of a change the current one.
func (j *loadJob) setKey(c *change) (*scope, error) {
	for i, v := range c.key {
		j.cells[i].value = wire.Value{Bytes: v}
	}
	s := j.scopeOf(c.key)
	return s, j.hashKey(s)
}

// cellAt returns the cell that writes a version with a timestamp, at the Unix time "now". A value that has expired meanwhile becomes null.
func cellAt(v version, timestamp, now int64) cell {
	c := cell{times: []int64{timestamp}}
	lasts := len(v.expiry) == 0
	for _, ttl := range v.expiry {
		lasts = lasts || ttl <= 0 || ttl > now
		if ttl > 0 {
			ttl = max(ttl-now, 1)
		}
		c.ttls = append(c.ttls, ttl)
	}
	if lasts {
		c.value.Bytes = v.value
	}
	return c
}

// longestTTL returns the TTL that keeps a row for as long as any of its given columns lasts.
func longestTTL(c *change, columns []int, now int64) int64 {
	longest := int64(unknown)
	for _, i := range columns {
		for _, ttl := range cellAt(c.new[i], unknown, now).ttls {
			longest = longerTTL(longest, ttl)
		}
	}
	return longest
}

// addChange adds the writes that make a change with its timestamp.
func (j *loadJob) addChange(ctx context.Context, c *change) error {
	s, err := j.setKey(c)
	if err != nil {
		return err
	}
	columns, now := c.written(), time.Now().Unix()
	switch c.kind {
	case deleted:
		j.add(j.statement("DELETE FROM "+j.name+" USING TIMESTAMP ?"+s.where), append(bound([][]byte{numberOrNull(c.timestamp)}), bound(c.key)...))
		return nil
	case inserted:
		j.addInsert(&s.timedInsert, s, func(int) bool { return false }, stamp{c.timestamp, longestTTL(c, columns, now)}.values()...)
	}
	var whole []int
	for _, i := range columns {
		x, of := &j.cells[i], &j.columns[i]
		*x = cellAt(c.new[i], c.timestamp, now)
		if x.value.Bytes == nil || (x.isUniform() && !of.isList()) {
			whole = append(whole, i)
		} else if err := j.addElements(ctx, x, of); err != nil {
			return err
		}
	}
	for _, group := range j.groupByStamp(whole) {
		w := j.update(&j.columns[group[0]], j.equalities(group, ", "), j.cells[group[0]].stamp(0), j.valuesOf(group)...)
		j.add(w.Statement, w.Values)
	}
	return nil
}

func (j *loadJob) valuesOf(columns []int) [][]byte {
	return sliceutil.Map(columns, func(i int) []byte { return j.cells[i].value.Bytes })
}

// equalities returns "column = ?" for each of the columns.
func (t *table) equalities(columns []int, separator string) string {
	return strings.Join(sliceutil.Map(columns, func(i int) string { return tableio.Quoted(t.columns[i].Name) + " = ?" }), separator)
}
