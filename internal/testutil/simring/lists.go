package simring

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/serializable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// WithLists adds two transactional tables. Call it before the nodes start. A list with an even number is one cell, which an
// append reads and overwrites. One with an odd number has a row for each element, in the order of their timestamps. Such a row may
// also have a lease, which is a cell with a TTL.
func (r *Ring) WithLists(keep time.Duration) *Ring {
	r.Lists, r.Keep = []*schema.Table{NewTable(6, types.TBlob), NewTable(7, types.TBlob)}, keep
	for _, t := range r.Lists {
		t.Options.Transactions.Mode = schema.FullTransactions
		AddColumn(t, "lease", schema.Regular, types.TInt)
	}
	return r
}

func (n *Node) startRunner() {
	n.Runner = transaction.NewRunner(n.Replica.Voter())
	var tick func()
	tick = func() {
		if n.KnownPlacement() != nil {
			if err := n.Runner.Tick(n.Life, n.Coord); err != nil {
				n.Ring.T.Error(err)
			}
		}
		n.Host.AfterFunc(transaction.TickEvery, tick)
	}
	if n.Ring.Lists != nil {
		n.Host.AfterFunc(transaction.TickEvery, tick)
	}
}

// obsoleteVotes lets compactions drop Paxos state, if only the test starts them. A background compaction cannot ask the world's clock.
func (n *Node) obsoleteVotes(t *schema.Table) func([]byte, *row.Row) bool {
	if t.ID != PaxosTable.ID || n.Ring.Lists == nil && n.Member == nil {
		return nil
	}
	return n.Replica.Obsolete
}

// PurgeVotes lets a node drop the states that it may.
func (n *Node) PurgeVotes() {
	if !n.Host.Up() || n.Engine == nil {
		return
	}
	if err := errors.Join(n.Engine.Flush(n.Life, PaxosTable.ID), n.Engine.Compactions().Major(n.Life, PaxosTable.ID, false)); err != nil {
		n.Ring.T.Error(err)
	}
}

// ListLoad is clients that read lists and append to them, with the history of what they were told.
type ListLoad struct {
	*Ring
	History []serializable.Transaction
	Next    int
	Got     Tally
	Unknown int
	// LeaseEvery, unless 0, gives a lease to the elements that are multiples of it.
	LeaseEvery int
}

// Partition returns the partition that holds a list.
func (l *ListLoad) Partition(list int) request.Partition {
	return request.Partition{Table: l.Lists[list%2], Key: IntBytes(list / 2)} // two tables share each key
}

// ReadOf returns a read of a whole list.
func (l *ListLoad) ReadOf(list int) *request.Read {
	p := l.Partition(list)
	return &request.Read{Table: p.Table, Keys: [][]byte{p.Key}, Now: l.World.Now().Unix()}
}

// ElementsOf returns a list as it is stored, four bytes for each element, and the elements whose leases are alive.
func ElementsOf(it row.Iterator) (all []byte, leased []int64) {
	var cells []row.Cell
	if it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if cells = append(cells, r.Clone().Cells[0]); r.Cell(leaseColumn) != nil {
				leased = append(leased, int64(types.Int32(r.Clustering[0])))
			}
		}
	}
	slices.SortFunc(cells, func(a, b row.Cell) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	for _, c := range cells {
		all = append(all, c.Value...)
	}
	return all, leased
}

const leaseColumn = 4

func (l *ListLoad) hasLease(list int, element int64) bool {
	return l.LeaseEvery > 0 && list%2 == 1 && element%int64(l.LeaseEvery) == 0
}

// leaseKey names a lease for the judge. To the judge a lease is a list, which is empty while the lease is alive. Its expiry is a
// transaction that nobody has sent, which appends to that list at any time. So no transaction can find it alive after one has not.
func leaseKey(list int, element int64) string { return fmt.Sprint("lease of ", element, " in ", list) }

// readsOfLeases returns what a read of a list has found of the leases of its elements.
func (l *ListLoad) readsOfLeases(list int, elements, leased []int64) (reads []serializable.Read) {
	for _, element := range elements {
		if rd := (serializable.Read{Key: leaseKey(list, element)}); l.hasLease(list, element) {
			if !slices.Contains(leased, element) {
				rd.List = []int64{element}
			}
			reads = append(reads, rd)
		}
	}
	return reads
}

