package sweep

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/dialer"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// monthDay is the length of a day in virtual time. Whole nodes do too much in each second for longer days.
	monthDay = 20 * time.Second
	// The table has the default gc_grace_seconds of ten days, so each range must be repaired every five days.
	graceDays, repairDays = 10, 5
	// outageDays is how long one node is down. Then it returns, and a node of the other data center fails.
	outageDays = 15
	// rowsPerDay rows are written each day. Those with odd numbers are deleted.
	rowsPerDay = 60
	// ballastPerNode rows for each node make a join take about a day.
	ballastPerNode = 20
)

// month is a large cluster of whole nodes that is never at rest.
type month struct {
	*operator
	today        int
	down, joiner *machine
	store        *memoryStore
	// jointMoves and streamRate are settings of all nodes.
	jointMoves, streamRate string
	// joined holds the time of each join by the node's address. A new node keeps all tombstones until its first repair.
	joined map[string]time.Time
}

func newMonth(t *testing.T, nodes int, jointMoves, streamRate string) *month {
	m := &month{operator: newOperator(t, 1, tally{}), store: &memoryStore{}, jointMoves: jointMoves, streamRate: streamRate, joined: map[string]time.Time{}}
	m.template = template{tokens: 4, autoRepair: true}
	m.found(nodes)
	return m
}

// TestMonth keeps one node down and one joining in a cluster with two data centers. All ranges without the node that is down must be
// repaired in time and purged, and each day must have a backup. MONTH_NODES and MONTH_DAYS give the size, and make month has 100 nodes.
func TestMonth(t *testing.T) {
	harness.Tier3(t)
	harness.Bubble(t, func(t *testing.T) {
		m := newMonth(t, harness.Count(t, "MONTH_NODES", 16), "always", "4KiB/s")
		for begun := time.Now(); m.today < harness.Count(t, "MONTH_DAYS", outageDays); m.today++ {
			if m.today%outageDays == 0 {
				m.failNext()
			}
			m.keepJoining()
			m.write()
			m.backUp()
			for time.Since(begun) < time.Duration(m.today+1)*monthDay {
				time.Sleep(time.Second)
				m.keepJoining()
			}
			if m.today%outageDays >= repairDays/2 { // the ranges of a node that has returned need some time
				m.checkRepairs()
			}
			if m.today%outageDays == outageDays-1 {
				m.checkPurge()
			}
			t.Logf("day %d: %d nodes serve, %v", m.today+1, len(m.all(serves)), map[string]int(m.counts))
		}
		m.checkRows()
	})
}

func (m *month) add(dc string) *machine {
	x := m.newMachine(dc, m.newAddress())
	for name, value := range map[string]string{
		"stream_throughput_outbound": m.streamRate, "entire_sstable_stream_throughput_outbound": m.streamRate, "joint_moves": m.jointMoves,
	} {
		_, err := x.cfg.Set("the test", name, value)
		m.must(err)
	}
	x.setHook(nil)
	x.awaitsCallers, x.usualAdmin = false, true
	x.begin(m.machines[0].cfg.ListenAddress)
	return x
}

func (m *month) run(level cql.Consistency, format string, args ...any) {
	_, err := m.machines[0].query(level, fmt.Sprintf(format, args...))
	m.must(err)
}

func (m *month) found(nodes int) {
	for i := range nodes {
		x := m.add(datacenters[i%2])
		<-x.starting.done
		m.must(x.exit())
	}
	m.awaitUp()
	replication := fmt.Sprintf("WITH replication = {'class': 'NetworkTopologyStrategy', '%s': 3, '%s': 3}", datacenters[0], datacenters[1])
	m.run(cql.One, "ALTER KEYSPACE system_auth %s", replication)
	m.run(cql.One, "CREATE KEYSPACE k %s", replication)
	m.run(cql.One, "CREATE TABLE k.t (k text PRIMARY KEY, v text) WITH compression = {'enabled': false} AND gc_grace_seconds = %.0f", graceDays*monthDay.Seconds())
	m.run(cql.One, "CREATE TABLE k.ballast (k int PRIMARY KEY, v text) WITH compression = {'enabled': false}")
	for k := range ballastPerNode * nodes {
		m.run(cql.All, "INSERT INTO k.ballast (k, v) VALUES (%d, '%s')", k, strings.Repeat("x", 200))
	}
	m.wait(monthDay / 2)
}

// failNext ends an outage, and begins the next one in the other data center. No join runs at that moment, because it might need that node.
func (m *month) failNext() {
	if m.down != nil {
		m.must(m.down.start())
	}
	m.down = m.machines[3+m.today/outageDays]
	m.down.kill()
	m.await("the node is seen to be down", func() error {
		status, err := m.machines[0].nodetool("status")
		if strings.Count(status, "\nDN ") != 1 || !strings.Contains(status, "\nDN  "+m.down.cfg.ListenAddress+" ") {
			return fmt.Errorf("%s: %w", status, err)
		}
		return nil
	})
}

