package migration

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/smallfile"
)

// move is one simulated migration, with its clients, its operator and its faults.
type move struct {
	*world
	// Clients write the keys below hotKeys of rows and counts. The register is a row that only conditional writes change.
	rows, counts, register *schema.Table
	racers                 *racers
	fromSnapshots, counted bool
	// calm is set when the faults end, and turns counts the switches and steps back.
	calm  atomic.Bool
	turns atomic.Int32
	// lastError is what the operator was told last.
	lastError atomic.Pointer[string]

	told sync.Mutex // guards what the clients were told
	// granted is the highest value of the register that a client has set, and grants has all of them.
	granted int32
	grants  map[int32]bool
	// deleted has a time before each acknowledged deletion of a row, by key. It only counts since the table's last truncation.
	deleted     map[int32]int64
	truncatedAt int64
}

const hotKeys = 8

func key(k int32) []byte { return types.AppendInt32(nil, k) }

// newMove returns three hosts, which are down, in the phase mirror. The seed also chooses the kind of the migration.
func newMove(t *testing.T, seed uint64) *move {
	w := &world{
		T: t, sim: simulator.New(seed), seed: seed, began: time.Now(), here: newStore(1), there: newStore(2), lag: 300 * time.Millisecond,
		tallies: origin.Counts{Writes: map[string]int64{}}, truncations: map[schema.UUID]int64{},
	}
	if w.logged = os.Getenv("SIMULATOR_LOG") != ""; w.logged {
		w.sim.Log(func(line string) { fmt.Println(line) })
	}
	s, tables := schema.NewSnapshot(), byte(0)
	for _, text := range []string{
		"CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE k.rows (k int PRIMARY KEY, v int, w int, l list<int>)", "CREATE TABLE k.counts (k int PRIMARY KEY, a counter, b counter)",
		"CREATE TABLE k.register (k int PRIMARY KEY, v int)", "CREATE TABLE k.visits (k int PRIMARY KEY, n counter)",
	} {
		var res schema.Result
		change, err := PlanChange(s, token.Murmur3{}, text)
		if err == nil {
			res, err = change(s, &schema.Env{NewID: func() schema.UUID { tables++; return schema.UUID{tables} }})
		}
		if err == nil {
			s, err = schema.Apply(s, res.Change)
		}
		if err != nil {
			t.Fatal(text, err)
		}
	}
	m := &move{
		world: w, rows: s.Table("k", "rows"), counts: s.Table("k", "counts"), register: s.Table("k", "register"),
		fromSnapshots: seed%2 == 0, counted: seed%3 != 0, grants: map[int32]bool{}, deleted: map[int32]int64{},
	}
	first := metadata.Migration{
		Version: 1, ID: schema.UUID{1}, Login: schema.UUID{1}, Phase: metadata.Mirroring, Keyspaces: []string{"k"}, IgnoreConditional: true,
		Truncations: map[schema.UUID]int64{}, Audited: true,
	}
	if !m.counted {
		first.Ignored = []string{"all"}
	}
	nodes := []*ring.Node{w.addHost().self, w.addHost().self, w.addHost().self}
	w.log.Store(&metadata.State{Topology: ring.New(nodes), Schema: s, Migration: first})
	m.racers = &racers{move: m, visits: s.Table("k", "visits")}
	w.committed, w.answering = m.judgeChange, m.racers.raceComparison
	return m
}

// stop ends all goroutines.
func (m *move) stop() {
	for _, h := range m.hosts {
		h.crash()
	}
	m.tasks.Wait()
}

// TestSimulatedMigrations moves tables under load, with crashes, cuts, lost messages, changes of the ring, wrong clocks, and an origin that
// others write to and truncate. Whenever the other side begins to answer, it must give the same answers.
func TestSimulatedMigrations(t *testing.T) {
	turns := 0
	for seed := range simulator.Seeds(t, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newMove(t, seed)
				m.run()
				turns += int(m.turns.Load())
			})
		})
	}
	t.Logf("%d switches and steps back", turns)
}