// expiries returns the transactions that stand for the expiry of the leases that a read has found, each once.
func expiries(history []serializable.Transaction) (all []serializable.Transaction) {
	seen := map[string]bool{}
	for _, t := range history {
		for _, rd := range t.Reads {
			if t.Outcome == serializable.Committed && strings.HasPrefix(rd.Key, "lease") && len(rd.List) > 0 && !seen[rd.Key] {
				seen[rd.Key] = true
				all = append(all, serializable.Transaction{Outcome: serializable.Unknown, Appends: []serializable.Append{{Key: rd.Key, Value: rd.List[0]}}})
			}
		}
	}
	return all
}

// NumbersOf decodes the elements of a list's value.
func NumbersOf(elements []byte) (list []int64) {
	for b := range slices.Chunk(elements, 4) {
		list = append(list, int64(types.Int32(b)))
	}
	return list
}

// Transaction returns a transaction, and the record that its last attempt fills in. It appends unless holds says otherwise.
func (l *ListLoad) Transaction(reads, appends []int, holds func([]serializable.Read) bool) (*request.Transaction, *serializable.Transaction) {
	for _, list := range appends {
		if list%2 == 0 && !slices.Contains(reads, list) {
			reads = append(slices.Clip(reads), list)
		}
	}
	l.Next++
	value, record := l.Next, &serializable.Transaction{Start: l.World.Now().UnixNano(), Outcome: serializable.Unknown}
	t := &request.Transaction{Explicit: true, Reads: sliceutil.Map(reads, l.ReadOf), Writes: sliceutil.Map(appends, l.Partition)}
	t.Decide = func(rows []row.Iterator, timestamp int64) (ms []request.Mutation, _ error) {
		var stored [][]byte
		var leases []serializable.Read
		record.Reads, record.Appends = nil, nil
		for i, list := range reads {
			elements, leased := ElementsOf(rows[i])
			stored, leases = append(stored, elements), append(leases, l.readsOfLeases(list, NumbersOf(elements), leased)...)
			record.Reads = append(record.Reads, serializable.Read{Key: fmt.Sprint(list), List: NumbersOf(elements)})
		}
		record.Reads = append(record.Reads, leases...)
		if holds != nil && !holds(record.Reads) {
			return nil, nil
		}
		for _, list := range appends {
			p, at, elements := l.Partition(list), value, IntBytes(value)
			if list%2 == 0 {
				at, elements = 0, append(stored[slices.Index(reads, list)], elements...)
			}
			var b request.Builder
			b.Reset(p.Table, p.Key, token.Murmur3{}.Token(p.Key))
			b.Row([][]byte{IntBytes(at)})
			b.Cell(row.Cell{Column: 3, Value: elements, Timestamp: timestamp, Local: row.NoLocal})
			if ttl := 1 + value%5; l.hasLease(list, int64(value)) {
				b.Cell(row.Cell{Column: leaseColumn, Value: IntBytes(ttl), Timestamp: timestamp, TTL: int32(ttl), Local: t.Now + int64(ttl)})
			}
			ms, record.Appends = append(ms, b.Mutation()), append(record.Appends, serializable.Append{Key: fmt.Sprint(list), Value: int64(value)})
		}
		return ms, nil
	}
	return t, record
}

// Start begins a transaction. Its record stays unknown if the node crashes. done may be nil.
func (l *ListLoad) Start(n *Node, reads, appends []int, holds func([]serializable.Read) bool, done func(*serializable.Transaction)) {
	t, record := l.Transaction(reads, appends, holds)
	at, decide, begun := len(l.History), t.Decide, n.Host.Now().Unix()
	l.History = append(l.History, *record)
	t.Decide = func(rows []row.Iterator, timestamp int64) ([]request.Mutation, error) {
		defer func() { l.History[at] = *record }()
		if t.Now < begun {
			l.T.Errorf("T%d judges expiry as of %d, although its coordinator's clock had reached %d", at, t.Now, begun)
		}
		return decide(rows, timestamp)
	}
	n.Runner.Start(n.Life, n.Coord, t, cql.Quorum, func(err error) {
		l.World.Note("T%d at %v reads %v, appends to %v: %v", at, n.Host.Addr(), reads, appends, err)
		record.End, record.Outcome = l.World.Now().UnixNano(), l.OutcomeOf(err)
		switch {
		case record.Outcome == serializable.Unknown:
			l.Unknown++
		case err != nil:
			l.Got.Failed++
		case record.Appends != nil:
			l.Got.Writes++
		default:
			l.Got.Reads++
		}
		if l.History[at] = *record; done != nil {
			done(record)
		}
	})
}

