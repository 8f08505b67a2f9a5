package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// mishap is the story of one write. At its end, the replicas that have acknowledged the write lose tombstones.
type mishap struct {
	// waits is set if the table has the default settings, and otherwise "timeout" chooses as for newByAge.
	waits, timeout bool

	// copies is how many replicas the client waits for. If "missed" is set, the others do not get the write.
	copies int
	missed bool
	// byHolder is set if a replica that acknowledges the write is also its coordinator.
	byHolder  bool
	timestamp int64 // 0 for the current time
	// crash names who crashes, and crashAfter is the time since the acknowledgement.
	crash             string
	crashAfter        time.Duration
	repaired, deleted bool
}

// TestLossNeverGuesses checks that a damaged replica ends with the right row or asks the operator, and that it asks only with a reason.
func TestLossNeverGuesses(t *testing.T) {
	t.Parallel()
	for seed := range harness.Seeds(t, harness.ByTier(2, 16, 100)) {
		r := harness.Rand(seed)
		oneIn := func(n int) bool { return r.IntN(n) == 0 }
		x := mishap{
			timeout: oneIn(2), copies: 1 + r.IntN(4)/3, missed: !oneIn(3), byHolder: oneIn(2), repaired: oneIn(5), deleted: oneIn(2),
			timestamp: []int64{0, 0, 1000, row.Timeless + 1}[r.IntN(4)], crash: []string{"", "coordinator", "coordinator", "holder"}[r.IntN(4)],
			crashAfter: []time.Duration{0, 0, 1500 * time.Millisecond, 3 * time.Second, time.Minute}[r.IntN(5)],
		}
		x.waits = oneIn(4)
		harness.Bubble(t, func(t *testing.T) {
			if !x.waits {
				x.run(newByAge(t, seed, x.timeout))
				return
			}
			m := newMonthsWith(t, seed, func(o *Options) { o.Peers.Hints.Disabled = true })
			m.repair(admin.RepairOptions{Full: true}, "successfully")
			m.jump(day)
			x.run(m)
		})
	}
}

func (x mishap) run(m *months) {
	// The nodes are created anew when they restart, and only their ids stay.
	first := slices.Clone(m.nodes)
	holders := func() []*Node { return sliceutil.Map(first[:x.copies], m.current) }
	witnesses := func() []*Node { return sliceutil.Map(first[x.copies:], m.current) }
	at := x.write(m, holders(), witnesses())
	if m.jump(day); x.repaired {
		m.without(m.nodes, func() {}) // the witnesses take writes again
		m.repair(admin.RepairOptions{Full: true}, "successfully")
	}
	if x.deleted {
		var b request.Builder
		b.Reset(m.table, keyOf(0), token.Murmur3{}.Token(keyOf(0)))
		b.DeletePartition(row.Deletion{Timestamp: at + 1, Local: m.now().Unix()})
		for _, n := range witnesses() {
			m.must(n.replica.Apply([]request.Mutation{b.Mutation()}))
		}
	}
	m.jump(11 * day)
	m.compact(witnesses()...)
	damaged := m.loseTombstones(holders()...)
	asked := m.answer(!x.deleted, damaged...)
	if untroubled := x.repaired || !x.missed && (x.crash == "" || x.crashAfter > 2*time.Second); asked && untroubled && x.copies == 1 {
		m.t.Errorf("%+v: the node asks without a reason", x)
	}
	excused := x.deleted && !x.waits && !x.timeout && x.missed && !x.repaired // the operator has shortened the grace
	for _, n := range damaged {
		if has := m.values(n)[0] == 7; has == x.deleted && !excused {
			m.t.Errorf("%+v: the node has the row: %t, and has asked: %t", x, has, asked)
		}
	}
}

