package feed

import (
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
)

// alter applies ALTER CHANGEFEED to a copy of a feed's record.
func alter(s *metadata.State, f *metadata.Feed, d *schema.FeedDef, at Site) error {
	switch d.Action {
	case schema.PauseFeed:
		f.State = metadata.FeedPaused
	case schema.RescanFeed:
		if f.State == metadata.FeedFailed {
			return cql.Invalidf("Change feed '%s' has failed: %s", f.Name, f.Reason)
		}
		f.OrderAll(metadata.Rescan, nothingMissed)
	case schema.ResumeFeed, schema.ResetFeed, schema.ClaimFeed:
		return resume(s, f, d.Action, at)
	case schema.DropFromFeed:
		return dropTables(s, f, d)
	default:
		return redefine(s, f, d, at)
	}
	return nil
}

// resume lets a paused or failed feed run again.
func resume(s *metadata.State, f *metadata.Feed, action schema.FeedAction, at Site) error {
	if f.State == metadata.FeedRunning {
		return cql.Invalidf("Change feed '%s' must be paused for %s", f.Name, action)
	}
	if f.State == metadata.FeedFailed {
		if f.ID, f.Complete = at.NewID, at.Now.Unix(); f.Expired != 0 {
			f.Expired = f.Complete
		}
		f.OrderAll(metadata.ScanAnew, f.Complete)
	}
	switch action {
	case schema.ClaimFeed:
		f.Memo.Claims = true
		f.OrderAll(metadata.ScanAnew, f.Complete)
	case schema.ResetFeed:
		// The operator has emptied the copy, so it lacks no deletion.
		f.Scans, f.Memo.Doubts, f.Memo.Heeded = nil, nil, s.Epoch
		f.OrderAll(metadata.FirstScan, at.Now.Unix())
		for _, id := range f.Tables {
			chooseKeys(f, s.Schema.ByID.At(id), at)
		}
	}
	// The runner gets the time of max_lag to catch up. The new term ends a runner that has not even noticed the pause.
	f.State, f.Reason, f.Runner, f.Resolved = metadata.FeedRunning, "", at.Self.ID, max(f.Resolved, at.Now.Add(-f.MaxLag/2).Unix())
	f.Term++
	return nil
}

// redefine applies ADD and SET. A runner reads the feed's definition only once, so the feed gets a new term.
func redefine(s *metadata.State, f *metadata.Feed, d *schema.FeedDef, at Site) error {
	old := f.Clone()
	added, err := addTables(s, f, d, at)
	moves := destination(f) != destination(old)
	if err == nil && moves {
		err = checkSink(f, f.Sink != "", at.Sinks)
	}
	if err != nil {
		return err
	}
	if len(f.Tables) > maxTables {
		return cql.Invalidf("A change feed can have %d tables", maxTables)
	}
	for _, id := range old.Tables {
		key := columnsKey(s.Schema.ByID.At(id))
		was, limited := old.Columns[key]
		is, limits := f.Columns[key]
		if limits != limited || !slices.Equal(is, was) || f.Expired > old.Expired {
			f.OrderSince(id, metadata.Rescan, nothingMissed)
		}
	}
	if moves {
		f.Memo.Left = append(f.Memo.Left, destination(old))
		f.OrderAll(scanOnArrival(f, destination(f), metadata.Rescan), nothingMissed)
	}
	// A table always begins with a scan, because the nodes begin to take its notices at different times.
	for _, t := range added {
		if revise(f, old.Tables); !slices.Contains(f.Slots, t.ID) {
			f.Slots = append(f.Slots, t.ID)
		}
		f.OrderSince(t.ID, scanOnArrival(f, columnsKey(t), metadata.FirstScan), at.Now.Unix())
		chooseKeys(f, t, at)
	}
	f.Term++
	return nil
}

// destination returns the entry of metadata.FeedMemo.Left for a feed's sink and topics.
func destination(f *metadata.Feed) string { return f.Sink + "/" + f.TopicPrefix }

// scanOnArrival returns the kind of scan for a new table or destination of a feed. If the feed has left it earlier, the consumer there has missed
// deletions, and must begin anew.
func scanOnArrival(f *metadata.Feed, name string, usual metadata.ScanKind) metadata.ScanKind {
	if i := slices.Index(f.Memo.Left, name); i >= 0 {
		f.Memo.Left = slices.Delete(f.Memo.Left, i, i+1)
		return metadata.ScanAnew
	}
	return usual
}

// revise notes a change of a feed's tables, which were the given ones before the statement.
func revise(f *metadata.Feed, before []schema.UUID) {
	if f.Revision++; f.Slots == nil {
		f.Slots = slices.Clone(before)
	}
}

func dropTables(s *metadata.State, f *metadata.Feed, d *schema.FeedDef) error {
	revise(f, f.Tables)
	for _, name := range d.Tables {
		t := s.Schema.Table(name.Keyspace, name.Name)
		if t == nil || !slices.Contains(f.Tables, t.ID) {
			return cql.Invalidf("The change feed does not follow the table %s.%s", name.Keyspace, name.Name)
		}
		f.Tables = slices.DeleteFunc(f.Tables, func(id schema.UUID) bool { return id == t.ID })
		f.Scans = slices.DeleteFunc(f.Scans, func(x metadata.Scan) bool { return x.Table == t.ID })
		f.Memo.Doubts = slices.DeleteFunc(f.Memo.Doubts, func(x metadata.Doubt) bool { return x.Table == t.ID })
		f.Memo.Left = append(f.Memo.Left, columnsKey(t))
		delete(f.Columns, columnsKey(t))
	}
	if len(f.Tables) == 0 {
		return cql.Invalidf("A change feed needs a table. Drop the feed instead")
	}
	f.Term++
	return nil
}
