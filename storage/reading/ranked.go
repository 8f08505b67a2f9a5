package reading

import (
	"bytes"
	"cmp"
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// best serves a ranked read. It returns the best rows or their briefs, and reports the statistics of the words.
func (a *attachedRead) best() (row.Iterator, error) {
	r := a.read
	var leaders *sai.Leaders
	for i := 0; i < len(r.Keys) || i == 0 && r.Keys == nil; i++ {
		one := *a
		if len(r.Keys) > 1 {
			one.read = new(*r)
			if one.read.Keys, one.read.Scratch = r.Keys[i:i+1], nil; i > 0 {
				one.read.After = nil
			}
		}
		var err error
		if leaders, err = one.rank(leaders); err != nil {
			return nil, err
		}
	}
	var best []*sai.Leader
	if leaders != nil {
		best = leaders.Best()
	}
	if r.Nearest.Brief {
		return &briefs{table: r.Table, left: best}, nil
	}
	found := nearest(sliceutil.Map(best, func(x *sai.Leader) index.Entry { return x.Entry }))
	return a.matches(a.reader.newIndexScan(a.ctx, r, a.store, &found), nil)
}

// rank offers the rows of a range or of one partition to the leaders, which it creates if they are nil.
func (a *attachedRead) rank(leaders *sai.Leaders) (*sai.Leaders, error) {
	r := a.read
	if err := a.begin(); err != nil {
		return nil, err
	}
	defer a.end()
	if w := r.Words(); w != nil && !a.search.CountWords(a.ctx.Err) && !w.Reported() {
		if err := a.countWords(r.Table.AttachedOn(r.Nearest.Column, schema.TargetSimple)); err != nil {
			return nil, err
		}
	}
	if leaders == nil {
		leaders = sai.NewLeaders(r)
	}
	ok, err := a.search.Nearest(leaders, sai.Rows{Read: a.matching, Announce: a.announce})
	a.closeNear()
	a.noteDamage()
	var it row.Iterator
	switch {
	case errors.Is(err, sai.ErrUnusable), errors.Is(err, sai.ErrDropped):
		err = nil
	case err != nil || ok:
		return leaders, err
	default:
		it, err = a.find()
	}
	if it, err = a.matches(it, err); err != nil {
		return nil, err
	}
	var clustering []byte
	return leaders, a.eachRow(it, func(x *row.Row) {
		clustering = row.AppendValues(clustering[:0], x.Clustering)
		leaders.Offer(index.Entry{Token: it.Token(), Key: it.Key(), Clustering: clustering}, x)
	})
}

// countWords reports the statistics from a scan of the whole table, which is needed while the index is being built.
func (a *attachedRead) countWords(def *schema.Index) error {
	r, words, open := a.read, a.read.Words(), request.KeyBound{Open: true}
	all := &request.Read{Table: r.Table, Range: request.KeyRange{Start: open, End: open}, Now: r.Now, Memory: r.Memory, Cost: r.Cost, BypassCache: true}
	sum, counts := words.NewStatistics(), make([]uint32, len(words.List))
	err := a.eachRow(row.LiveFilter(a.reader.ReadStore(a.ctx, all, a.store), r.Table, r.Now), func(x *row.Row) {
		if c := x.Cell(def.Column.ID); c != nil {
			length := words.Count(def.Analysis, c.Value, counts)
			sum.Texts, sum.Length = sum.Texts+float64(min(length, 1)), sum.Length+float64(length)
			for i, n := range counts {
				sum.Having[i] += float64(min(n, 1))
			}
		}
	})
	words.Report(sum)
	return err
}

// eachRow calls f for all rows of an iterator, and closes the iterator.
func (a *attachedRead) eachRow(it row.Iterator, f func(*row.Row)) error {
	defer it.Close()
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			if err := a.ctx.Err(); err != nil {
				return err
			}
			f(x)
		}
	}
	return cmp.Or(it.Err(), a.read.Memory.Err())
}

// nearest supplies the best rows of a ranked search. It implements the interface "candidates".
type nearest []index.Entry

func (n *nearest) page(dst []index.Entry) ([]index.Entry, error) {
	dst, *n = append(dst, *n...), nil
	return dst, nil
}

func (*nearest) ofPartition() bool { return false }

func (*nearest) close() {}

// briefs iterates over the best rows of a ranked search in the form of request.Nearest.Brief.
type briefs struct {
	table *schema.Table
	left  []*sai.Leader
	// first is the first row of the current partition.
	first *sai.Leader
	row   row.Row
}

// NextPartition implements row.Iterator.
func (b *briefs) NextPartition() bool {
	for b.inPartition() {
		b.left = b.left[1:]
	}
	if len(b.left) > 0 {
		b.first = b.left[0]
	}
	return len(b.left) > 0
}

func (b *briefs) inPartition() bool {
	return b.first != nil && len(b.left) > 0 && bytes.Equal(b.left[0].Key, b.first.Key)
}

// NextRow implements row.Iterator.
func (b *briefs) NextRow() *row.Row {
	if !b.inPartition() {
		return nil
	}
	x := b.left[0]
	in := row.Reader{B: x.Clustering}
	b.left = b.left[1:]
	b.row = row.Row{Clustering: in.Values(nil, len(b.table.Clustering)), Liveness: row.NoLiveness, Deletion: row.Live, Cells: append(b.row.Cells[:0], x.Cell)}
	return &b.row
}

// Key implements row.Iterator.
func (b *briefs) Key() []byte { return b.first.Key }

// Token implements row.Iterator.
func (b *briefs) Token() token.Token { return b.first.Token }

// PartitionDeletion implements row.Iterator.
func (*briefs) PartitionDeletion() row.Deletion { return row.Live }

// Static implements row.Iterator.
func (*briefs) Static() *row.Row { return nil }

// Err implements row.Iterator.
func (*briefs) Err() error { return nil }

// Close implements row.Iterator.
func (*briefs) Close() {}
