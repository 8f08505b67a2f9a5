package feed_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestFeedsWithSchemaChanges adds to the faults of TestFeeds a sink that is slow, limited or forgetful, changes of the schema and of the feed,
// and TTLs. A consumer that keeps the last message for the bytes of each key must equal the table in the end. If the feed has paused, the test
// resumes it first.
func TestFeedsWithSchemaChanges(t *testing.T) {
	harness.Tier2(t)
	seen := map[string]int{}
	simring.Many(t, 10, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = alteredFeedOf(t, seed, seen) })
		return got
	})
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%7d %s", seen[what], what)
	}
}

// TestFeedsWithInheritedDrop drops a column while the feed's record is that of a node of format 10, and another one after an upgraded node has
// written the record. Only the second drop may pause the feed.
func TestFeedsWithInheritedDrop(t *testing.T) {
	harness.Tier2(t)
	synctest.Test(t, func(t *testing.T) {
		a := altering{fed: newFed(simring.Empty(t, 1, simring.NewTable(1, types.TInt)), 2, feedSetup{}, map[string]int{})}
		defer a.Close()
		a.consumer.keyed = keyedCopy{}
		a.createTable()
		a.create()
		a.Run(time.Second)
		m, old := a.runner(), a.Newest.Feed("f").Clone()
		old.Memo = nil
		m.Propose(&metadata.Command{Feed: &metadata.FeedChange{Name: "f", Base: old.Version, Next: old}}, func(metadata.Outcome) {})
		a.Run(time.Second)
		for i, want := range []metadata.FeedState{metadata.FeedRunning, metadata.FeedPaused} {
			drop := schema.TableAlter{Keyspace: "ks", Name: a.table.Name, Kind: schema.AlterDrop, Drop: []string{"vw"[i : i+1]}}
			a.Alter(m, must(schema.AlterTable(a.Newest.Schema, a.env(), drop)).Change)
			a.Run(3 * time.Second)
			if f := a.Newest.Feed("f"); f.State != want || len(f.Scans) != i || len(f.Memo.Doubts) != 1 {
				t.Fatalf("after the drop of %s, the feed is %s with the scans %v and the warnings %v", drop.Drop, f.State, f.Scans, f.Memo.Doubts)
			}
		}
	})
}

// TestFeedsWithLateSchema writes to a new column while the runner does not know that column yet.
func TestFeedsWithLateSchema(t *testing.T) {
	harness.Tier2(t)
	synctest.Test(t, func(t *testing.T) {
		a := altering{fed: newFed(simring.Empty(t, 1, simring.NewTable(1, types.TInt)), 2, feedSetup{}, map[string]int{})}
		defer a.Close()
		a.consumer.keyed = keyedCopy{}
		a.createTable()
		a.create()
		a.lagging[a.runner()] = a.Newest
		add := schema.TableAlter{Keyspace: "ks", Name: a.table.Name, Kind: schema.AlterAdd, Add: []schema.ColumnDef{{Name: "late", Type: intType}}}
		a.Alter(a.runner(), must(schema.AlterTable(a.Newest.Schema, a.env(), add)).Change)
		for range 30 {
			a.Run(100 * time.Millisecond)
			a.write()
		}
		clear(a.lagging)
		a.Run(time.Second)
		a.checkCopy()
	})
}

// keyedCopy is a consumer that works like a compacted topic. It holds the rows by their topics and their keys.
type keyedCopy map[[2]string]map[string]any

func (k keyedCopy) take(sent *envelope.Message) {
	type bound struct {
		Key       map[string]any
		Inclusive bool
	}
	var m struct {
		Before, After map[string]any
		Range         struct{ Start, End bound }
	}
	must(0, json.Unmarshal(sent.Value, &m))
	// admits compares only the decimal, because all rows have the same value in the other clustering column.
	admits := func(r map[string]any, b bound, side float64) bool {
		for name, limit := range b.Key {
			if v, ok := r[name].(float64); ok {
				return (v-limit.(float64))*side > 0 || v == limit && b.Inclusive
			}
		}
		return true
	}
	switch at := [2]string{sent.Topic, string(sent.Key)}; sent.Op {
	case envelope.Deleted:
		delete(k, at)
	case envelope.Range, envelope.Truncated:
		maps.DeleteFunc(k, func(key [2]string, r map[string]any) bool {
			return key[0] == sent.Topic && (sent.Op == envelope.Truncated || r["k"] == m.Before["k"] && admits(r, m.Range.Start, 1) && admits(r, m.Range.End, -1))
		})
	default:
		maps.DeleteFunc(m.After, func(_ string, v any) bool { return v == nil })
		k[at] = m.After
	}
}