// keepJoining starts a node when the last join has ended.
func (m *month) keepJoining() {
	if m.joiner != nil {
		if m.must(m.joiner.exit()); isStarting(m.joiner) {
			return
		}
		m.counts["joins"]++
		m.joined[m.joiner.cfg.ListenAddress] = time.Now()
	}
	m.joiner = m.add(datacenters[m.today/outageDays%2])
}

// write adds the rows of the day, and deletes half of those of the day before.
func (m *month) write() {
	for i := m.today * rowsPerDay; i < (m.today+1)*rowsPerDay; i++ {
		m.run(cql.Quorum, "INSERT INTO k.t (k, v) VALUES ('%s', '%s')", marker(keyMark, i), marker(valueMark, i))
		if i%2 == 1 && m.today > 0 {
			m.run(cql.Quorum, "DELETE FROM k.t WHERE k = '%s'", marker(keyMark, i-rowsPerDay))
		}
	}
}

// connect finds all nodes that are up through one of them, as helenus backup does.
func (m *month) connect(x *machine) (context.Context, *backup.Cluster) {
	ctx := dialer.With(m.t.Context(), m.hosts.Dial)
	c, err := backup.Connect(ctx, []string{x.cfg.ListenAddress}, nodetool.Access{}, true)
	m.must(err)
	return ctx, c
}

func (m *month) backUp() {
	ctx, c := m.connect(m.machines[0])
	_, err := backup.Create(ctx, c, m.store, backup.Options{Name: fmt.Sprint("day", m.today), Jobs: 4, Report: quietReport()})
	m.must(err)
	m.counts["backups"]++
}

// checkRepairs checks the time of each range's last repair. Only the node that is down excuses a range.
func (m *month) checkRepairs() {
	ranges, excused := 0, 0
	for _, x := range m.all(serves) {
		var schedule operations.RepairSchedule
		out, err := x.nodetool("autorepairstatus", "-F", "json")
		m.must(cmp.Or(err, json.Unmarshal([]byte(out), &schedule)))
		for _, p := range schedule.Parts {
			if time.Duration(p.Every)*time.Second != repairDays*monthDay {
				continue
			}
			if ranges++; strings.Contains(p.Obstacle, m.down.cfg.ListenAddress+":") {
				excused++
			} else if age := time.Since(time.UnixMilli(p.Last)); age > repairDays*monthDay && m.today >= repairDays {
				m.t.Errorf("day %d: %s has not repaired %+v for %v", m.today+1, x, p, age)
			}
		}
	}
	if ranges < m.template.tokens*len(m.all(serves)) {
		m.t.Errorf("day %d: only %d ranges are scheduled", m.today+1, ranges)
	}
	m.counts["ranges in time"], m.counts["ranges of the node that is down"] = ranges-excused, excused
}

// checkPurge compacts all nodes, and searches their SSTables for old tombstones. Those that the node that is down has missed must be left,
// and no others of that time.
func (m *month) checkPurge() {
	<-m.joiner.starting.done // a stream keeps the files that a compaction has replaced
	var compactions errgroup.Group
	for _, x := range m.all(serves) {
		compactions.Go(func() error {
			_, unflushed := x.nodetool("flush", "k")
			_, err := x.nodetool("compact", "k", "t")
			return cmp.Or(unflushed, err)
		})
	}
	m.must(compactions.Wait())
	holders := map[int][]string{}
	for _, x := range m.all(serves) {
		for _, s := range sightingsBelow(x.disk.KillClone(), dataDir, isTableData) {
			holders[s.number] = append(holders[s.number], x.cfg.ListenAddress)
		}
	}
	isNew := func(host string) bool { return time.Since(m.joined[host]) < repairDays*monthDay }
	outage := m.today / outageDays * outageDays
	for i := 1; i < (m.today-graceDays-1)*rowsPerDay; i += 2 {
		out, err := m.machines[0].nodetool("getendpoints", "k", "t", marker(keyMark, i))
		m.must(err)
		replicas := strings.Fields(out)
		keepers := sliceutil.Filter(replicas, func(host string) bool { return slices.Contains(holders[i], host) })
		switch missed := slices.Contains(replicas, m.down.cfg.ListenAddress); {
		case !missed && sliceutil.All(keepers, isNew):
			m.counts["tombstones purged"]++
		case missed && len(keepers) >= 4:
			m.counts["tombstones kept"]++
		case !missed || i >= outage*rowsPerDay:
			m.t.Errorf("day %d: row %d belongs to %v, and %v have its tombstone", m.today+1, i, replicas, holders[i])
		}
	}
}

// checkRows reads each row from all replicas, after the last outage.
func (m *month) checkRows() {
	m.must(m.down.start())
	m.wait(monthDay / 4)
	for i := range (m.today - 1) * rowsPerDay {
		res, err := m.machines[0].query(cql.All, fmt.Sprintf("SELECT v FROM k.t WHERE k = '%s'", marker(keyMark, i)))
		if err != nil || len(res.Rows) == i%2 {
			m.t.Fatalf("row %d is found %d times: %v", i, len(res.Rows), err)
		}
	}
}