// OutcomeOf tells from the error of a transaction whether it has taken effect.
func (l *ListLoad) OutcomeOf(err error) serializable.Outcome {
	if err == nil {
		return serializable.Committed
	}
	e, ok := errors.AsType[*cql.Error](err)
	switch {
	case !ok:
		l.T.Errorf("no error for a client: %v", err)
	case e.Code == cql.CodeCASUnknown:
		return serializable.Unknown
	case e.Code == cql.CodeWriteTimeout && e.Detail.(*cql.WriteTimeout).Type == cql.WriteSimple:
		return serializable.Committed
	case e.Code != cql.CodeReadTimeout && e.Code != cql.CodeUnavailable && e.Code != cql.CodeReadFailure:
		l.T.Errorf("unexpected error: %v", err)
	}
	return serializable.Aborted
}

// StartAny begins a random transaction on some lists: a read, an append, or an append whose condition may fail.
func (l *ListLoad) StartAny(n *Node, count int, done func(*serializable.Transaction)) {
	random := l.World.Rand()
	some := func(most int) []int { return random.Perm(count)[:min(count, random.IntN(most+1))] }
	reads, appends := some(3), some(3)
	var holds func([]serializable.Read) bool
	switch random.IntN(6) {
	case 0:
		appends = nil
	case 1:
		holds = func(seen []serializable.Read) bool { return len(seen) > 0 && len(seen[0].List)%4 == 0 }
	}
	if len(reads)+len(appends) == 0 {
		reads = []int{random.IntN(count)}
	}
	l.Start(n, reads, appends, holds, done)
}

// Spread starts random transactions for some time, with a mean pause between them.
func (l *ListLoad) Spread(length, pause time.Duration, count int) {
	random := l.World.Rand()
	for at := time.Duration(0); at < length; at += time.Duration(random.Int64N(int64(2 * pause))) {
		l.World.After(at, func() {
			for range 1 + random.IntN(4)/3*random.IntN(4) { // some come at once
				if n := l.Nodes[random.IntN(len(l.Nodes))]; n.Host.Up() && !n.Away {
					l.StartAny(n, count, nil)
				}
			}
		})
	}
}

// Do runs a transaction to its end. run lets the world's time pass.
func (l *ListLoad) Do(n *Node, reads, appends []int) (record *serializable.Transaction) {
	l.Start(n, reads, appends, nil, func(x *serializable.Transaction) { record = x })
	for range 1000 {
		if record != nil {
			return record
		}
		l.Pass(10 * time.Millisecond)
	}
	l.T.Fatal("a transaction does not end")
	return nil
}

// Pass lets time pass, also for the goroutines of moves.
func (l *ListLoad) Pass(d time.Duration) {
	if l.Nodes[0].Member != nil {
		l.Run(d)
	} else {
		l.World.Run(d)
	}
}

// Check judges a history of the first lists.
func (l *ListLoad) Check(by *Node, count int) {
	all := make([]int, count)
	for i := range all {
		all[i] = i
	}
	l.Judge(by, all)
}

// Judge ends the history with a read of all its lists, and judges it. It returns that read. No mark may be left.
func (l *ListLoad) Judge(by *Node, all []int) []serializable.Read {
	for _, n := range l.Nodes {
		if n.Host.Up() && !n.Away && (n.Member == nil || !n.Member.Left) && n.Replica.Voter().Intents() > 0 {
			l.T.Errorf("%v has %d marks at rest", n.Host.Addr(), n.Replica.Voter().Intents())
		}
	}
	last := l.Do(by, all, nil)
	if last.Outcome != serializable.Committed {
		l.T.Error("the last read has failed")
	} else if err := serializable.Check(slices.Concat(l.History, expiries(l.History))); err != nil {
		l.T.Error(err)
	}
	l.Got.Failed, l.Got.Trace = l.Got.Failed+l.Unknown, l.World.Trace()
	return last.Reads[:min(len(all), len(last.Reads))]
}

// These are short names for the verbs of a transaction, and times that its tests wait.
const (
	Prepares = messaging.TransactionPrepare
	Accepts  = messaging.TransactionAccept
	Commits  = messaging.TransactionCommit
	Finishes = messaging.TransactionFinish
	// AfterLease is a time after which voters no longer wait for a silent coordinator, and do not yet settle its marks.
	AfterLease = 1100 * time.Millisecond
	Moment     = 30 * time.Millisecond
)
