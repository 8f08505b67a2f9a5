package nodetool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// rankTime is how long tablestats waits for the largest partitions. A node needs that long only to get to the end of a huge partition.
const rankTime = 15 * time.Second

// addLargest puts the largest partitions into the statistics of tables. It leaves them out without a word if the caller may not see keys,
// if they are turned off, or if the node runs an earlier version.
func (c *call) addLargest(ctx context.Context, a admin.StatsArguments, tables []operations.TableStats) {
	ctx, cancel := context.WithTimeout(ctx, rankTime)
	defer cancel()
	var all admin.LargestPartitions
	err := c.client.Call(ctx, admin.LargestPartitionsVerb.Name, a, &all)
	if e, answered := errors.AsType[*operations.Error](err); err != nil && (!answered || e.Kind == operations.KindFailed) {
		c.caution(admin.Warned{Warning: "the top partitions are missing: " + err.Error()})
	}
	if all.Unread > 0 {
		c.caution(admin.Warned{Warning: fmt.Sprintf("the top partitions do not cover %s of SSTables yet. Each run reads more of them", size(all.Unread))})
	}
	byName := map[[2]string]operations.TablePartitions{}
	for _, t := range all.Tables {
		byName[[2]string{t.Keyspace, t.Table}] = t
	}
	for i := range tables {
		t := &tables[i]
		t.Largest, t.LargestAt = byName[[2]string{t.Keyspace, t.Table}], all.At
	}
}

// printRanking prints one list of top partitions, unless it is empty. Source: org.apache.cassandra.tools.nodetool.stats.TableStatsPrinter.
func (c *call) printRanking(indent, by, head string, at int64, list []operations.RankedPartition, figure func(int64) string) {
	if len(list) == 0 {
		return
	}
	width := 5
	for _, p := range list {
		width = max(width, utf8.RuneCountInString(Printable(p.Key))+3)
	}
	c.printf("%sTop partitions by %s (last update: %s):\n", indent, by, time.UnixMilli(at).UTC().Format(time.RFC3339))
	c.printf("%s  %-*s %s\n", indent, width, "Key", head)
	for _, p := range list {
		c.printf("%s  %-*s %s\n", indent, width, Printable(p.Key), figure(p.Figure))
	}
}

func whole(n int64) string { return strconv.FormatInt(n, 10) }

// rankingJSON returns an object whose members keep the order of the list. Each figure is formatted with the given verb of package fmt.
func rankingJSON(list []operations.RankedPartition, verb string) json.RawMessage {
	b := []byte{'{'}
	for i, p := range list {
		if i > 0 {
			b = append(b, ',')
		}
		key, _ := json.Marshal(p.Key) // a string cannot fail
		b = fmt.Appendf(b, "%s:"+verb, key, p.Figure)
	}
	return append(b, '}')
}
