package bulk

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A continued load writes some rows again. Two kinds of writes would then count twice: the increment of a counter, and a list with a
// given write time, whose elements get new positions each time. So the load reads these values first, and writes only what is missing.

// stored reads one column of the current row.
func (j *loadJob) stored(ctx context.Context, of *column) ([]byte, error) {
	if !isQuorum(j.load.Level) {
		return nil, fmt.Errorf("column %s is read before it is written, which needs at least --consistency LOCAL_QUORUM", of.Name)
	}
	res, err := j.out.Execute(ctx, fmt.Sprintf("SELECT %s FROM %v%s LIMIT 1", tableio.Quoted(of.Name), j.load.TableName, of.scope.where), j.withKey(of), true)
	if len(res.Rows) == 0 {
		return nil, err
	}
	return res.Rows[0][0], of.of.Validate(res.Rows[0][0])
}

// setCounters brings the counters of the current row to the values of the file.
func (j *loadJob) setCounters(ctx context.Context) error {
	unlock, err := j.partitions.Take(ctx, j.current.Partition)
	if err != nil {
		return err
	}
	defer unlock()
	for i := j.row.keys; i < len(j.cells) && err == nil; i++ {
		of, wanted := &j.columns[i], j.cells[i].value.Bytes
		if wanted == nil {
			continue
		}
		var old []byte
		if old, err = j.stored(ctx, of); err != nil || bytes.Equal(old, wanted) {
			continue
		}
		if len(old) > 0 {
			wanted = types.AppendInt64(nil, types.Int64(wanted)-types.Int64(old))
		}
		text := fmt.Sprintf("UPDATE %v SET %s = %[2]s + ?%s", j.load.TableName, tableio.Quoted(of.Name), of.scope.where)
		_, err = j.out.Execute(ctx, text, j.withKey(of, wire.Value{Bytes: wanted}), false)
	}
	return err
}

// completeList runs the write "clearing", and then appends those elements that the stored list lacks, in their order.
func (j *loadJob) completeList(ctx context.Context, of *column, clearing tableio.Write, wanted []element) error {
	unlock, err := j.partitions.Take(ctx, j.current.Partition)
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := j.out.Execute(ctx, clearing.Text, clearing.Values, true); err != nil {
		return err
	}
	present, err := j.countElements(ctx, of, wanted[0].time)
	var run [][]byte // missing elements with the same stamp
	for i := 0; i < len(wanted) && err == nil; i++ {
		e := wanted[i]
		if present[string(e.parts[0])]--; present[string(e.parts[0])] < 0 {
			run = append(run, e.parts[0])
		}
		if len(run) > 0 && (i+1 == len(wanted) || wanted[i+1].stamp != e.stamp) {
			w := j.addition(of, e.stamp, run)
			_, err = j.out.Execute(ctx, w.Text, w.Values, false)
			run = nil
		}
	}
	return err
}

// countElements counts the stored elements of a list by their values. In a change, only those with its timestamp count, because the
// application may have added an equal one since.
func (j *loadJob) countElements(ctx context.Context, of *column, timestamp int64) (map[string]int, error) {
	counts := map[string]int{}
	if j.changes == nil {
		list, err := j.stored(ctx, of)
		for _, v := range valuetext.Parts(of.of, list) {
			counts[string(v)]++
		}
		return counts, err
	}
	query := fmt.Sprintf("SELECT %s, writetime(%[1]s) FROM %v%s LIMIT 1", tableio.Quoted(of.Name), j.load.TableName, of.scope.where)
	res, err := j.out.Execute(ctx, query, j.withKey(of), true)
	for _, row := range res.Rows {
		times := valuetext.Parts(expiriesType, row[1])
		for i, v := range valuetext.Parts(of.of, row[0]) {
			if i < len(times) && isSame(times[i], numberOrNull(timestamp)) {
				counts[string(v)]++
			}
		}
	}
	return counts, err
}

// completeByPaths is completeList for a server that takes the paths of elements, which keep them in their order. An application that writes
// to two tables gives one element two paths. So a stored element with another path stands for the wanted one that has its value and the
// nearest write time.
func (j *loadJob) completeByPaths(ctx context.Context, of *column, clearing tableio.Write, wanted []element, paths [][]byte) error {
	query := fmt.Sprintf("SELECT %s, %s FROM %v%s LIMIT 1", tableio.Quoted(of.Name), storedSelector, j.load.TableName, of.scope.where)
	res, err := j.out.Execute(ctx, query, j.withKey(of), true)
	if err != nil {
		return err
	}
	var present []piece
	if len(res.Rows) > 0 {
		row, err := stored.Parse(res.Rows[0][1])
		if err != nil {
			return err
		}
		present = of.piecesOf(res.Rows[0][0], row, of.Name)
	}
	// An element that is older than all wanted ones is about to be cleared.
	oldest := slices.MinFunc(wanted, func(a, b element) int { return cmp.Compare(a.time, b.time) }).time
	present = slices.DeleteFunc(present, func(p piece) bool { return p.time < oldest-1 })

	j.add(clearing.Statement, clearing.Values)
	for _, e := range missingElements(wanted, paths, present) {
		assignment, values := pieceWrite{of: of, path: paths[e.position], to: &piece{value: e.parts[0]}}.assignment()
		w := j.update(of, assignment, e.stamp, values...)
		j.add(w.Statement, w.Values)
	}
	return nil
}

// missingElements returns the wanted elements of a list for which no present one with another path stands.
func missingElements(wanted []element, paths [][]byte, present []piece) []element {
	isStored, isWanted := map[string]bool{}, map[string]bool{}
	for _, p := range present {
		isStored[string(p.path)] = true
	}
	unmatched := map[string][]element{}
	for _, e := range wanted {
		path, value := string(paths[e.position]), string(e.parts[0])
		isWanted[path] = true
		if !isStored[path] {
			unmatched[value] = append(unmatched[value], e)
		}
	}
	matched := map[int]bool{}
	for _, p := range present {
		candidates := unmatched[string(p.value)]
		if isWanted[string(p.path)] || len(candidates) == 0 {
			continue
		}
		distance := func(e element) int64 { return max(e.time-p.time, p.time-e.time) }
		nearest := slices.MinFunc(candidates, func(a, b element) int { return cmp.Compare(distance(a), distance(b)) })
		matched[nearest.position] = true
		unmatched[string(p.value)] = slices.DeleteFunc(candidates, func(e element) bool { return matched[e.position] })
	}
	return sliceutil.Filter(wanted, func(e element) bool { return !matched[e.position] })
}
