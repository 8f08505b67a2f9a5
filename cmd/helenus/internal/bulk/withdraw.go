package bulk

import (
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// withdraw deletes what the changes of a chunk have written after a TRUNCATE or a DROP, on a server that does not refuse such writes. Each
// deletion has the timestamp of its change, so it removes nothing that was written after the command had begun.
func (j *loadJob) withdraw(ctx context.Context, c *chunk, changes []*change) error {
	j.reset()
	keys, written := make([][][]byte, len(changes)), make([]bool, len(j.columns))
	for n, x := range changes {
		if _, err := j.setKey(x); err != nil || x.skipped != "" || x.timestamp == unknown || x.kind == deleted {
			continue
		}
		keys[n] = x.key
		for _, i := range x.written() {
			written[i] = true
		}
	}
	err := j.readBack(ctx, keys, func(i int) bool { return written[i] }, func(n int, stored [][]byte) {
		x := changes[n]
		if stored == nil { // a needless tombstone would hide the row if the table's snapshot is restored
			return
		}
		s, _ := j.setKey(x) // it has succeeded above
		j.current.Index = n
		present := sliceutil.Filter(x.written(), func(i int) bool { return stored[i] != nil })
		if x.kind == inserted {
			j.addDeletion(x, s)
		} else if present != nil {
			j.addDeletion(x, s, present...)
		}
	})
	var v verdicts
	v.send(ctx, j, j.writes, c)
	return cmp.Or(err, v.failure)
}

// withdrawAll withdraws each change that the load has passed on. Cassandra shows a TRUNCATE only at its end, but keeps the writes that
// follow its start.
func (r *loading) withdrawAll(ctx context.Context) error {
	r.printf("Looking for changes that have outlived the table's rows")
	in, err := r.openInput(ctx, r.inputs[0])
	if err != nil {
		return err
	}
	defer in.close()
	j := r.table.newJob(0)
	defer j.out.Close()
	for left := r.passedOn; left > 0; left -= lookupsAtOnce {
		c := &chunk{records: make([]rowfile.Record, min(left, lookupsAtOnce))}
		changes := make([]*change, len(c.records))
		for i := range changes {
			if c.records[i], err = r.nextRow(in); err != nil {
				return err
			}
			if changes[i], err = r.replay.readChange(j.changes, &c.records[i]); err != nil {
				return err
			}
		}
		if err := j.withdraw(ctx, c, changes); err != nil {
			return err
		}
	}
	return nil
}