// write sets the key 0 to 7, lets a node crash, and returns the timestamp.
func (x mishap) write(m *months, holders, witnesses []*Node) int64 {
	through, at := witnesses[0], cmp.Or(x.timestamp, m.timestamp())
	if x.byHolder {
		through = holders[0]
	}
	if x.missed {
		ignoreWrites(witnesses...)
		defer refuseWrites(witnesses[0], m.table)()
	}
	m.must(through.Proxy.Write(m.t.Context(), m.cell(0, 7, at), cql.WriteSimple, []cql.Consistency{cql.One, cql.Quorum}[x.copies-1]))
	if !x.missed {
		harness.Await(m.t, "all replicas have the row", func() bool { return all(m.nodes, func(n *Node) bool { return m.values(n)[0] == 7 }) })
	}
	<-time.After(x.crashAfter)
	if n := map[string]*Node{"coordinator": through, "holder": holders[0]}[x.crash]; n != nil {
		if n == witnesses[0] { // it stands for a coordinator that is no replica, and so has no record of the write
			m.must(n.events.ForgetUnconfirmed())
		}
		m.resume(n, m.stop(n))
		m.awaitUp()
	}
	<-time.After(time.Minute)
	return at
}

// current returns the running node that has the id of n.
func (m *months) current(n *Node) *Node {
	return sliceutil.Find(m.nodes, func(x *Node) bool { return x.self.ID == n.self.ID })
}

// refuseWrites makes a node fail the writes to a table, even those that it coordinates.
func refuseWrites(n *Node, t *schema.Table) (undo func()) {
	set := func(arriving func([]request.Mutation) error) {
		hooks := n.engineHooks(n.engine)
		hooks.Arriving = arriving
		n.engine.SetHooks(hooks)
	}
	set(func(ms []request.Mutation) error {
		if ms[0].Table.ID == t.ID {
			return errors.New("the test refuses the write")
		}
		return nil
	})
	return func() { set(n.Refills.arriving) }
}

// TestQuorumWriteIsNotWatched checks that the crash of a coordinator casts no doubt on a write that two replicas have acknowledged.
func TestQuorumWriteIsNotWatched(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		m.must(m.nodes[0].Proxy.Write(m.t.Context(), m.cell(0, 7, m.timestamp()), cql.WriteSimple, cql.Quorum))
		for _, n := range m.nodes {
			if got := n.events.Records().Unconfirmed(); len(got) > 0 {
				m.t.Errorf("a replica watches %v", got)
			}
		}
	})
}

// writeAsOlder sets the key 0 to 7 on the node n alone, through a coordinator that behaves like an older version.
func (m *months) writeAsOlder(older, n *Node) {
	older.net.Handle(messaging.Confirm, func(*messaging.Request, func([]byte, error)) {})
	write := messaging.Message{Verb: messaging.Write, Body: request.EncodeMutations(nil, m.cell(0, 7, m.timestamp())), Timeout: time.Second}
	_, err := older.Refills.missed.call(n.self.Internode, write)
	m.must(err)
}

// TestOlderCoordinator has a write come from a node that neither reports nor confirms.
func TestOlderCoordinator(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		n := m.nodes[2]
		m.writeAsOlder(m.nodes[0], n)
		<-time.After(time.Minute)
		m.purgeOn(1, m.nodes[:2]...)
		n = m.loseTombstones(n)[0]
		m.answer(true, n)
		m.expectKept(n, 0, 1)
	})
}

// hint has the first node send a hint that sets a key to 7.
func (m *months) hint(to *Node, k int, at int64) {
	body := request.EncodeMutations(make([]byte, 8), m.cell(k, 7, at))
	_, err := m.nodes[0].Refills.missed.call(to.self.Internode, messaging.Message{Verb: messaging.SiftedHint, Body: body, Timeout: time.Second})
	m.must(err)
}

