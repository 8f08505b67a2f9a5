package bulk

import (
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// diffJob compares some token ranges. The scans only find suspects, and each of those is read again from both tables. Its tally counts the
// target's rows that no row of the source has claimed, if their key does not tell the source's.
type diffJob struct {
	*comparing
	out *unloadJob
	// other scans the target while the reader of "out" scans the source.
	other              tableio.Reader
	askFrom, askTarget tableio.Link
	// partition is the key of the last partition whose static values were compared.
	partition [][]byte
	lines     [][][]byte
}

func (r *comparing) newJob(j *unloadJob, number int) scanJob {
	from, to := r.from.scanned.load, r.to.scanned.load
	j.reader.Sieve = r.from.scanned.sieve
	other := tableio.Reader{Link: to.link(number), Pager: j.reader.Pager, Sieve: r.to.scanned.sieve}
	return &diffJob{comparing: r, out: j, other: other, askFrom: from.link(number), askTarget: to.link(number)}
}

func (j *diffJob) close() {
	j.other.Close()
	j.askFrom.Close()
	j.askTarget.Close()
}

func (j *diffJob) readRange(ctx context.Context, query int, state []byte) error {
	if j.order != nil {
		return j.merge(ctx, query, state)
	}
	scanned, check := j.from.scanned, j.checkSourceRows
	if query >= len(j.from.queries) {
		scanned, check = j.to.scanned, j.checkTargetRows
		j.out.reader, j.other = j.other, j.out.reader
		defer func() { j.out.reader, j.other = j.other, j.out.reader }()
	}
	return j.out.eachPage(ctx, query, state, scanned.specs, func(rows [][][]byte) (_ [][][]byte, tally int, _ error) {
		j.lines = nil
		rows = sliceutil.Filter(rows, func(row [][]byte) bool { return scanned.passes(row) && scanned.scopeOf(row) == &scanned.row })
		for part := range slices.Chunk(rows, lookupsAtOnce) {
			n, err := check(ctx, part)
			if err != nil {
				return nil, 0, err
			}
			tally += n
		}
		return j.lines, tally, j.checkLines(ctx)
	})
}

// checkLines returns an error if the lines may have masks in place of values.
func (j *diffJob) checkLines(ctx context.Context) error {
	if len(j.lines) == 0 {
		return nil
	}
	return cmp.Or(j.from.scanned.checkUnmasked(ctx), j.to.scanned.checkUnmasked(ctx))
}

// lookupsAtOnce limits the rows that a job has asked for by their keys, and so their memory.
const lookupsAtOnce = 64

// lookUp reads a row for each key. The row is nil if it is missing, and if its key lacks a value.
func lookUp(ctx context.Context, link *tableio.Link, q *selection, s *scope, keys ...[][]byte) ([][][]byte, error) {
	isWhole := func(key [][]byte) bool {
		return !slices.ContainsFunc(key[:s.keys], func(v []byte) bool { return v == nil }) && (q.partition.keys > 1 || len(key[0]) > 0)
	}
	asked := sliceutil.Map(sliceutil.Filter(keys, isWhole), func(key [][]byte) []wire.Value { return bound(key[:s.keys]) })
	results, err := link.ReadAll(ctx, q.byKey(s), asked)
	if err != nil {
		return nil, err
	}
	rows := make([][][]byte, len(keys))
	for i, key := range keys {
		if !isWhole(key) {
			continue
		}
		if len(results[0].Rows) > 0 {
			rows[i] = results[0].Rows[0]
		}
		results = results[1:]
	}
	return rows, nil
}

func sameKey(a, b [][]byte) bool { return slices.EqualFunc(a, b, isSame) }

// agree reports whether two rows have the same values, and the same pieces if those are compared.
func (r *comparing) agree(old, row [][]byte) bool {
	if r.layout.pieces && !haveSamePieces(old[r.from.scanned.storedAt], row[r.to.scanned.storedAt]) {
		return false
	}
	return slices.EqualFunc(r.from.derived, r.to.derived, func(a, b derived) bool { return isSame(old[a.at], row[b.at]) })
}

// targetKey returns the key that a row of the source has in the target.
func (r *comparing) targetKey(old [][]byte) [][]byte {
	return keyOf(old, r.layout.table, r.from.derived)
}

// checkSourceRows looks up rows of the source in the target.
func (j *diffJob) checkSourceRows(ctx context.Context, olds [][][]byte) (tally int, err error) {
	rows, err := lookUp(ctx, &j.askTarget, j.to.looked, &j.layout.row, sliceutil.Map(olds, j.targetKey)...)
	for i := 0; i < len(rows) && err == nil; i++ {
		if rows[i] != nil {
			tally--
		}
		if rows[i] == nil || !j.agree(olds[i], rows[i]) {
			err = j.confirm(ctx, olds[i], j.targetKey(olds[i]))
		}
	}
	return tally, err
}

// checkTargetRows looks for rows of the target that no row of the source becomes.
func (j *diffJob) checkTargetRows(ctx context.Context, rows [][][]byte) (tally int, err error) {
	if j.sourceKey == nil {
		return len(rows), nil
	}
	keys := sliceutil.Map(rows, func(row [][]byte) [][]byte { return sliceutil.Map(j.sourceKey, func(at int) []byte { return row[at] }) })
	olds, err := lookUp(ctx, &j.askFrom, j.from.looked, &j.from.looked.row, keys...)
	for i := 0; i < len(olds) && err == nil; i++ {
		if key := rows[i][:j.layout.row.keys]; olds[i] == nil || !sameKey(j.targetKey(olds[i]), key) {
			err = j.confirm(ctx, keys[i], key)
		}
	}
	return 0, err
}

// readBoth reads a suspect again in a scope of the source and of the target. A row of the source that has another key in the target is nil.
func (j *diffJob) readBoth(ctx context.Context, sourceKey, key [][]byte, inSource, inTarget *scope) (old, row [][]byte, err error) {
	olds, err := lookUp(ctx, &j.askFrom, j.from.looked, inSource, sourceKey)
	if err != nil {
		return nil, nil, err
	}
	rows, err := lookUp(ctx, &j.askTarget, j.to.looked, inTarget, key)
	if err != nil {
		return nil, nil, err
	}
	if old = olds[0]; old != nil && !sameKey(j.targetKey(old)[:inTarget.keys], key[:inTarget.keys]) {
		old = nil
	}
	return old, rows[0], nil
}

// confirm adds the lines for a suspect, if it still differs.
func (j *diffJob) confirm(ctx context.Context, sourceKey, key [][]byte) error {
	if j.layout.pieces {
		return j.confirmPieces(ctx, sourceKey, key)
	}
	t, from := j.layout.table, j.from.looked
	old, row, err := j.readBoth(ctx, sourceKey, key, &from.row, &t.row)
	if err != nil {
		return err
	}
	j.add(j.change(old, row, key, &t.row))
	if len(t.values(&t.partition)) == 0 || sameKey(j.partition, key[:t.partition.keys]) {
		return nil
	}
	if j.order != nil {
		old, row, err = j.readBoth(ctx, sourceKey, key, &from.partition, &t.partition)
	} else if old == nil || row == nil {
		return nil
	}
	if err != nil {
		return err
	}
	j.partition = key[:t.partition.keys]
	j.add(j.change(old, row, key, &t.partition))
	return nil
}

// confirmPieces is confirm for a diff that compares pieces.
func (j *diffJob) confirmPieces(ctx context.Context, sourceKey, key [][]byte) error {
	t, from := j.layout.table, j.from.whole
	compare := func(inSource, inTarget *scope) error {
		olds, unread := lookUp(ctx, &j.askFrom, from, inSource, sourceKey)
		rows, err := lookUp(ctx, &j.askTarget, j.to.whole, inTarget, key)
		if err = cmp.Or(unread, err); err != nil || olds[0] == nil || rows[0] == nil { // a partition with only static values has no row
			return err
		}
		c, leftOut, err := j.changeOfPieces(olds[0], rows[0], key, inTarget)
		if leftOut {
			j.out.segment.kinds[otherTimes]++
		}
		j.add(c)
		return err
	}
	if err := compare(&from.row, &t.row); err != nil || len(t.values(&t.partition)) == 0 || sameKey(j.partition, key[:t.partition.keys]) {
		return err
	}
	j.partition = key[:t.partition.keys]
	return compare(&from.partition, &t.partition)
}

func (j *diffJob) add(c *change) {
	if c == nil {
		return
	}
	j.lines = append(j.lines, j.layout.line(c))
	if c.skipped == "" { // the segment cannot end before it has got these lines
		j.out.segment.kinds[kindsOfChanges[c.kind]]++
	}
}
