package feed

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// topicsOf returns the value for Target.Topics, and the table of each topic but that of the marks.
func (r *runner) topicsOf(tables []*schema.Table) (names []string, owners map[string]schema.UUID) {
	names, owners = []string{r.encoder.MarkTopic()}, map[string]schema.UUID{}
	var statics []string
	for _, t := range tables {
		topics := r.encoder.Topics(t)
		names, statics = append(names, topics[0]), append(statics, topics[1:]...)
		for _, name := range topics {
			owners[name] = t.ID
		}
	}
	return append(names, statics...), owners
}

// open opens the sink and calls "then", or ends the round. The caller must let the nodes confirm the term before it sends anything. So a
// former runner that opens the sink late gets no further.
func (x *round) open(then func()) {
	memo := x.feed.Memo
	names, owners := x.topicsOf(x.tables)
	target := Target{
		Cluster: x.encoder.Cluster, Feed: x.name, Topics: names, Known: memo.Topics, Claims: memo.Claims, Unrecorded: x.feed.Begun && len(memo.Topics) == 0,
	}
	x.sink.Open(target, func(topics Topics, err error) {
		switch x.remarks = topics.Remarks; {
		case errors.Is(err, ErrForeign):
			x.closeSink()
			x.pause(fmt.Sprintf("%v. Give this feed a topic_prefix and resume it, or take the topics over with ALTER CHANGEFEED %s CLAIM", err, x.name), nil)
		case err != nil:
			x.sinkFailed(err, func() { x.open(then) })
		case topics.Created == nil && maps.Equal(topics.Found, memo.Topics):
			x.topics = names
			then()
		default:
			x.recordTopics(target, topics, owners)
		}
	})
}

// recordTopics puts new topics into the feed's record before they get a message, and orders a scan for each topic that was lost. It ends the
// round, whose mark may no longer be true.
func (x *round) recordTopics(target Target, topics Topics, owners map[string]schema.UUID) {
	lost := sliceutil.Filter(target.Topics[1:], func(name string) bool {
		old, known := target.Known[name]
		return known && old != topics.Found[name] || (known || target.Unrecorded) && slices.Contains(topics.Created, name)
	})
	x.change(func(f *metadata.Feed) {
		f.Memo.Topics = topics.Found
		for _, name := range lost {
			// A scan that has not begun will fill the topic anyway.
			if !slices.ContainsFunc(f.Scans, func(s metadata.Scan) bool { return s.Table == owners[name] && !x.placeOf(s).begun }) {
				f.OrderSince(owners[name], metadata.Rescan, f.Complete)
			}
		}
	}, func(err error) {
		if err != nil {
			x.closeSink()
			x.fail(err)
			return
		}
		if x.topics = target.Topics; lost != nil {
			x.report.LastError = "the feed has begun to fill these topics again, which were lost: " + strings.Join(lost, ", ")
			x.opts.Log.Warn("A change feed has lost topics, and fills them again", slog.String("feed", x.name), slog.Any("topics", lost))
		}
		x.restart()
	})
}
