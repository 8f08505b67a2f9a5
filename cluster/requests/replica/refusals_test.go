package replica_test

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The kinds of write. On three nodes a replica is down during a plain write, so that it gets a hint.
const (
	plainWrite       = "plain write"
	conditionalWrite = "conditional write"
	loggedBatch      = "logged batch"
	transactionWrite = "transaction"
)

// The limits of a desk's nodes, in bytes.
const (
	deskSegment  = 256 << 10
	deskMutation = deskSegment / 2
)

// cells has the lengths of the values that a write gives to some columns of a desk's table.
type cells map[string]int

// desk is a ring with a table that has two views and change data capture. The column v is the partition key of one view, and w
// a clustering column of the other. The first node coordinates one kind of write.
type desk struct {
	*simring.Ring
	kind  string
	docs  *schema.Table
	stamp int // each write puts the next number into the column n
}

// viewOn adds a view with all columns to a table. The columns of key are its primary key, and the first one its partition key.
func viewOn(base *schema.Table, id byte, key ...string) *schema.Table {
	view := simring.NewTable(id, types.TInt)
	view.PartitionKey, view.Clustering, view.Regular = nil, nil, nil
	view.ByName, view.ByID, view.NextColumn = map[string]*schema.Column{}, map[schema.ColumnID]*schema.Column{}, base.NextColumn
	add := func(of *schema.Column, kind schema.ColumnKind, list *[]*schema.Column) {
		c := *of
		c.Table, c.Kind, c.Position = view.Name, kind, len(*list)
		*list, view.ByName[c.Name], view.ByID[c.ID] = append(*list, &c), &c, &c
	}
	add(base.ByName[key[0]], schema.PartitionKey, &view.PartitionKey)
	for _, name := range key[1:] {
		add(base.ByName[name], schema.Clustering, &view.Clustering)
	}
	for _, c := range base.Regular {
		if !slices.Contains(key, c.Name) {
			add(c, schema.Regular, &view.Regular)
		}
	}
	view.View = &schema.View{Base: base.ID, BaseName: base.Name, All: true, Strict: true}
	base.Views = append(base.Views, view)
	return view
}

// newDesk starts the nodes. configure, unless nil, changes the options of each node by its index.
func newDesk(t *testing.T, nodes int, kind string, configure func(int, *storage.Options)) *desk {
	d := &desk{Ring: simring.Empty(t, 1, simring.NewTable(1, types.TInt)).WithLists(time.Minute), kind: kind, docs: simring.NewTable(0, types.TBlob)}
	d.docs.Name, d.docs.ID, d.docs.Options.CDC = "docs", schema.UUID{20}, new(true)
	for _, name := range []string{"w", "x", "y", "z", "n"} {
		simring.AddColumn(d.docs, name, schema.Regular, types.TBlob)
	}
	if kind == transactionWrite {
		d.docs.Options.Transactions.Mode = schema.FullTransactions
	}
	d.More = []*schema.Table{d.docs, viewOn(d.docs, 200, "v", "k", "c"), viewOn(d.docs, 201, "k", "w", "c")}
	d.More[1].Name, d.More[2].Name = "by_v", "by_w"
	d.MaxMessage = 1 << 20
	d.Configure = func(n *simring.Node, o *storage.Options) {
		if o.SegmentSize, o.MemtableSpace, o.CDC = deskSegment, 64<<20, (&cdc.Options{Space: 1 << 30}); configure != nil {
			configure(slices.Index(d.Nodes, n), o)
		}
	}
	d.WithNodes(nodes, 4, nodes)
	return d
}

// mutation writes the row of a partition.
func (d *desk) mutation(key int, values cells, timestamp int64) request.Mutation {
	b := simring.BuilderOf(d.docs, key)
	b.Row([][]byte{simring.IntBytes(0)})
	b.Cell(row.Cell{Column: d.docs.ByName["n"].ID, Value: simring.IntBytes(d.stamp), Timestamp: timestamp, Local: row.NoLocal})
	for name, length := range values {
		b.Cell(row.Cell{Column: d.docs.ByName[name].ID, Value: bytes.Repeat([]byte{byte(d.stamp)}, length), Timestamp: timestamp, Local: row.NoLocal})
	}
	return b.Mutation()
}

// keys returns the partitions that each write changes.
func (d *desk) keys() []int {
	if d.kind == loggedBatch || d.kind == transactionWrite {
		return []int{1, 2}
	}
	return []int{1}
}

