package abuse

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// The limits that the campaign checks.
const (
	maxRSS      = 512 // MiB, at any time
	maxP99Ratio = 2.0 // p99 latency on the attacked node divided by that on the other node
	minIdle     = 0.2 // share of processor time that must stay idle during the attack; below it the latencies say nothing about the server
	goodRate    = 800 // requests a second
	abuseRate   = 1200
)

// The phases of the campaign.
const (
	quiet = iota
	abused
)

var phases = []string{"alone", "beside abuse"}

// TestCampaign sends ABUSE_FRAMES malformed inputs (20,000 by default), made from the seed ABUSE_SEED, at ABUSE_RATE a
// second. Half-sent headers, connection storms and clients that never read run at the same time, while a well-behaved
// client works.
//
// The test compares the p99 latency of the well-behaved client with that of an equal client on a second node that is
// not attacked, because whatever the machine does to one node it does to the other. A comparison with a quiet period,
// which is printed too, would also measure the machine: on virtual processors the slowest requests wait some
// milliseconds for the host to wake a sleeping processor, and any extra work makes such waits more frequent. The attack
// runs in a process of its own at the lowest priority, and at a rate that leaves the machine some idle time. The ratio
// fails the test only when ABUSE_STRICT is set and the machine was not busy with other things.
func TestCampaign(t *testing.T) {
	harness.Tier3(t)
	for seed := range harness.Seeds(t, 1) {
		campaignWithSeed(t, setting(t, "ABUSE_SEED", seed))
	}
}

func campaignWithSeed(t *testing.T, seed uint64) {
	spareport.NeedAddresses(t)
	frames := setting(t, "ABUSE_FRAMES", 20_000)
	rate := setting(t, "ABUSE_RATE", abuseRate)
	t.Logf("seed %d, %d frames, %d a second", seed, frames, rate)
	c := newCampaign(t)
	rounds := min(max(frames/25_000, 4), 40)
	window := time.Duration(float64(frames) / float64(rounds) / float64(rate) * float64(time.Second))
	other := min(max(window/3, 2*time.Second), 8*time.Second)
	total := report{Kinds: map[string]int{}}
	for round := range rounds {
		c.measure(quiet, func() { time.Sleep(other) })
		o := order{Seed: seed, From: frames * round / rounds, Rate: float64(rate), Storms: 100, Unread: 8, Held: 500}
		if o.Frames = frames*(round+1)/rounds - o.From; window > 10*time.Second {
			o.Held = 3000
		}
		var r report
		c.measure(abused, func() { r = c.abuser.do(t, o) })
		total.add(r)
		settled(t, c.node, c.fds)
	}
	c.judge(t, total)
}

// setting reads a number from the environment.
func setting(t *testing.T, name string, standard uint64) uint64 {
	t.Helper()
	s := os.Getenv(name)
	if s == "" {
		return standard
	}
	n, err := strconv.ParseUint(s, 10, 63)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// add adds the results of another order.
func (r *report) add(o report) {
	r.Frames += o.Frames
	r.Connections += o.Connections
	r.Answers += o.Answers
	r.Refused += o.Refused
	r.Storms += o.Storms
	r.Unread += o.Unread
	r.Held = max(r.Held, o.Held)
	r.Findings = append(r.Findings, o.Findings...)
	for k, n := range o.Kinds {
		r.Kinds[k] += n
	}
}

// phaseTimes is the processor time used in one phase; idle is the machine's idle time.
type phaseTimes struct{ wall, node, self, abusers, idle time.Duration }

// campaign is an attacked node with its clients, and a second node that is not attacked.
type campaign struct {
	started *start.Node
	node    process
	good    *goodClient
	spared  *goodClient // client of the second node
	abuser  *abusers
	fds     int // open files while the good client is connected
	base    int // resident MiB before the attack
	peak    atomic.Int64
	times   [2]phaseTimes
}

func newCampaign(t *testing.T) *campaign {
	t.Setenv("GOTRACEBACK", "all")
	n, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	other, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := other.Stop(); err != nil {
			t.Error(err)
		}
	})
	c := &campaign{started: n, node: process(n.PID())}
	for _, addr := range []string{n.Address, other.Address} {
		prepareCampaign(t, addr)
	}
	c.good, c.spared = startGood(n.Address, goodRate, len(phases)), startGood(other.Address, goodRate, len(phases))
	c.abuser = startAbusers(t, n.Address)
	time.Sleep(time.Second)
	c.fds, c.base = c.node.fds(), c.node.rss()
	go func() {
		for c.node.fds() > 0 {
			c.peak.Store(max(c.peak.Load(), int64(c.node.rss())))
			time.Sleep(100 * time.Millisecond)
		}
	}()
	return c
}

