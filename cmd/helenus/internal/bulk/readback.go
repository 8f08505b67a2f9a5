package bulk

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// The server accepts a write that a newer value or deletion hides. So a read must tell whether a write with an old timestamp has had an effect.

// readBack reads the chosen columns of the rows with the given keys, and passes over a key that is nil. The callback gets the position of each
// key, and a value for each column of the table, or nil if the row is missing.
func (j *loadJob) readBack(ctx context.Context, keys [][][]byte, chosen func(column int) bool, visit func(n int, stored [][]byte)) error {
	for _, s := range []*scope{&j.row, &j.partition} {
		var positions []int
		for n, key := range keys {
			if key != nil && j.scopeOf(key) == s {
				positions = append(positions, n)
			}
		}
		selected := sliceutil.Filter(s.columns, func(i int) bool { return i < s.keys || chosen(i) })
		query := "SELECT " + j.quotedNames(selected) + " FROM " + j.name + s.where + " LIMIT 1"
		for part := range slices.Chunk(positions, lookupsAtOnce) {
			results, err := j.out.ReadAll(ctx, query, sliceutil.Map(part, func(n int) []wire.Value { return bound(keys[n][:s.keys]) }))
			if err != nil {
				return err
			}
			for at, result := range results {
				var stored [][]byte
				for _, row := range result.Rows {
					stored = make([][]byte, len(j.columns))
					for field, i := range selected {
						stored[i] = row[field]
					}
				}
				visit(part[at], stored)
			}
		}
	}
	return nil
}

// sameContent reports whether two values differ at most in their encoding, which a write can change.
func sameContent(t *types.Type, a, b []byte) bool {
	if isSame(a, b) || a == nil || b == nil {
		return isSame(a, b)
	}
	a, invalid := t.Normalize(a)
	b, err := t.Normalize(b)
	return invalid == nil && err == nil && isSame(valuetext.AppendJSON(nil, t, a), valuetext.AppendJSON(nil, t, b))
}

// checkEffects gives a Problem to each record whose change was written with a timestamp, but does not show in its row.
func (j *loadJob) checkEffects(ctx context.Context, c *chunk, changes []*change) error {
	reverts := j.load.replay.reverts
	keys, checked := make([][][]byte, len(changes)), make([][]int, len(changes))
	chosen := make([]bool, len(j.columns))
	for n, x := range changes {
		if c.records[n].Problem != nil || x.timestamp == unknown || x.hasPieces() {
			continue
		}
		// An update has seen that its old values are older than its timestamp. Only a null can stand for a newer deletion.
		checked[n] = sliceutil.Filter(x.written(), func(i int) bool { return reverts || (x.kind == updated && x.old[i].value == nil) })
		if reverts || checked[n] != nil {
			keys[n] = x.key
		}
		for _, i := range checked[n] {
			chosen[i] = true
		}
	}
	return j.readBack(ctx, keys, func(i int) bool { return chosen[i] }, func(n int, stored [][]byte) {
		if reverts {
			c.records[n].Problem = j.revertProblem(changes[n], checked[n], stored)
		} else {
			c.records[n].Problem = j.updateProblem(changes[n], checked[n], stored)
		}
	})
}

var (
	errStaysDeleted = errors.New("the row stays deleted, because its deletion has a later timestamp")
	errRowStays     = errors.New("the row stays, because a write to it has a later timestamp")
)

// revertProblem says how a row differs from what a reversed change has written into the given columns, or returns nil.
func (t *table) revertProblem(c *change, columns []int, stored [][]byte) error {
	switch {
	case c.kind == deleted && stored != nil:
		return errRowStays
	case c.kind == deleted:
		return nil
	case c.kind == inserted && stored == nil && len(columns) == 0:
		return errStaysDeleted
	}
	for _, i := range columns {
		switch want := c.new[i]; {
		case want.isExpiring():
		case stored == nil && want.value != nil:
			return errStaysDeleted
		case stored != nil && !sameContent(t.columns[i].of, want.value, stored[i]):
			return fmt.Errorf("column %s does not have its old value, because a write or deletion has a later timestamp", t.columns[i].Name)
		}
	}
	return nil
}

// updateProblem returns an error if an update has left one of the given columns null. The application may have deleted the whole row.
func (t *table) updateProblem(c *change, columns []int, stored [][]byte) error {
	for _, i := range columns {
		if stored != nil && stored[i] == nil && !c.new[i].isExpiring() {
			return halfChangedError{fmt.Errorf("column %s stays null, because its deletion has a later timestamp", t.columns[i].Name)}
		}
	}
	return nil
}

// isExpiring reports whether some of a value may have expired by now, also by the server's clock.
func (v version) isExpiring() bool {
	const clockLead = 3 // seconds
	return slices.ContainsFunc(v.expiry, func(at int64) bool { return at > 0 && at <= time.Now().Unix()+clockLead })
}