// write gives values to the partition 1, and only the next number to the other one.
func (d *desk) write(values cells) error {
	n := d.Nodes[0]
	d.stamp++
	d.Run(time.Millisecond)
	changes := func(timestamp int64) []request.Mutation {
		return []request.Mutation{d.mutation(1, values, timestamp), d.mutation(2, nil, timestamp)}[:len(d.keys())]
	}
	now := n.Host.Now().UnixMicro()
	return d.Await(func(done func(error)) {
		switch {
		case d.kind == transactionWrite:
			t := &request.Transaction{Explicit: true, Writes: []request.Partition{{Table: d.docs, Key: simring.IntBytes(1)}, {Table: d.docs, Key: simring.IntBytes(2)}}}
			t.Decide = func(_ []row.Iterator, timestamp int64) ([]request.Mutation, error) { return changes(timestamp), nil }
			n.Runner.Start(n.Life, n.Coord, t, cql.Quorum, done)
		case d.kind == conditionalWrite:
			w := coordinator.Conditional{Placement: d.Placement, Read: d.readOf(d.docs, simring.IntBytes(1)), Serial: cql.Serial, Commit: cql.Quorum}
			w.Decide = func(_ row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
				return changes(ballot), true, nil
			}
			n.Coord.StartCAS(n.Life, w, func(_ bool, err error) { done(err) })
		case len(d.Nodes) == 1: // a single node needs no batch log
			done(n.Coord.Write(d.Placement, changes(now), cql.One, cql.WriteSimple))
		case d.kind == loggedBatch:
			n.Coord.StartLogged(changes(now), cql.Quorum, done)
		default:
			n.Coord.StartWrite(d.Placement, changes(now), cql.Quorum, cql.WriteSimple, done)
		}
	})
}

func (d *desk) mustWrite(values cells) {
	d.T.Helper()
	if err := d.write(values); err != nil {
		d.T.Fatal(err)
	}
	d.Run(time.Second)
}

func (d *desk) readOf(t *schema.Table, key []byte) *request.Read {
	return &request.Read{Table: t, Keys: [][]byte{key}, Now: d.World.Now().Unix()}
}

// stampIn returns the number in the first row of an iterator, or 0.
func (d *desk) stampIn(it row.Iterator) int {
	if it.NextPartition() {
		if r := it.NextRow(); r != nil {
			return int(types.Int32(r.Cell(d.docs.ByName["n"].ID).Value))
		}
	}
	return 0
}

// read returns the number in a partition, by the strongest read that its table has.
func (d *desk) read(t *schema.Table, key []byte) (stamp int) {
	d.T.Helper()
	n, rd, level := d.Nodes[0], d.readOf(t, key), cql.All
	if t == d.docs && d.kind == conditionalWrite {
		level = cql.Serial
	}
	err := d.Await(func(done func(error)) {
		if t.Transactional() {
			n.Runner.Start(n.Life, n.Coord, &request.Transaction{Reads: []*request.Read{rd}, Decide: func(rows []row.Iterator, _ int64) ([]request.Mutation, error) {
				stamp = d.stampIn(rows[0])
				return nil, nil
			}}, cql.Quorum, done)
			return
		}
		go func() {
			it, err := n.Coord.Read(n.Life, d.Placement, rd, level)
			if err == nil {
				stamp = d.stampIn(row.LiveFilter(it, t, rd.Now))
				it.Close()
			}
			done(err)
		}()
		synctest.Wait()
	})
	if err != nil {
		d.T.Errorf("%s does not answer for the key %x: %v", t.Name, key, err)
	}
	return stamp
}

// stored returns the number that one replica has in a partition.
func (d *desk) stored(n *simring.Node, key int) int {
	it, err := n.Replica.Read(n.Life, d.readOf(d.docs, simring.IntBytes(key)))
	if err != nil {
		d.T.Fatal(err)
	}
	defer it.Close()
	return d.stampIn(it)
}

func (d *desk) each(f func(*simring.Node)) {
	for _, n := range d.Nodes {
		f(n)
	}
}

func (d *desk) failWrites(keyspace string) {
	d.each(func(n *simring.Node) { n.Replica.FailWrites(keyspace) })
}