func (m *move) run() {
	ctx, cancel := context.WithCancel(context.Background())
	defer m.stop()
	defer cancel()
	m.fill()
	m.racers.fill()
	for i, h := range m.hosts {
		h.skew.Store(int64(m.upTo(400*time.Millisecond) - 200*time.Millisecond))
		m.start(h)
		m.tasks.Go(func() { m.serveClient(ctx, rand.New(rand.NewPCG(m.seed, uint64(100+i)))) })
	}
	m.tasks.Go(func() { m.operate(ctx, rand.New(rand.NewPCG(m.seed, 99))) })
	m.planFaults()
	if !m.runUntil(10*time.Minute, func() bool { return m.record().Phase == metadata.NotMigrating }) {
		m.Fatalf("the migration does not end: %+v\n%s", m.record(), *m.lastError.Load())
	}
	m.runUntil(2*time.Second, func() bool { return false })
	for _, h := range m.hosts {
		if _, err := h.disk.Stat("data/" + smallfile.OriginLogin.Name); err == nil && h.life.Load() != nil && !m.Failed() {
			m.Errorf("host %d still has the login", h.self.ID[0])
		}
	}
}

// fill writes the origin's history: also deletions, and rows that no client writes again, which expire in half an hour.
func (m *move) fill() {
	now := m.now().UnixMicro()
	for i := range 60 {
		x := m.anyWrite(m.sim.Rand(), now-int64(60-i)*1e6)
		m.there.apply(&x, x.Timestamp)
		m.noteAcknowledged(&x, x.Timestamp)
	}
	for k := int32(hotKeys); k < 2*hotKeys; k++ {
		m.there.apply(&exec.Statement{Table: m.rows, Verb: planner.Insert, Key: key(k), TTL: 1800, Assignments: set(m.rows, "v", planner.OpSet, key(k))}, now)
	}
	m.there.apply(&exec.Statement{Table: m.register, Verb: planner.Insert, Key: key(0), Assignments: set(m.register, "v", planner.OpSet, key(0))}, now-60e6)
}

func set(t *schema.Table, column string, kind planner.OpKind, v []byte) []exec.Assignment {
	return []exec.Assignment{{Kind: kind, Column: t.ByName[column], Value: planner.Value{Bytes: v}}}
}

// anyWrite returns a write without a condition. Some have a timestamp from the past.
func (m *move) anyWrite(random *rand.Rand, now int64) exec.Statement {
	x := exec.Statement{Table: m.rows, Verb: planner.Update, Key: key(random.Int32N(hotKeys)), Timestamp: now - random.Int64N(1000)}
	column, v := []string{"v", "w"}[random.IntN(2)], key(random.Int32N(1000))
	switch kind := random.IntN(20); {
	case kind < 4:
		x.Assignments = set(m.rows, column, planner.OpSet, v)
	case kind < 7:
		x.Verb, x.Assignments = planner.Insert, set(m.rows, column, planner.OpSet, v)
	case kind < 8:
		x.Verb = planner.Insert
	case kind < 10:
		x.Verb, x.Assignments = planner.Delete, set(m.rows, column, planner.OpDelete, nil)
	case kind < 13:
		x.Verb = planner.Delete
	case kind < 15:
		x.Assignments = set(m.rows, "l", planner.OpAppend, elements(v).Bytes)
		return x
	default:
		x.Table, x.Key = m.counts, key(random.Int32N(3))
		if x.Assignments = set(m.counts, []string{"a", "b"}[random.IntN(2)], planner.OpIncrement, types.AppendInt64(nil, 2*random.Int64N(2)-1)); random.IntN(30) == 0 {
			x.Verb, x.Assignments = planner.Delete, nil
		}
		return x
	}
	if random.IntN(5) == 0 {
		x.Timestamp -= 2e6 + random.Int64N(90e6)
	}
	return x
}

// anyLife returns the life of a host, or nil if that is down.
func (m *move) anyLife(random *rand.Rand) *life {
	nodes := m.log.Load().Topology.Nodes()
	return m.hostOf(nodes[random.IntN(len(nodes))]).life.Load()
}

// serveClient sends requests, one at a time, with pauses in which rows are left alone.
func (m *move) serveClient(ctx context.Context, random *rand.Rand) {
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) == nil; pause = time.Duration(random.IntN(160)) * time.Millisecond {
		l := m.anyLife(random)
		if l == nil || m.seed%4 == 1 && time.Since(m.began)%(8*time.Second) > 3*time.Second {
			continue
		}
		x := m.anyWrite(random, m.now().UnixMicro())
		switch kind := random.IntN(10); {
		case kind < 3:
			m.takeTurn(l)
		case kind < 4 && x.Table == m.rows && !slices.ContainsFunc(x.Assignments, func(a exec.Assignment) bool { return isList(a.Column) }):
			x.Exists = true
			if began := m.now().UnixMicro(); m.decide(l, x) {
				m.noteAcknowledged(&x, began-1e6)
			}
		case m.write(l, x):
			m.noteAcknowledged(&x, x.Timestamp)
		}
	}
}

