package feed

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// scanPlace says how far a runner has come with a scan.
type scanPlace struct {
	number uint64
	// start is where the next partitions begin. within, unless nil, is the last row that has been read of the partition before them.
	start  request.KeyBound
	within *request.Position
	// last is the key of the last partition that this runner has read, or nil.
	last []byte
	// partial is metadata.Scan.Partial.
	partial      *ring.Token
	begun, ended bool
	// since is when the scan began. It is zero if another runner has begun the scan.
	since time.Time
}

// placeOf returns the place at which a scan goes on.
func (r *runner) placeOf(s metadata.Scan) scanPlace {
	if p, known := r.scans[s.Table]; known && p.number == s.Number {
		return p
	}
	if s.From == nil {
		return scanPlace{number: s.Number, start: request.KeyBound{Open: true}}
	}
	return scanPlace{number: s.Number, start: request.KeyBound{Token: *s.From, Inclusive: true}, partial: s.Partial, begun: true}
}

// saveScans puts the places of the scans into the feed's record. The record gets a token, and no key, because it is no place for users' data.
func (r *runner) saveScans(f *metadata.Feed) {
	var left, later []metadata.Scan
	for _, s := range f.Scans {
		switch p := r.placeOf(s); {
		case p.ended && s.Again:
			later = append(later, metadata.Scan{Table: s.Table, Number: f.Version + 1, Kind: metadata.Rescan})
		case p.ended && p.partial != nil:
			left = append(left, metadata.Scan{Table: s.Table, Number: f.Version + 1, Kind: metadata.Rescan, From: p.partial, NeedsAll: true, Since: s.Since})
		case p.ended:
		case p.begun:
			if s.From = &p.start.Token; !s.Again {
				s.Partial = p.partial
			}
			fallthrough
		default:
			left = append(left, s)
		}
	}
	f.Scans = append(left, later...)
}

func (r *runner) hasEndedScan(f *metadata.Feed) bool {
	return slices.ContainsFunc(f.Scans, func(s metadata.Scan) bool { return r.placeOf(s).ended })
}

// reportScan tells the operator how far the scans have come.
func (x *round) reportScan() {
	x.report.ScanPercent = 0
	for _, s := range x.feed.Scans {
		x.report.ScanPercent += 100 * float64(x.placeOf(s).start.Token.Prefix) / math.MaxUint64 / float64(len(x.feed.Scans))
	}
}

// scan is the job for a piece of a table's scan.
type scan struct {
	metadata.Scan
	table *schema.Table
	place scanPlace
	// rows and reads count down what the piece may still take.
	rows, reads int
	// sweep is nil unless the scan only looks for TTLs.
	sweep *sweep
}

// A round scans at most so many rows in so many reads, so that notices do not wait long.
const scanRows, scanReads = 2000, 16

// scanJobs returns the scans that the round works on: the first one that can go on, and all that must begin with a truncation.
func (x *round) scanJobs() (jobs []job) {
	for _, s := range x.feed.Scans {
		j := &scan{Scan: s, table: x.table(s.Table), place: x.placeOf(s), rows: x.pace.share(scanRows), reads: scanReads}
		if _, at := j.nextRead(x); j.place.ended || s.NeedsAll && !x.hasAll(j.table, at) {
			continue
		}
		if jobs == nil || s.Kind == metadata.ScanAnew && !j.place.begun {
			jobs = append(jobs, j)
		}
	}
	if s := x.expiries.sweepAt(x.began, x.feed.Tables); s != nil && jobs == nil {
		return []job{&scan{table: x.table(s.tables[0]), place: s.place, rows: x.pace.share(scanRows), reads: scanReads, sweep: s}}
	}
	return jobs
}

// hasAll reports whether all replicas of a token take part in the round, except those that are lost for good.
func (x *round) hasAll(t *schema.Table, at ring.Token) bool {
	p := x.opts.Placement(t)
	return p != nil && !slices.ContainsFunc(ring.InDC(p.Writers(at), x.feed.Home), func(n *ring.Node) bool { return x.lacks(n) && !x.state.IsLost(n.ID) })
}

func (s *scan) next(x *round) (*request.Read, ring.Token) {
	rd, at := s.nextRead(x)
	all := x.hasAll(s.table, at)
	if s.place.ended || s.rows <= 0 || s.reads <= 0 || s.NeedsAll && !all {
		return nil, at
	}
	if s.reads--; !all && s.place.partial == nil {
		s.place.partial = new(s.place.start.Token)
	}
	return rd, at
}

// nextRead returns the read of the rest of a partition, or of the partitions up to the next change of replicas.
func (s *scan) nextRead(x *round) (*request.Read, ring.Token) {
	rd := &request.Read{Table: s.table, RowLimit: x.pace.share(scanRows), BypassCache: true}
	if s.sweep != nil { // at a later time, the replicas would not tell when a value has expired
		rd.Now = s.sweep.from
	}
	start, p := s.place.start, x.opts.Placement(s.table)
	if s.place.within != nil || p == nil {
		rd.Keys, rd.After = [][]byte{start.Key}, s.place.within
		return rd, start.Token
	}
	end := request.KeyBound{Open: true, Token: ring.Token{Prefix: math.MaxUint64}}
	for _, side := range []*ring.Placement{p, cmp.Or(p.Other(), p)} {
		spans := side.Spans()
		span := spans[sort.Search(len(spans)-1, func(i int) bool {
			c := start.Token.Compare(spans[i].End)
			return start.Open || c < 0 || c == 0 && (start.Inclusive || start.Key != nil)
		})]
		if !span.OpenEnd && (end.Open || span.End.Less(end.Token)) {
			end = request.KeyBound{Token: span.End, Inclusive: true}
		}
	}
	rd.Range = request.KeyRange{Start: start, End: end}
	if end.Open { // the last span has the replicas of the first one
		return rd, ring.Token{}
	}
	return rd, end.Token
}