// altering is a cluster whose feed follows the table simring.AlteredTable.
type altering struct {
	*fed
	// names counts the names that have been given to columns and fields.
	names int
	// longestTTL is 0 if the feed does not send expiries.
	longestTTL int
}

var intType = &schema.TypeRef{Name: "int"}

func alteredFeedOf(t *testing.T, seed uint64, seen map[string]int) simring.Tally {
	r := simring.Empty(t, seed, simring.NewTable(1, types.TInt))
	random := r.World.Rand()
	moves, a := random.IntN(3) == 0, altering{longestTTL: []int{0, 5, 30}[random.IntN(3)]}
	a.fed = newFed(r, seed, feedSetup{
		purges: seed%3 == 0 && !moves, readRepair: true, initialScan: true, space: []int64{0, 0, 4 * smallSpace}[random.IntN(3)], batch: []int{0, 1000}[random.IntN(2)],
		memory: []int{0, 20_000, 1 << 30}[random.IntN(3)], with: []schema.Property{{Name: "expiry", Value: fmt.Sprint(a.longestTTL > 0)}},
	}, seen)
	defer a.Close()
	spare := a.table
	a.createTable()
	c := a.consumer
	c.keyed, c.sinkLimits = keyedCopy{}, drawLimits(a.fed)
	a.load(a.write)
	sometimes := func(most int, do func(*simring.Member)) {
		for range random.IntN(most + 1) {
			r.World.After(time.Duration(random.Int64N(int64(simring.Competing))), func() {
				if serving := a.Serving(); len(serving) > 0 {
					do(serving[random.IntN(len(serving))])
				}
			})
		}
	}
	sometimes(5, a.alterSchema)
	sometimes(1, a.loseTopics)
	sometimes(3, func(m *simring.Member) {
		a.alterFeed(m, []schema.FeedAction{schema.AddToFeed, schema.DropFromFeed}[random.IntN(2)], []*schema.Table{spare, a.table}[random.IntN(2)])
	})
	a.shake(moves)
	a.Run(time.Duration(max(a.longestTTL, 15)) * time.Second)
	a.checkCopy()

	// Faults cause many scans, which would hide that a single event is mishandled. So one more event follows in a calm cluster.
	a.longestTTL = min(a.longestTTL, 5)
	for range 20 {
		a.write()
	}
	a.Run(time.Second)
	[]func(*simring.Member){a.alterSchema, a.loseTopics, func(*simring.Member) { a.state(schema.PauseFeed) }}[random.IntN(3)](a.runner())
	a.Run(5 * time.Second)
	a.compactAll()
	a.checkCopy()
	a.got.Trace = r.World.Trace()
	return a.got
}

func (a *altering) env() *schema.Env {
	return &schema.Env{Now: a.clock, NewID: func() schema.UUID { return simring.AlteredTable }}
}

func (a *altering) createTable() {
	apply := func(r schema.Result, err error) {
		a.Alter(a.Members[0], must(r, err).Change)
		a.Run(time.Second)
	}
	user := func(name string) *schema.TypeRef {
		apply(schema.CreateType(a.Newest.Schema, schema.TypeDef{Keyspace: "ks", Name: name, Fields: []string{"a"}, Types: []*schema.TypeRef{intType}}))
		return &schema.TypeRef{Name: name, IsUser: true, Frozen: true}
	}
	d := schema.TableDef{
		Keyspace: "ks", Name: "altered", Keys: []schema.KeyDef{{Partition: []string{"k"}, Clustering: []string{"price", "u"}}},
		Columns: []schema.ColumnDef{
			{Name: "k", Type: intType}, {Name: "price", Type: &schema.TypeRef{Name: "decimal"}}, {Name: "u", Type: user("in_key")},
			{Name: "v", Type: intType}, {Name: "w", Type: user("in_value")},
		},
		With: []schema.Property{{Name: "gc_grace_seconds", Value: fmt.Sprint(a.table.Options.GCGraceSeconds)}},
	}
	apply(schema.CreateTable(a.Newest.Schema, a.env(), d))
	a.table = a.Newest.Schema.ByID.At(simring.AlteredTable)
}