func (m *move) noteAcknowledged(x *exec.Statement, at int64) {
	m.told.Lock()
	defer m.told.Unlock()
	if k := types.Int32(x.Key); x.Table == m.rows && x.Verb == planner.Delete && x.Assignments == nil && at > m.truncatedAt {
		m.deleted[k] = max(m.deleted[k], at)
	}
}

// applyHere is what planner/exec does for a statement in this cluster.
func (m *move) applyHere(l *life, x exec.Statement) error {
	return l.write(l.ctx, fmt.Sprintf(" apply %s %x %d", x.Table.Name, x.Key, x.Timestamp), x.Table, func() { m.here.apply(&x, m.now().UnixMicro()) })
}

// write reports whether a write without a condition was acknowledged.
func (m *move) write(l *life, x exec.Statement) bool {
	w := &exec.Mirrored{Statements: []exec.Statement{x}, Kind: cql.WriteSimple, Level: cql.Quorum}
	if x.Table.Counter {
		w.Kind = cql.WriteCounter
	}
	return nil == l.service.Mirror(l.ctx, func(to exec.Mirror) error {
		if to == nil {
			return errChanged
		}
		return to.Write(l.ctx, w, func() error { return m.applyHere(l, x) })
	})
}

// decide reports whether a conditional write was applied, and nothing has failed.
func (m *move) decide(l *life, x exec.Statement) (applied bool) {
	w := &exec.Mirrored{Kind: cql.WriteCAS, Level: cql.Quorum, Serial: cql.Serial, Table: x.Table, Key: x.Key}
	err := l.service.Mirror(l.ctx, func(to exec.Mirror) error {
		if to == nil {
			return errChanged
		}
		if !to.OriginDecides() {
			return to.Write(l.ctx, w, func() (err error) {
				y := x
				if applied, err = fetch(l.ctx, l, toPeers, fmt.Sprintf(" cas %x", x.Key), func() bool { return m.here.decide(&y, l.Timestamp()) }); applied {
					w.Statements = []exec.Statement{y}
				} else if err != nil {
					w.Earlier = []exec.Statement{x}
				}
				return err
			})
		}
		var missed error
		here := func() error { missed = m.applyHere(l, x); return missed }
		if x.Timestamp = to.EarliestBallot(l.ctx); x.Timestamp == 0 {
			here, missed = nil, errLost
		}
		w.Statements = []exec.Statement{x}
		_, rows, err := to.Decide(l.ctx, w, here)
		applied = err == nil && missed == nil && types.Bool(rows[0][0])
		return err
	})
	return applied && err == nil
}

// takeTurn reads the register, and tries to raise it. No read may be stale, and no value may be granted twice.
func (m *move) takeTurn(l *life) {
	m.told.Lock()
	least := m.granted
	m.told.Unlock()
	it, err := l.service.Read(l.ctx, scope{table: m.register, key: key(0)}.read(m.now().Unix()), cql.Quorum)
	if err != nil {
		return
	}
	seen := int32(-1)
	if c := openCursor(m.register, it); c.row != nil && len(c.row.Cells) > 0 {
		seen = types.Int32(c.row.Cells[0].Value)
	}
	if it.Close(); seen < least {
		m.Errorf("a client reads the register as %d after another has set it to %d", seen, least)
	}
	x := exec.Statement{Table: m.register, Verb: planner.Update, Key: key(0), Assignments: set(m.register, "v", planner.OpSet, key(seen+1))}
	if x.Tests = []exec.Test{{Operands: [][]byte{key(seen)}}}; !m.decide(l, x) {
		return
	}
	m.told.Lock()
	defer m.told.Unlock()
	if m.grants[seen+1] {
		m.Errorf("two clients have raised the register to %d", seen+1)
	}
	m.grants[seen+1], m.granted = true, max(m.granted, seen+1)
}