func (s *scan) where() string {
	switch p := s.place; {
	case p.within != nil:
		return fmt.Sprintf("the row behind %s", envelope.KeyText(s.table, p.within.Key, p.within.Clustering))
	case p.last != nil:
		return fmt.Sprintf("the row behind the partition %s", envelope.KeyText(s.table, p.last, nil))
	}
	return "the first row that the scan reads"
}

func (s *scan) take(x *round, rd *request.Read, a *answer.Answer) error {
	if !s.place.begun && s.Kind == metadata.ScanAnew {
		x.doubtUnlisted(s.table)
		x.emit(envelope.Change{Op: envelope.Truncated, Table: s.table})
		if envelope.HasStaticTopic(s.table) {
			x.emit(envelope.Change{Op: envelope.Truncated, Table: s.table, Static: true})
		}
	}
	place := &s.place
	if !place.begun {
		place.since = x.began
	}
	place.begun, place.within = true, nil
	for i := range a.Partitions {
		p := &a.Partitions[i]
		if err := s.partition(x, rd, p); err != nil {
			return err
		}
		if place.start, place.last = (request.KeyBound{Token: p.Token, Key: p.Key}), p.Key; !p.Whole {
			if place.within = (&request.Position{Key: p.Key, Clustering: p.Last()}); p.Last() == nil {
				return errNoProgress
			}
		}
	}
	if end := rd.Range.End; rd.Keys == nil && place.within == nil && !a.More {
		place.start, place.ended = request.KeyBound{Token: end.Token}, end.Open
	}
	if s.sweep != nil {
		x.swept = place
	} else {
		x.scanned[s.Table] = *place
	}
	return nil
}

// partition makes the messages for a page of a partition. A consumer that had no rows before the scan needs no deletions.
func (s *scan) partition(x *round, rd *request.Read, p *answer.Partition) error {
	static, live, err := x.liveRows(rd, p)
	if err != nil {
		return err
	}
	t, first, deletes := s.table, rd.After == nil, s.Kind == metadata.Rescan || s.Kind == metadata.ScanAfterLoss
	change, times := envelope.Change{Op: envelope.Scanned, Table: t, Key: p.Key}, newWriteTimes(t, p)
	// The row "stored" is the row with its tombstones and expired values.
	emit := func(c envelope.Change, stored, live *row.Row) {
		switch {
		case s.sweep != nil:
			s.sweep.visit(x, c, stored, live)
		case live != nil || deletes:
			x.emitRow(c, stored.Clustering, live)
		}
	}
	if first && len(t.Static) > 0 && (p.Static != nil || !p.Deletion.IsLive()) {
		emit(envelope.Change{Op: envelope.Scanned, Table: t, Key: p.Key, Static: true, Written: times.ofStatic()}, cmp.Or(p.Static, new(row.Row)), static)
	}
	switch {
	case !deletes:
	case len(t.Clustering) > 0:
		missed := func(d row.Deletion) bool { return !d.IsLive() && d.Local >= s.Since }
		if missed(p.Deletion) || slices.ContainsFunc(p.Items, func(u row.Unfiltered) bool { return u.Row == nil && missed(u.Marker.Closed) }) {
			x.doubtUnlisted(t)
		}
		for _, slice := range deletedSlices(rd, p) {
			x.emit(envelope.Change{Op: envelope.Range, Table: t, Key: p.Key, Slice: slice})
		}
	case len(p.Items) == 0 && !p.Deletion.IsLive():
		change.Written = times.of(nil)
		x.emitRow(change, nil, nil)
	}
	for _, item := range p.Items {
		if item.Row == nil {
			continue
		}
		var r *row.Row
		if len(live) > 0 && row.CompareClustering(t, live[0].Clustering, item.Row.Clustering) == 0 {
			r, live = live[0], live[1:]
		}
		change.Written = times.of(item.Row.Clustering)
		emit(change, item.Row, r)
	}
	s.rows -= len(p.Items) + 1
	return nil
}

// deletedSlices returns the slices that a page of a partition has tombstones for. None of them reaches back into an earlier page, whose rows
// have been sent.
func deletedSlices(rd *request.Read, p *answer.Partition) (out []row.Slice) {
	if !p.Deletion.IsLive() && rd.After == nil {
		return []row.Slice{row.All}
	}
	var start row.Cut
	for _, item := range p.Items {
		m := item.Marker
		if item.Row != nil {
			continue
		}
		if !m.Closed.IsLive() {
			slice := row.Slice{Start: row.Bound{Values: start.Values, Inclusive: !start.After}, End: row.Bound{Values: m.Values, Inclusive: m.After}}
			if rd.After != nil && !slice.BeforeStart(rd.Table, rd.After.Clustering) {
				slice.Start = row.Bound{Values: rd.After.Clustering}
			}
			out = append(out, slice)
		}
		start = m.Cut
	}
	return out
}