// fillChanges makes the first change of each node use up its space for change data capture, if that is small.
func (d *desk) fillChanges() {
	d.each(func(n *simring.Node) {
		if err := errors.Join(unsynced.Wait(n.Replica.Apply([]request.Mutation{d.mutation(9, cells{"x": 8 << 10}, 1)})), n.Engine.Changes().Flush()); err != nil {
			d.T.Fatal(err)
		}
	})
}

// fillDisks takes the free space of all disks, and writes until the nodes take not even the smallest write.
func (d *desk) fillDisks() {
	d.each(func(n *simring.Node) {
		n.Host.FS().SetCapacity(1)
		for length := deskMutation / 2; length > 0; {
			if unsynced.Wait(n.Replica.Apply([]request.Mutation{d.mutation(9, cells{"x": length - 1}, 1)})) != nil {
				length /= 2
			}
		}
	})
}

func (d *desk) enlargeDisks() {
	d.each(func(n *simring.Node) { n.Host.FS().SetCapacity(1 << 40) })
	time.Sleep(time.Minute) // the engines look at their disks by the clock of the bubble
}

// The fates of a write.
const (
	mustFail    = iota + 1 // its client gets an error, and it has no effect
	mustSucceed            // its client gets no error
	mustArrive             // it is applied, whatever its client is told
	mayFail                // its client gets an error, and it may be applied later
)

// refusal is a reason for which a replica refuses a write.
type refusal struct {
	// configure, before and lift may be nil. lift ends the cause.
	configure    func(node int, o *storage.Options)
	before, lift func(*desk)
	values       cells
	// fate is that on three nodes, unless fates has one for the kind of write. alone is that on one node.
	fate, alone int
	fates       map[string]int
}

var refusals = map[string]refusal{
	"too long for the partition key of a view":   {values: cells{"v": 70000}, fate: mustFail, alone: mustFail},
	"too long for a clustering column of a view": {values: cells{"w": 70000}, fate: mustFail, alone: mustFail},
	"larger than max_mutation_size":              {values: cells{"x": deskMutation}, fate: mustFail, alone: mustFail},
	"larger than a message": {
		configure: func(_ int, o *storage.Options) { o.SegmentSize = 4 << 20 }, values: cells{"x": 1 << 20}, fate: mustFail, alone: mustSucceed,
	},
	"larger than the other nodes' log segments": {
		configure: func(node int, o *storage.Options) {
			if node == 0 {
				o.SegmentSize = 4 * deskSegment
			}
		},
		values: cells{"x": deskSegment}, fate: mustSucceed, alone: mustSucceed, fates: map[string]int{plainWrite: mustArrive, loggedBatch: mayFail},
	},
	"its view updates are larger than a log segment": {
		before: func(d *desk) {
			for _, name := range []string{"x", "y", "z"} {
				d.mustWrite(cells{name: deskMutation * 3 / 4}) // two of these make too large a Paxos state, too
			}
		},
		values: cells{"v": 1, "w": 1}, fate: mustSucceed, alone: mustSucceed,
	},
	"its row is too long for a view already": {
		before: func(d *desk) {
			d.each(func(n *simring.Node) {
				if err := unsynced.Wait(n.Replica.ApplyDecided(stuck.Hint, []request.Mutation{d.mutation(1, cells{"v": 70000, "w": 70000}, 1)})); err != nil {
					d.T.Fatal(err)
				}
			})
		},
		values: cells{"v": 1}, fate: mustSucceed, alone: mustSucceed,
	},
	"change data capture is full": {
		configure: func(_ int, o *storage.Options) { o.CDC.Space = 4 << 10 }, before: (*desk).fillChanges,
		fate: mustFail, alone: mustFail, fates: map[string]int{plainWrite: mayFail, loggedBatch: mustArrive},
	},
	"change data capture is full on one replica": {
		configure: func(node int, o *storage.Options) {
			if node == 2 {
				o.CDC.Space = 4 << 10
			}
		},
		before: (*desk).fillChanges, fate: mustSucceed, alone: mustSucceed,
	},
	"fail_writes_ks": {
		before: func(d *desk) { d.failWrites("ks") }, lift: func(d *desk) { d.failWrites("") },
		fate: mustFail, alone: mustFail, fates: map[string]int{plainWrite: mayFail, loggedBatch: mustArrive},
	},
	"the disks are full": {
		before: (*desk).fillDisks, lift: (*desk).enlargeDisks,
		fate: mustFail, alone: mustFail, fates: map[string]int{plainWrite: mayFail},
	},
	"the nodes are drained": {
		before: func(d *desk) {
			d.each(func(n *simring.Node) {
				if err := n.Engine.Drain(n.Life); err != nil {
					d.T.Fatal(err)
				}
			})
		},
		lift: (*desk).CutPower, fate: mustFail, alone: mustFail, fates: map[string]int{plainWrite: mayFail},
	},
}