func (a *altering) loseTopics(*simring.Member) {
	a.consumer.losses++
	a.consumer.seen["lost topics"]++
	clear(a.consumer.keyed)
}

func (a *altering) alterFeed(m *simring.Member, action schema.FeedAction, t *schema.Table) {
	a.execute(m, &schema.FeedDef{Action: action, Name: "f", Tables: []schema.FeedTable{{Keyspace: "ks", Name: t.Name}}})
}

// alterSchema makes a random change of the schema through a node.
func (a *altering) alterSchema(m *simring.Member) {
	a.names++
	random, s, name := a.World.Rand(), m.Machine.State().Schema, fmt.Sprint("n", a.names)
	t := s.ByID.At(simring.AlteredTable)
	userType := []*types.Type{t.Clustering[1].Type, t.ByName["w"].Type}[random.IntN(2)]
	type change func() (schema.Result, error)
	table := func(d schema.TableAlter) change {
		d.Keyspace, d.Name = "ks", t.Name
		return func() (schema.Result, error) { return schema.AlterTable(s, a.env(), d) }
	}
	fields := func(d schema.TypeAlterDef) change {
		d.Keyspace, d.Name = "ks", userType.Name
		return func() (schema.Result, error) { return schema.AlterType(s, d) }
	}
	all := map[string]change{
		"add a column":                    table(schema.TableAlter{Kind: schema.AlterAdd, Add: []schema.ColumnDef{{Name: name, Type: intType}}}),
		"add a static column":             table(schema.TableAlter{Kind: schema.AlterAdd, Add: []schema.ColumnDef{{Name: name, Type: intType, Static: true}}}),
		"drop a column":                   table(schema.TableAlter{Kind: schema.AlterDrop, Drop: []string{"v"}}),
		"add a column again":              table(schema.TableAlter{Kind: schema.AlterAdd, Add: []schema.ColumnDef{{Name: "v", Type: intType}}}),
		"rename a key column":             table(schema.TableAlter{Kind: schema.AlterRename, Renames: []schema.Rename{{From: t.Clustering[random.IntN(2)].Name, To: name}}}),
		"set an option":                   table(schema.TableAlter{Kind: schema.AlterWith, With: []schema.Property{{Name: "default_time_to_live", Value: "2"}}}),
		"add a field " + userType.Name:    fields(schema.TypeAlterDef{Kind: cql.TypeAdd, Field: name, Type: intType}),
		"rename a field " + userType.Name: fields(schema.TypeAlterDef{Kind: cql.TypeRename, Renames: []schema.Rename{{From: userType.Fields[0], To: name}}}),
	}
	if len(t.Static) > 0 {
		all["drop a static column"] = table(schema.TableAlter{Kind: schema.AlterDrop, Drop: []string{t.Static[0].Name}})
	}
	delete(all, map[bool]string{true: "drop a column", false: "add a column again"}[t.ByName["v"] == nil])
	kind := slices.Sorted(maps.Keys(all))[random.IntN(len(all))]
	if r := must(all[kind]()); !r.NoOp {
		a.World.Note("%v: %s", m, kind)
		a.consumer.seen["schema: "+kind]++
		a.Alter(m, r.Change)
	}
}