// prepareCampaign creates the tables.
func prepareCampaign(t *testing.T, addr string) {
	p := open(t, addr, form{v: 4})
	defer p.close()
	for _, text := range []string{
		"CREATE KEYSPACE camp WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE camp.good (k int PRIMARY KEY, v blob)",
		"CREATE TABLE camp.bad (k int, c int, v blob, s text, l list<int>, m map<text, int>, PRIMARY KEY (k, c))",
	} {
		if e := call(t, p, 1, opQuery, query(4, text)); e.op != opResult {
			t.Fatal(e)
		}
	}
}

// measure runs f and counts the good clients' latencies and the processor time used to a phase.
func (c *campaign) measure(phase int, f func()) {
	time.Sleep(200 * time.Millisecond)
	self := process(os.Getpid())
	before := phaseTimes{node: c.node.cpu(), self: self.cpu(), abusers: c.abuser.cpu(), idle: idle()}
	began := time.Now()
	c.good.phase.Store(int32(phase))
	c.spared.phase.Store(int32(phase))
	f()
	c.good.phase.Store(-1)
	c.spared.phase.Store(-1)
	at := &c.times[phase]
	at.wall += time.Since(began)
	at.node += c.node.cpu() - before.node
	at.self += self.cpu() - before.self
	at.abusers += c.abuser.cpu() - before.abusers
	at.idle += idle() - before.idle
}

// judge prints the measurements and checks them against the limits.
func (c *campaign) judge(t *testing.T, total report) {
	c.abuser.end(t)
	for _, err := range slices.Concat(c.good.end(), c.spared.end()) {
		t.Error(err)
	}
	for _, s := range total.Findings {
		t.Error(s)
	}
	settled(t, c.node, c.fds-len(goodForms))
	t.Logf("%d malformed inputs on %d connections, %d answers; %d connections refused", total.Frames, total.Connections,
		total.Answers, total.Refused)
	for _, k := range kinds {
		t.Logf("  %7d %s", total.Kinds[k.name], k.name)
	}
	t.Logf("%d half-sent headers held at once, %d connections that said nothing or little, %d requests whose answers nobody read",
		total.Held, total.Storms, total.Unread)
	for i, name := range phases {
		at := c.times[i]
		share := func(d time.Duration) float64 { return 100 * d.Seconds() / at.wall.Seconds() }
		t.Logf("%s, %.1f s: of %d processors the node %.0f%%, good clients %.0f%%, abusers %.0f%%, idle %.0f%%", name, at.wall.Seconds(),
			runtime.NumCPU(), share(at.node), share(at.self), share(at.abusers), share(at.idle))
		t.Logf("  this node:   %s", c.good.times(i))
		t.Logf("  spared node: %s", c.spared.times(i))
	}
	p99 := func(g *goodClient, phase int) float64 { return float64(max(quantile(g.samples[phase], .99), 1)) }
	ratio := p99(c.good, abused) / p99(c.spared, abused)
	t.Logf("p99 beside abuse is %.2f times that of the spared node (at most %.1f), and %.2f times that alone; the spared node's is %.2f times",
		ratio, maxP99Ratio, p99(c.good, abused)/p99(c.good, quiet), p99(c.spared, abused)/p99(c.spared, quiet))
	t.Logf("%d statements prepared again", c.good.unprepared)
	idle := c.times[abused].idle.Seconds() / c.times[abused].wall.Seconds() / float64(runtime.NumCPU())
	switch {
	case idle < minIdle:
		t.Logf("the machine was idle for %.0f%% alone: other work on it shows in these times, and nothing follows from them", 100*idle)
	case ratio > maxP99Ratio && os.Getenv("ABUSE_STRICT") != "":
		t.Errorf("the good client's p99 is %.2f times as long as on the node that is spared", ratio)
	}
	peak := int(c.peak.Load())
	t.Logf("resident memory: %d MiB before, %d at most, %d after; the limit is %d", c.base, peak, c.node.rss(), maxRSS)
	if peak > maxRSS {
		t.Errorf("resident memory of %d MiB, the limit is %d", peak, maxRSS)
	}
	c.leftovers(t)
}