// operate takes the next step at any host, again and again. It goes back and forth until the faults have ended.
func (m *move) operate(ctx context.Context, random *rand.Rand) {
	for backoff.Sleep(ctx, time.Duration(random.IntN(2000))*time.Millisecond) == nil {
		l, record := m.anyLife(random), m.record()
		if l == nil {
			continue
		}
		a := operations.MigrationStep{Step: nextStep[record.Phase]}
		switch c := record.Snapshots; {
		case record.Phase == metadata.Mirroring:
			a.FromSnapshots = m.fromSnapshots
		case record.Phase == metadata.Copying && c != nil && c.Tag != "" && !c.Complete():
			m.send(l)
			continue
		case record.Phase == metadata.Verifying:
			told := m.lastError.Load()
			a.AcceptInexact = told != nil && strings.Contains(*told, "--accept-inexact")
		case record.Phase == metadata.Deciding:
			if record.Keep == "" {
				a.Keep = string(metadata.ThisSide)
			}
			if !m.calm.Load() || m.turns.Load() < 3 {
				a.Step = "back"
			}
		}
		_, err := l.service.Step(l.ctx, a)
		m.lastError.Store(new(fmt.Sprint(a.Step, ": ", err)))
	}
}

// send does what nodetool snapshot and helenus migrate send do.
func (m *move) send(l *life) {
	res, err := l.service.Step(l.ctx, operations.MigrationStep{Step: "send"})
	if err != nil {
		return
	}
	x := res.Shipment
	for _, id := range x.Tables {
		t := l.Schema().ByID.At(id)
		snapshot, err := fetch(l.ctx, l, toOrigin, " snapshot", func() storedRows { return maps.Clone(m.there.rows[t]) })
		if err != nil || backoff.Sleep(l.ctx, 300*time.Millisecond) != nil || l.do(l.ctx, toPeers, " import", func() error {
			if !m.record().Receives(id, x.Job) {
				return errChanged
			}
			for key, r := range snapshot {
				m.here.merge(t, []byte(key), r)
			}
			return nil
		}) != nil {
			return
		}
	}
	x.Flush = &operations.FlushCheck{}
	_, _ = l.service.Step(l.ctx, operations.MigrationStep{Step: "sent", Sent: x}) // the operator sends again
}

// planFaults schedules the faults of the first seconds. They come in bursts, so that steps succeed between them.
func (m *move) planFaults() {
	const stormy = 25 * time.Second
	random := m.sim.Rand()
	if m.seed%7 == 0 {
		for _, h := range m.hosts {
			h.skew.Add(int64(time.Hour))
			m.sim.After(12*time.Second, func() { h.skew.Add(-int64(time.Hour)) })
		}
	}
	for range 2 + random.IntN(6) {
		m.sim.After(m.upTo(stormy), m.fault)
	}
	m.sim.After(stormy+2*time.Second, func() { m.calm.Store(true) })
}

func (m *move) fault() {
	random, nodes := m.sim.Rand(), m.log.Load().Topology.Nodes()
	h, lasts := m.hostOf(nodes[random.IntN(len(nodes))]), m.upTo(3*time.Second)
	// Nothing can show a foreign write that comes between a hold's last question and its end. After the switch it is a dispute.
	open := !m.record().Held && m.record().Phase != metadata.Deciding
	kind := random.IntN(9)
	m.sim.Note("fault %d at host %d", kind, h.self.ID[0])
	switch {
	case kind < 2 && h.life.Load() != nil:
		h.crash()
		m.sim.After(lasts, func() {
			if ring.Has(m.log.Load().Topology.Nodes(), h.self.ID) {
				m.start(h)
			}
		})
	case kind < 4:
		link := random.IntN(2)
		h.cut[link] = true
		m.sim.After(lasts, func() {
			h.cut[link] = false
			h.learn(m.log.Load())
		})
	case kind < 6:
		m.loss = 0.1
		m.sim.After(lasts, func() { m.loss = 0 })
	case kind == 6:
		m.changeRing(h)
	case kind == 7 && open && m.counted:
		x := m.anyWrite(random, m.now().UnixMicro())
		x.Key = key(hotKeys + random.Int32N(hotKeys))
		m.there.apply(&x, m.now().UnixMicro())
		m.tallies.Writes[nameOf(x.Table)]++
	case kind == 8 && open:
		t := []*schema.Table{m.rows, m.counts}[random.IntN(2)]
		m.there.truncate(t)
		m.truncations[t.ID] = m.now().UnixMilli()
		m.told.Lock()
		defer m.told.Unlock()
		clear(m.deleted)
		m.truncatedAt = m.now().UnixMicro()
	}
	synctest.Wait()
}