// TestHintIsDoubted has one replica get the hints of writes about which it has no report. It may crash right after the last one, and
// the table may begin to purge tombstones by their age only later.
func TestHintIsDoubted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ timeout, crash bool }{{true, false}, {true, true}, {false, true}} {
		harness.Bubble(t, func(t *testing.T) {
			m := newMonthsWith(t, 1, func(o *Options) { o.PurgeByTime = c.timeout })
			n := m.nodes[2]
			for _, k := range []int{2, 0} {
				<-time.After(100 * time.Millisecond)
				m.hint(n, k, m.timestamp())
			}
			if c.crash {
				n = m.resume(n, m.stop(n))
				m.awaitUp()
			}
			<-time.After(10 * time.Second) // the row that is deleted next must not be in the hints' span
			if !c.timeout {
				m.setGrace(0)
			}
			m.purgeOn(1, m.nodes[:2]...)
			n = m.loseTombstones(n)[0]
			m.answer(true, n)
			m.expectKept(n, 0, 1)
		})
	}
}

// asOlderVersion leaves a stopped node's clock as an older version does.
func (m *months) asOlderVersion(disk vfs.FS) {
	b, err := json.Marshal(clock.Past{Own: m.now().UnixMicro(), Count: m.now().UnixMicro()})
	m.must(err, vfs.ReplaceFile(disk, "data/"+clock.Name, vfs.Seal(b)))
}

// TestLossAfterUpgrade gives one replica an old row without any record, as an older version does. The first start of the new version may
// fail to record its doubt, or may lose its commit log.
func TestLossAfterUpgrade(t *testing.T) {
	t.Parallel()
	for name, firstStart := range map[string]func(*months, *Node, *vfs.Mem) *vfs.Mem{
		"untroubled": func(_ *months, _ *Node, disk *vfs.Mem) *vfs.Mem { return disk },
		"full disk":  (*months).runWithoutRoom, "failed start": (*months).failToStart,
		"lost log": func(m *months, n *Node, disk *vfs.Mem) *vfs.Mem {
			n = m.resume(n, disk)
			<-time.After(10 * time.Second)
			return m.stopWithoutLog(n)
		},
	} {
		test := func(m *months) {
			n := m.nodes[2]
			m.repair(admin.RepairOptions{Full: true}, "successfully")
			m.jump(day)
			_, err := n.engine.ApplyDecided(m.cell(0, 7, 1000))
			m.must(err, n.engine.Flush(m.t.Context()))
			disk := m.stop(n)
			m.asOlderVersion(disk)
			n = m.loseTombstones(m.resume(n, firstStart(m, n, disk)))[0]
			if !m.answer(true, n) {
				m.t.Error("the node has guessed")
			}
			m.expectKept(n, 0, 1)
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) { test(newMonths(t, 1)) })
			if name == "untroubled" {
				eachPurgeByAge(t, test)
			}
		})
	}
}

// startWith starts a stopped node with options that hold for this run alone.
func (m *months) startWith(n *Node, disk *vfs.Mem, change func(*Options)) (*Node, error) {
	adjust := m.adjust
	defer func() { m.adjust = adjust }()
	m.adjust = func(o *Options) {
		adjust(o)
		change(o)
	}
	return m.start(m.t.Context(), n.self.Internode, disk)
}

// startFaulty starts a stopped node on a disk whose operations the hook can fail.
func (m *months) startFaulty(n *Node, disk *vfs.Mem, hook func(op vfs.Op, name string) error) (*Node, error) {
	return m.startWith(n, disk, func(o *Options) { o.FS = &vfs.Faulty{FS: o.FS, Hook: hook} })
}

// runWithoutRoom runs a stopped node for a while with room for small files, but not for a commit log or an SSTable.
func (m *months) runWithoutRoom(n *Node, disk *vfs.Mem) *vfs.Mem {
	n, err := m.startFaulty(n, disk, func(op vfs.Op, name string) error {
		if op == vfs.OpReserve && strings.Contains(name, "/commitlog/") || op == vfs.OpCreate && strings.Contains(name, "-Data.db") {
			return syscall.ENOSPC
		}
		return nil
	})
	m.must(err)
	<-time.After(10 * time.Second)
	return m.kill(n)
}

