package reading

import (
	"cmp"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/internal/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// bestTexts serves a read that ranks by words. It reports the statistics, and returns the best rows.
func (a *attachedRead) bestTexts() (row.Iterator, error) {
	r := a.read
	def := r.Table.AttachedOn(r.Nearest.Column, schema.TargetSimple)
	if !def.Ranks() || r.Keys != nil && len(r.Keys) != 1 {
		return nil, cql.Invalidf("No index can rank the column %s for this read", r.Nearest.Column.Name)
	}
	// The statistics span all SSTables, so that a score does not depend on the restrictions.
	v := a.store.Acquire()
	sources := a.reader.indexer.Sources(v, func(*table.SSTable) bool { return true })
	v.Release()
	a.search = attached.NewSearch(sources, r)
	err := a.guard(len(sources.Files))
	if err == nil && !a.search.CountWords(a.ctx.Err) {
		err = a.countWords(def)
	}
	if err != nil {
		a.search.Close()
		return nil, err
	}
	it, err := a.matches(a.find(sources))
	if err != nil || a.ranked {
		return it, err
	}
	best := attached.TextLeaders(def, r)
	var clustering []byte
	err = a.eachRow(it, func(x *row.Row) {
		clustering = row.AppendValues(clustering[:0], x.Clustering)
		best.Offer(index.Entry{Token: it.Token(), Key: it.Key(), Clustering: clustering}, x)
	})
	return a.matches(a.reader.newIndexScan(a.ctx, r, a.store, &nearest{a, best.Entries()}), err)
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
