package feed

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// These are the reasons why a consumer's copy of a table may differ, although the feed goes on.
const (
	unlistedRows  = "was truncated, or a range of its rows was deleted whose keys are not known. Consumers of this envelope do not learn of that, and may keep such rows"
	ambiguousKeys = "needs exact keys, but the feed began without them. Consumers may keep deleted rows, or mix up rows"
	oddKeys       = "has a partition key with an unusual encoding, such as a padded varint. Consumers may mix it up with the usual one, so delete that partition"
)

// doubt notes a warning about the copy of a table.
func (x *round) doubt(t *schema.Table, why string) {
	d := metadata.Doubt{Table: t.ID, Text: t.Keyspace + "." + t.Name + " " + why}
	if !slices.Contains(x.feed.Memo.Doubts, d) && !slices.Contains(x.doubts, d) {
		x.doubts = append(x.doubts, d)
	}
}

// doubtUnlisted notes that rows of a table are removed without their keys.
func (x *round) doubtUnlisted(t *schema.Table) {
	if x.encoder.Envelope != envelope.JSON {
		x.doubt(t, unlistedRows)
	}
}

// saveDoubts puts the round's warnings into the feed's record, so that they outlast the notices that have caused them.
func (x *round) saveDoubts(then func()) {
	x.change(func(f *metadata.Feed) {
		f.Memo.Doubts = append(f.Memo.Doubts, sliceutil.Filter(x.doubts, func(d metadata.Doubt) bool { return !slices.Contains(f.Memo.Doubts, d) })...)
	}, func(err error) {
		if x.doubts = nil; err != nil {
			x.fail(err)
		} else if !x.stopped() {
			then()
		}
	})
}

// warning returns what an operator must know about a feed's copy, or "".
func warning(f *metadata.Feed) string {
	all := sliceutil.Map(f.Memo.Doubts, func(d metadata.Doubt) string { return d.Text })
	if len(all) > 0 {
		all = append(all, "Pause the feed, empty its topics and the consumers' copies, and run ALTER CHANGEFEED "+f.Name+" RESET")
	}
	if f.Memo.Released != 0 && len(f.Absent) > 0 {
		all = append(all, "A node has been down for longer than max_lag, and the copy lacks the writes that only it has. Start or remove that node")
	}
	if f.Expired != 0 && f.Resolved-f.Expired > int64(f.MaxLag.Seconds()) {
		all = append(all, "The expiries are behind by more than max_lag, and their rows stay on the disks. Give large tables feeds of their own")
	}
	return sentences(all...)
}

// reportRemarks shows the operator what the sink has to say.
func (r *runner) reportRemarks() {
	if r.remarks != nil {
		remarks := r.remarks()
		r.report.Warning, r.report.Unchecked = sentences(remarks.Warnings...), remarks.Unchecked
	}
}

// sentences joins the texts that are not empty.
func sentences(texts ...string) string {
	return strings.Join(sliceutil.Filter(texts, func(text string) bool { return text != "" }), ". ")
}

// heedAlterations orders the scans that changes of the schema have made necessary. The operator must agree before the consumer's copy is
// emptied. Each node does this, because the feed may be paused, and because a runner of format 10 does not.
func (s *Service) heedAlterations(w *watch, f *metadata.Feed) {
	if len(f.Memo.Altered) == 0 || w.proposing {
		return
	}
	next := f.Clone()
	for _, a := range f.Memo.Altered {
		switch next.Memo.Heeded = a.Epoch; {
		case f.State == metadata.FeedFailed || !slices.Contains(f.Tables, a.Table):
		case a.Breaks == "":
			next.OrderSince(a.Table, metadata.Rescan, nothingMissed)
		case a.Passed: // the consumer has got later messages already, so a pause would protect nothing
			d := metadata.Doubt{Table: a.Table, Text: "Before an upgrade, " + a.Breaks + ". Consumers may still have the former rows"}
			if !slices.Contains(next.Memo.Doubts, d) {
				next.Memo.Doubts = append(next.Memo.Doubts, d)
			}
		default:
			next.Order(a.Table, metadata.ScanAnew)
			next.State, next.Reason = metadata.FeedPaused, a.Breaks+". "+resumeAdvice(f)
		}
	}
	s.offer(w, f, next, func() {
		if next.State != f.State {
			s.opts.Log.Error(pausedText, slog.String("feed", f.Name))
		}
	})
}

// resumeAdvice tells the operator how to go on with a feed whose consumer must remove rows.
func resumeAdvice(f *metadata.Feed) string {
	if f.Envelope != envelope.JSON {
		return "Empty the topics and the consumers' copies, and run ALTER CHANGEFEED " + f.Name + " RESET. After RESUME, they may keep rows that are gone"
	}
	return "ALTER CHANGEFEED " + f.Name + " RESUME makes the consumer remove all rows, and sends them again"
}