// changeRing lets a new host join, or else one leave.
func (m *move) changeRing(leaver *host) {
	nodes := m.log.Load().Topology.Nodes()
	var joiner *host
	if len(nodes) < 3 || m.sim.Rand().IntN(2) == 0 {
		joiner = m.addHost()
		nodes = append(slices.Clone(nodes), joiner.self)
	} else {
		leaver.crash()
		nodes = sliceutil.Filter(nodes, func(n *ring.Node) bool { return n.ID != leaver.self.ID })
	}
	m.commit(func(s *metadata.State) { s.Topology, s.LastMove = ring.New(nodes), s.LastMove+1 })
	if joiner != nil {
		m.start(joiner)
	}
}

// judgeChange checks the sides at the moment when the log changes the one that answers.
func (m *move) judgeChange(was, next *metadata.Migration) {
	if was.Phase == next.Phase || was.Phase != metadata.Deciding && next.Phase != metadata.Deciding {
		return
	}
	m.turns.Add(1)
	if next.Phase != metadata.NotMigrating {
		m.racers.raceChange(was.Phase == metadata.Deciding)
	}
	step := fmt.Sprintf("at %v, from %s to %q", time.Since(m.began), was.Phase, next.Phase)
	for _, t := range []*schema.Table{m.rows, m.counts, m.register, m.racers.visits} {
		if here, there := m.here.answers(t, m.now().Unix()), m.there.answers(t, m.now().Unix()); !slices.Equal(here, there) {
			only := func(a, b []string) string {
				return strings.Join(sliceutil.Filter(a, func(line string) bool { return !slices.Contains(b, line) }), "\n")
			}
			m.Errorf("%s, the answers change. Here:\n%s\nAt the origin:\n%s", step, only(here, there), only(there, here))
		}
	}
	if !m.fromSnapshots && !next.AcceptInexact && !was.AcceptInexact && len(m.truncations) == 0 {
		m.Errorf("%s, the operator was not asked about the copy by CQL", step)
	}
	if next.Phase == metadata.Deciding && m.turns.Load() == 1 {
		m.judgeHidden(step)
	}
}

// judgeHidden checks what later writes would meet. No mend may have left a tombstone that the origin lacks, and a copy from snapshots must
// have every acknowledged deletion. It is for the first switch: after that, a failed write may leave a tombstone here alone.
func (m *move) judgeHidden(step string) {
	m.told.Lock()
	defer m.told.Unlock()
	for k := range int32(2 * hotKeys) {
		for _, name := range []string{"v", "w"} {
			col, theirs := m.rows.ByName[name], m.there.hidesUpTo(m.rows, key(k), m.rows.ByName[name])
			if c := m.there.row(m.rows, key(k)).Cell(col.ID); c != nil {
				theirs = max(theirs, c.Timestamp)
			}
			if ours := m.here.hidesUpTo(m.rows, key(k), col); ours > theirs {
				m.Errorf("%s, %s of row %d takes no write up to %d here, and up to %d at the origin", step, name, k, ours, theirs)
			}
		}
		if at := m.deleted[k]; m.fromSnapshots && at != 0 && m.here.row(m.rows, key(k)).Deletion.Timestamp < at {
			m.Errorf("%s, the deletion of row %d at %d is missing here", step, k, at)
		}
		for _, c := range m.here.row(m.counts, key(k)).Cells {
			if c.IsTombstone() {
				m.Errorf("%s, a counter of row %d has a tombstone, which hides all its increments", step, k)
			}
		}
	}
}

// TestMirrorWaitsForSlowNodes lets the nodes take longer to reach the origin than a request waits for them.
func TestMirrorWaitsForSlowNodes(t *testing.T) {
	for dialTime, notes := range map[time.Duration]int{3 * longestWait: 0, 2 * servingTime: 1} {
		synctest.Test(t, func(t *testing.T) {
			m := newMove(t, 1)
			defer m.stop()
			m.dialTime = dialTime
			var l *life
			for _, h := range m.hosts {
				l = m.start(h)
			}
			var got atomic.Pointer[[]string]
			m.tasks.Go(func() { got.Store(new(l.service.awaitServing(l.ctx))) })
			if !m.runUntil(2*servingTime, func() bool { return got.Load() != nil }) || len(*got.Load()) != notes {
				t.Errorf("with connections that take %v, mirror says %v", dialTime, got.Load())
			}
		})
	}
}