// leftovers stops the node and compares its goroutines and open files with those of a node that was never attacked.
func (c *campaign) leftovers(t *testing.T) {
	time.Sleep(3 * time.Second) // the server ends goroutines that wait for a next request after two seconds
	fds := c.node.fds()
	log, err := c.started.Dump()
	if err != nil {
		t.Error(err)
	}
	log, stacks, _ := strings.Cut(log, "SIGQUIT: quit")
	if err := panics(log); err != nil {
		t.Error(err)
	}
	t.Logf("the node has logged %d lines", strings.Count(log, "\n"))
	fresh, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	well(t, fresh.Address)
	time.Sleep(time.Second)
	freshFDs := process(fresh.PID()).fds()
	freshLog, err := fresh.Dump()
	if err != nil {
		t.Error(err)
	}
	n, m := goroutines(stacks), goroutines(freshLog)
	t.Logf("%d goroutines and %d open files at the end, %d and %d of a fresh node", n, fds, m, freshFDs)
	if n > m+3 || fds > freshFDs+3 {
		t.Errorf("goroutines or open files are left behind:\n%.20000s", stacks)
	}
}

// goroutines counts the goroutines in a dump of stacks.
func goroutines(dump string) int { return strings.Count(dump, "\ngoroutine ") }

// abusers is the process that sends the bad input.
type abusers struct {
	cmd *exec.Cmd
	in  *json.Encoder
	out *bufio.Scanner
	end func(*testing.T)
}

// startAbusers starts this test program again as the abuser process, at the lowest priority.
func startAbusers(t *testing.T, addr string) *abusers {
	t.Helper()
	cmd := exec.Command("chrt", "--idle", "0", os.Args[0])
	cmd.Env = append(os.Environ(), abuserEnv+"="+addr, "GOMAXPROCS=1") // with more than one, its threads would keep waking each other
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	a := &abusers{cmd: cmd, in: json.NewEncoder(in), out: bufio.NewScanner(out)}
	a.out.Buffer(nil, 1<<20)
	a.end = func(t *testing.T) {
		_ = in.Close()
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	}
	return a
}

func (a *abusers) cpu() time.Duration { return process(a.cmd.Process.Pid).cpu() }

// do has the abuser process carry out an order.
func (a *abusers) do(t *testing.T, o order) (r report) {
	if err := a.in.Encode(o); err != nil {
		t.Fatal(err)
	}
	if !a.out.Scan() {
		t.Fatalf("the abusers have ended: %v", a.out.Err())
	}
	if err := json.Unmarshal(a.out.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// TestMakeBad checks that an input depends on its seed and number alone.
func TestMakeBad(t *testing.T) {
	for i := range uint64(20_000) {
		a, kind := makeBad(7, i)
		b, _ := makeBad(7, i)
		if fmt.Sprint(a) != fmt.Sprint(b) {
			t.Fatalf("input %d (%s) is not always the same", i, kinds[kind].name)
		}
	}
}