// TestRefusals makes each refusal happen under each kind of write, on one node and on three. Afterwards each partition answers,
// the write has happened wholly or not at all, and no later write waits for it.
func TestRefusals(t *testing.T) {
	harness.Tier2(t)
	for name, x := range refusals {
		for _, kind := range []string{plainWrite, conditionalWrite, loggedBatch, transactionWrite} {
			for _, nodes := range []int{1, 3} {
				t.Run(fmt.Sprint(name, "/", kind, "/", nodes), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { x.happen(newDesk(t, nodes, kind, x.configure)) })
				})
			}
		}
	}
}

func (x *refusal) happen(d *desk) {
	defer d.Close()
	fate, last := x.fate, d.Nodes[len(d.Nodes)-1]
	if own, ok := x.fates[d.kind]; len(d.Nodes) == 1 {
		fate = x.alone
	} else if ok {
		fate = own
	}
	if x.before != nil {
		x.before(d)
	}
	hinted := d.kind == plainWrite && len(d.Nodes) > 1
	if hinted {
		last.CutOff = true
	}
	err := d.write(x.values)
	if hinted { // this hint comes after that of the write, if there is one
		d.Nodes[0].Coord.Hints().Keep(last.Self, request.EncodeMutations(nil, []request.Mutation{d.mutation(3, nil, 1)}), d.World.Now())
		last.CutOff = false
	}
	if x.lift != nil {
		d.Run(11 * time.Second) // the hints reach the disk, and the batch is replayed in vain
		x.lift(d)
	}
	d.Run(30 * time.Second)

	applied := d.read(d.docs, simring.IntBytes(1)) == d.stamp
	if err == nil && (fate == mustFail || fate == mayFail) || err != nil && fate == mustSucceed {
		d.T.Errorf("the client gets %v", err)
	}
	if applied && fate == mustFail || !applied && (fate == mustSucceed || fate == mustArrive) {
		d.T.Errorf("applied is %v after %v", applied, err)
	}
	if len(d.keys()) > 1 && (d.read(d.docs, simring.IntBytes(2)) == d.stamp) != applied {
		d.T.Error("only a part of the write is applied")
	}
	if length := x.values["v"]; applied && length > 0 && d.read(d.docs.Views[0], bytes.Repeat([]byte{byte(d.stamp)}, length)) != d.stamp {
		d.T.Error("the view lacks the write")
	}
	if hinted && d.stored(last, 3) != d.stamp {
		d.T.Error("a later hint is not delivered")
	}
	d.expectRest()
}

// expectRest checks that no node has a mark, a batch or a stuck write.
func (d *desk) expectRest() {
	d.T.Helper()
	d.Run(time.Minute) // a write that was only reported, and that a read has repaired, leaves the list
	d.each(func(n *simring.Node) {
		batches := 0
		if err := n.Replica.Batches(0, func(coordinator.KeptBatch) { batches++ }); err != nil {
			d.T.Fatal(err)
		}
		if marks, writes := n.Replica.Voter().Intents(), n.Replica.Stuck().Writes(); marks+batches+len(writes) > 0 {
			d.T.Errorf("%v has %d marks and %d batches, and reports %v", n.Host.Addr(), marks, batches, writes)
		}
	})
}