// failToStart lets a start fail when the node reads its table events.
func (m *months) failToStart(n *Node, disk *vfs.Mem) *vfs.Mem {
	_, err := m.startFaulty(n, disk, func(op vfs.Op, name string) error {
		if op == vfs.OpRead && strings.Contains(name, "/system/local-") && strings.HasSuffix(name, "-Data.db") {
			return syscall.ENOMEM
		}
		return nil
	})
	if !errors.Is(err, syscall.ENOMEM) {
		m.t.Fatalf("the start has ended with %v", err)
	}
	return disk
}

// TestRefusedWritesAreNotLogged sends lone writes to a node with a full disk for a while. Their records must not use up its last room.
func TestRefusedWritesAreNotLogged(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newByAge(t, 1, false)
		n := m.nodes[2]
		m.fill(n)
		before := n.engine.Writes()
		for range 40 {
			m.must(m.nodes[0].Proxy.Write(m.t.Context(), m.cell(0, 7, m.timestamp()), cql.WriteSimple, cql.One))
			<-time.After(time.Second)
		}
		if records := n.engine.Writes() - before; records > 10 {
			t.Errorf("the node has logged %d records", records)
		}
		m.machines[n.self.Internode].fs.SetCapacity(0)
		harness.Await(t, "all writes are confirmed", func() bool { return len(n.events.Records().Unconfirmed()) == 0 })
	})
}

// TestCopyFromBeforeUpgrade checks that a repair ends the doubt about an older version's rows, even for a copy of that version's folder.
func TestCopyFromBeforeUpgrade(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		n := m.nodes[2]
		m.put(0, 2, 7, m.nodes...)
		disk := m.stop(n)
		m.asOlderVersion(disk)
		old := disk.KillClone()
		n = m.resume(n, disk)
		m.awaitUp()
		m.deleteOn(1, m.nodes...)
		for range 2 {
			m.jump(11 * day)
			m.repair(admin.RepairOptions{Full: true}, "successfully")
		}
		m.compact(m.nodes...)
		m.kill(n)
		m.lose(old, refill.OldCopy)
		m.expectKept(m.resume(n, old), 0, 1)
	})
}

// TestUnconfirmedOutlivesLog flushes a row whose write has not ended, and then loses the commit log.
func TestUnconfirmedOutlivesLog(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newByAge(t, 1, false)
		n := m.nodes[2]
		ignoreWrites(m.nodes[:2]...)
		m.must(n.Proxy.Write(m.t.Context(), m.cell(0, 7, 1000), cql.WriteSimple, cql.One))
		m.files(n)
		n = m.loseLog(n)
		m.answer(true, n)
		m.expectKept(n, 0, 1)
	})
}

// TestDoubtOutlivesRestartAndLog flushes a doubtful row only after a restart, and then loses the commit log.
func TestDoubtOutlivesRestartAndLog(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newByAge(t, 1, false)
		n := m.nodes[2]
		m.writeAsOlder(m.nodes[0], n)
		<-time.After(time.Minute)
		n = m.resume(n, m.stop(n))
		m.files(n)
		n = m.loseLog(n)
		m.answer(true, n)
		m.expectKept(n, 0, 1)
	})
}

// TestUnconfirmedWriteMoves moves a row to a new replica while its only replica still awaits the confirmation.
func TestUnconfirmedWriteMoves(t *testing.T) {
	t.Parallel()
	eachPurgeByAge(t, func(m *months) {
		n, at := m.nodes[2], m.timestamp()
		m.must(n.events.SaveUnconfirmed(netip.AddrPort{}, missed.Spans{{From: at, To: at}}), n.replica.Apply(m.cell(0, 7, at)))
		n = m.loseTombstones(m.handOver(n))[0]
		m.answer(true, n)
		m.expectKept(n, 0, 1)
	})
}