// write makes a random write or deletion through a random node. It spells the decimal of a row in one of three ways.
func (a *altering) write() {
	random, serving := a.World.Rand(), a.Serving()
	if len(serving) == 0 {
		return
	}
	a.clock += 1000
	m, key, now := serving[random.IntN(len(serving))], simring.IntBytes(random.IntN(fedKeys)), a.World.Now().Unix()
	t, deletion := m.TableOf(simring.AlteredTable), row.Deletion{Timestamp: a.clock, Local: now}
	price := must(types.TDecimal.FromString(fmt.Sprint(random.IntN(fedRows), []string{".5", ".50", "5e-1"}[random.IntN(3)])))
	clustering, columns := [][]byte{price, types.AppendField(nil, simring.IntBytes(1))}, slices.Concat(t.Static, t.Regular)
	column := columns[random.IntN(len(columns))]
	value := row.Cell{Column: column.ID, Value: simring.IntBytes(int(a.clock)), Timestamp: a.clock, Local: row.NoLocal}
	if column.Type.Kind == types.UDT {
		value.Value = types.AppendField(nil, value.Value)
	}
	if a.longestTTL > 0 && random.IntN(2) == 0 {
		a.consumer.seen["writes with a TTL"]++
		value.TTL = int32(1 + random.IntN(a.longestTTL))
		value.Local = now + int64(value.TTL)
	}
	var b request.Builder
	b.Reset(t, key, token.Murmur3{}.Token(key))
	switch kind := random.IntN(20); {
	case kind == 0:
		b.DeletePartition(deletion)
	case kind == 1:
		b.DeleteRange(row.Slice{Start: row.All.Start, End: row.Bound{Values: clustering[:1]}}, deletion)
	case kind < 5:
		b.Row(clustering)
		b.DeleteRow(deletion)
	case column.Kind == schema.Static:
		b.Static()
		b.Cell(value)
	default:
		if b.Row(clustering); kind < 10 {
			b.Liveness(row.Liveness{Timestamp: a.clock, TTL: value.TTL, Expiry: value.Local})
		}
		b.Cell(value)
	}
	m.Coord.StartWrite(m.KnownPlacement(), []request.Mutation{b.Mutation()}, cql.LocalQuorum, cql.WriteSimple, func(err error) {
		if err == nil {
			a.got.Writes++
		} else {
			a.got.Failed++
		}
	})
}

// checkCopy waits for a mark that covers all writes and all expiries so far, and compares the consumer's rows with the table.
func (a *altering) checkCopy() {
	c, asked := a.consumer, a.World.Now()
	for tries := 0; !c.complete.After(asked) || a.longestTTL > 0 && c.expired < asked.Unix(); tries++ {
		switch f := a.Newest.Feed("f"); {
		case tries > 600:
			a.T.Fatalf("no mark comes: %+v, %+v", f, a.Serving()[0].Feeds.Statuses())
		case f.State != metadata.FeedRunning:
			if f.Reason != "" { // otherwise the test has paused the feed
				c.seen["pauses with a reason"]++
			}
			a.state(schema.ResumeFeed)
			asked = a.World.Now().Add(2 * time.Second)
		case !slices.Contains(f.Tables, simring.AlteredTable):
			a.alterFeed(cmp.Or(a.runner(), a.Serving()[0]), schema.AddToFeed, a.table)
			asked = a.World.Now().Add(2 * time.Second)
		}
		a.Run(time.Second)
	}
	t, surplus := a.Newest.Schema.ByID.At(simring.AlteredTable), map[string]int{}
	a.eachStored(t, func(key int, r *row.Row) {
		values := map[string]any{"k": key}
		add := func(c *schema.Column, v []byte) {
			var decoded any
			must(0, json.Unmarshal(c.Type.AppendJSON(nil, v), &decoded))
			values[c.Name] = decoded
		}
		for i, v := range r.Clustering {
			add(t.Clustering[i], v)
		}
		for _, cell := range r.Cells {
			add(t.ByID[cell.Column], cell.Value)
		}
		c.seen["rows that were compared"]++
		surplus[fmt.Sprint(values)]--
	})
	for _, values := range c.keyed {
		surplus[fmt.Sprint(values)]++
	}
	if maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 }); len(surplus) > 0 {
		a.T.Errorf("the consumer has these rows too often, or lacks them: %v", surplus)
	}
}