// TestRefusedAfterDecision lets all replicas fail just when a write is decided. The write is reported as stuck, with its table, its
// key and the cause, and it is completed when the cause has gone.
func TestRefusedAfterDecision(t *testing.T) {
	harness.Tier2(t)
	for kind, reported := range map[string]stuck.Kind{
		plainWrite: stuck.Hint, conditionalWrite: stuck.Conditional, loggedBatch: stuck.BatchOrRepair, transactionWrite: stuck.Transaction,
	} {
		t.Run(kind, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := newDesk(t, 3, kind, nil)
				defer d.Close()
				last := d.Nodes[2]
				last.CutOff = kind == plainWrite
				d.Sent = func(_ netip.AddrPort, m messaging.Message) {
					if m.Verb == simring.Commits || m.Verb == messaging.PaxosCommit || m.Verb == messaging.BatchStore {
						d.failWrites("ks")
					}
				}
				if err := d.write(nil); (err == nil) != (kind == plainWrite) {
					t.Errorf("the client gets %v", err)
				}
				d.failWrites("ks")
				last.CutOff = false
				d.Run(30 * time.Second)
				if got := fmt.Sprint(last.Replica.Stuck().Writes()); !strings.Contains(got, "a "+string(reported)+" in ks.docs, key 1: ") || !strings.Contains(got, "fail_writes_ks") {
					t.Errorf("the replica reports %s", got)
				}
				d.Sent = nil
				d.failWrites("")
				d.Run(30 * time.Second)
				for _, key := range d.keys() {
					if kind != conditionalWrite && d.stored(last, key) != d.stamp || d.read(d.docs, simring.IntBytes(key)) != d.stamp {
						t.Errorf("the partition %d lacks the write", key)
					}
				}
				d.expectRest()
			})
		})
	}
}

// TestOwnFailureIsNoVote lets the coordinator's own replica fail to apply a commit, which then has only one of three replicas.
func TestOwnFailureIsNoVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t, 3, transactionWrite, nil)
		defer d.Close()
		d.Nodes[2].CutOff = true
		d.Sent = func(_ netip.AddrPort, m messaging.Message) {
			if m.Verb == simring.Commits {
				d.Nodes[0].Replica.FailWrites("ks")
			}
		}
		if err := d.write(nil); err == nil || d.Nodes[1].Replica.Voter().Intents() == 0 {
			t.Errorf("the transaction is over with %v, although a single replica has it", err)
		}
	})
}

// TestViewUpdateOfPeer sends a view update to a replica that would refuse a new write of its size.
func TestViewUpdateOfPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t, 3, plainWrite, nil)
		defer d.Close()
		b := simring.BuilderOf(d.docs.Views[0], 1)
		b.Row([][]byte{simring.IntBytes(1), simring.IntBytes(0)})
		b.Cell(row.Cell{Column: d.docs.ByName["x"].ID, Value: make([]byte, deskSegment), Timestamp: 1, Local: row.NoLocal})
		record := request.EncodeMutations(nil, []request.Mutation{b.Mutation()})
		if err := d.Await(func(done func(error)) {
			replica.SendViewUpdates(d.Nodes[0].Replica, d.Nodes[1].Self, d.docs.Views[0].ID, record, done)
		}); err != nil {
			t.Error(err)
		}
	})
}

// TestHoldGivesUp asks for the hold of a backup while a transaction is stuck. The first hold ends within seconds. A later one
// names the transaction, and does not stop other writes at all.
func TestHoldGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t, 3, transactionWrite, nil)
		defer d.Close()
		d.Refuses = func(v messaging.Verb) bool { return v == simring.Commits }
		if d.write(nil) == nil {
			t.Fatal("the transaction is not stuck")
		}
		n := d.Nodes[0]
		// The race detector sees no order between the world's events and a hold that a timer wakes later. The counter shows it that order.
		var turns atomic.Int64
		nodes := n.Replica.Voter().Nodes
		n.Replica.Voter().Nodes = func() []*ring.Node { turns.Add(1); return nodes() }
		hold := func(id uint64) string {
			ended := make(chan error, 1)
			go func() { ended <- n.Replica.Voter().Hold(n.Life, n.Coord, id, 80*time.Second) }()
			for range 700 { // the hold waits by the clock of the bubble
				time.Sleep(10 * time.Millisecond)
				// The world is for one goroutine at a time, and each event may wake the hold.
				if d.World.RunUntil(10*time.Millisecond, func() bool { turns.Add(1); synctest.Wait(); return len(ended) > 0 }) {
					return fmt.Sprint(<-ended)
				}
			}
			t.Fatal("the hold does not give up in seven seconds")
			return ""
		}
		if got := hold(1); !strings.Contains(got, "still under way") {
			t.Errorf("the first hold ends with %s", got)
		}
		d.Run(10 * time.Second)
		if got := hold(2); !strings.Contains(got, "ks.docs, key 1, is stuck") {
			t.Errorf("the second hold ends with %s", got)
		}
		d.Refuses = nil
		d.Run(time.Second)
		d.mustWrite(nil)
	})
}
