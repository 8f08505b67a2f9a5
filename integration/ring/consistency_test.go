package ring

import (
	"encoding/binary"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/integration/oracle"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// patience is the coordinator's timeout. The error does not depend on its length.
const patience = "1s"

// askers is how many requests are under way at once: most of them wait for nodes that are paused.
const askers = 256

// places are the data center and rack of the nodes of each ring.
var places = map[string][][2]string{
	"1dc": {{"datacenter1", "rack1"}, {"datacenter1", "rack1"}, {"datacenter1", "rack1"}},
	"2dc": {{"dc1", "r1"}, {"dc1", "r2"}, {"dc2", "r1"}},
}

// TestConsistency sends every kind of request at every level while other nodes are up, paused or stopped. The answers
// must equal Cassandra's, including all error fields and texts.
func TestConsistency(t *testing.T) {
	sideBySide(t)
	situations := loadSituations(t)
	deviations, err := oracle.LoadDeviationsUnder(filepath.Join(start.Root(), "integration", "oracle", "deviations.md"), "## Consistency levels")
	if err != nil {
		t.Fatal(err)
	}
	judged := 0
	for name := range places {
		t.Run(name, func(t *testing.T) {
			of := slices.DeleteFunc(slices.Clone(situations), func(s *situation) bool { return s.ring != name })
			f := newField(t, name, of)
			f.deviations = deviations
			for _, s := range of {
				t.Run(fmt.Sprintf("%s, node %d", s.nodes, s.node+1), func(t *testing.T) {
					f.judge(t, s)
					judged++
				})
			}
		})
	}
	for _, v := range deviations {
		if !v.Used() && !t.Failed() && judged == len(situations) {
			t.Errorf("integration/oracle/deviations.md:%d: nothing differs like this any more: %s", v.Line, v.Statement)
		}
	}
}

// field is the ring on which the situations are replayed.
type field struct {
	*start.Ring
	tokens []owned
	paused [3]bool
	gone   [3]bool

	deviations []*oracle.Deviation

	mu   sync.Mutex
	last map[string]int // the key used last, by keyspace and replicas
}

// owned is a token and the number of its node, from 1.
type owned struct {
	token token.Token
	node  int
}

func newField(t *testing.T, name string, situations []*situation) *field {
	spareport.NeedAddresses(t)
	var env [][]string
	for _, p := range places[name] {
		env = append(env, []string{
			"HELENUS_DC=" + p[0], "HELENUS_RACK=" + p[1], "HELENUS_PHI_CONVICT_THRESHOLD=1000", "HELENUS_CAS_CONTENTION_TIMEOUT=" + patience,
			"HELENUS_READ_REQUEST_TIMEOUT=" + patience, "HELENUS_RANGE_REQUEST_TIMEOUT=" + patience, "HELENUS_WRITE_REQUEST_TIMEOUT=" + patience,
			"HELENUS_COUNTER_WRITE_REQUEST_TIMEOUT=2s",
			// The recorded Cassandra did not wait for its disk either, and a busy disk takes longer than these timeouts.
			"HELENUS_COMMITLOG_SYNC=periodic", "HELENUS_SYNC_CONDITIONAL_WRITES=false",
		})
	}
	r, err := start.Attach()
	if r == nil && err == nil {
		r, err = start.NewRingOf(env)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Stop(); err != nil {
			t.Error(err)
		}
	})
	f := &field{Ring: r, last: map[string]int{}}
	s := connect(t, r)
	defer start.CloseSession(s)
	for _, h := range s.GetHosts() {
		node := int(h.ConnectAddress().To4()[3])
		for _, text := range h.Tokens() {
			tok, err := token.Murmur3{}.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			f.tokens = append(f.tokens, owned{tok, node})
		}
	}
	slices.SortFunc(f.tokens, func(a, b owned) int { return a.token.Compare(b.token) })
	f.fill(t, s, situations)
	return f
}

// fill creates the keyspaces that the situations use.
func (f *field) fill(t *testing.T, s *gocql.Session, situations []*situation) {
	made := map[string]bool{}
	for _, x := range situations {
		for i := range x.rows {
			for _, a := range x.rows[i].all() {
				ks := a.keyspace()
				if !made[ks] {
					made[ks] = true
					exec(t, s, "CREATE KEYSPACE "+ks+" WITH replication = "+a.strategy(), "CREATE TABLE "+ks+".t (k int PRIMARY KEY, v int)",
						"CREATE TABLE "+ks+".c (k int PRIMARY KEY, n counter)")
				}
			}
		}
	}
}

// keyspace names the keyspace of a replication.
func (a asked) keyspace() string {
	return strings.ToLower(strings.NewReplacer(":", "_", ",", "_").Replace(a.replication))
}

// strategy converts "S:3", "N:3" or "N:dc1:2,dc2:1" to a replication map in CQL.
func (a asked) strategy() string {
	kind, factors, _ := strings.Cut(a.replication, ":")
	if kind == "S" {
		return "{'class': 'SimpleStrategy', 'replication_factor': " + factors + "}"
	}
	if !strings.Contains(factors, ":") {
		factors = "datacenter1:" + factors
	}
	out := "{'class': 'NetworkTopologyStrategy'"
	for dc := range strings.SplitSeq(factors, ",") {
		name, n, _ := strings.Cut(dc, ":")
		out += ", '" + name + "': " + n
	}
	return out + "}"
}

// key returns a key that was not used yet and has the replicas that are asked for.
func (f *field) key(a asked) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := a.keyspace() + a.replicas
	for {
		f.last[at]++
		if k := f.last[at]; f.replicas(a, tokenOf(k)) == a.replicas {
			return k
		}
	}
}

func tokenOf(key int) token.Token {
	return token.Murmur3{}.Token(binary.BigEndian.AppendUint32(nil, uint32(key)))
}

// replicas returns the numbers of the nodes that hold a token, by walking the ring. The test rings are laid out so that
// racks do not affect the result.
func (f *field) replicas(a asked, tok token.Token) string {
	kind, factors, _ := strings.Cut(a.replication, ":")
	left := map[string]int{}
	for dc := range strings.SplitSeq(factors, ",") {
		name, n, ok := strings.Cut(dc, ":")
		if !ok {
			name, n = "", name
		}
		left[name], _ = strconv.Atoi(n)
	}
	first, _ := slices.BinarySearchFunc(f.tokens, tok, func(o owned, t token.Token) int { return o.token.Compare(t) })
	var nodes []string
	for i := range f.tokens {
		node := f.tokens[(first+i)%len(f.tokens)].node
		dc := ""
		if kind == "N" && strings.Contains(factors, ":") {
			dc = places["2dc"][node-1][0]
		}
		if name := strconv.Itoa(node); left[dc] > 0 && !slices.Contains(nodes, name) {
			nodes = append(nodes, name)
			left[dc]--
		}
	}
	slices.Sort(nodes)
	return strings.Join(nodes, "")
}

// statement returns the CQL of a request.
func (f *field) statement(a asked) string {
	ks := a.keyspace()
	insert := func() string { return fmt.Sprintf("INSERT INTO %s.t (k, v) VALUES (%d, 1)", ks, f.key(a)) }
	switch a.op {
	case "read":
		return fmt.Sprintf("SELECT v FROM %s.t WHERE k = %d", ks, f.key(a))
	case "range read":
		return fmt.Sprintf("SELECT v FROM %s.t WHERE token(k) = %d", ks, tokenOf(f.key(a)).Int64())
	case "write":
		return insert()
	case "logged batch":
		return "BEGIN BATCH " + insert() + "; " + insert() + "; APPLY BATCH"
	case "unlogged batch":
		return "BEGIN UNLOGGED BATCH " + insert() + "; " + insert() + "; APPLY BATCH"
	case "counter":
		return fmt.Sprintf("UPDATE %s.c SET n = n + 1 WHERE k = %d", ks, f.key(a))
	}
	return insert() + " IF NOT EXISTS"
}

// become puts the nodes into a situation's state: "all up", "paused 2,3", "stopped 3".
func (f *field) become(t *testing.T, nodes string, seenBy int) {
	how, which, _ := strings.Cut(nodes, " ")
	want := "ok"
	for i := range f.Nodes {
		named := strings.Contains(which, strconv.Itoa(i+1))
		if pause := named && how == "paused"; pause != f.paused[i] {
			change := f.Resume
			if pause {
				change = f.Pause
			}
			if err := change(i); err != nil {
				t.Fatal(err)
			}
			f.paused[i] = pause
		}
		if named && how == "stopped" && !f.gone[i] {
			if err := f.Kill(i); err != nil {
				t.Fatal(err)
			}
			f.gone[i] = true
		}
	}
	switch how {
	case "paused":
		want = "error 0x1200"
	case "stopped":
		want = fmt.Sprintf("error 0x1000 {consistency 5, required 3, alive %d}", 3-len(strings.Split(which, ",")))
	}
	all := func() string {
		r := oracle.NewRunner(f.Nodes[seenBy].Address)
		defer r.Close()
		return ask(r, oracle.Step{Text: "SELECT v FROM s_3.t WHERE k = 1", Level: code("ALL")})
	}
	harness.AwaitSuccess(t, func() error {
		if got := all(); !strings.HasPrefix(got, want) {
			return fmt.Errorf("with %s a read at ALL says: %s", nodes, got)
		}
		return nil
	})
	var wg sync.WaitGroup
	for range 8 { // so that it knows who is slow
		wg.Go(func() { all() })
	}
	wg.Wait()
}

// ask returns the error that a statement ends with, or "ok".
func ask(r *oracle.Runner, s oracle.Step) string {
	lines, err := r.Send(s)
	switch {
	case err != nil:
		r.Close()
		return "no answer: " + err.Error()
	case strings.HasPrefix(lines[0], "error"):
		return lines[0]
	}
	return "ok"
}

// askAfterRecovery is like ask, but repeats a read whose timeout differs from a wanted one only by the lack of data. A node that was paused
// in the last situation stays suspected for some seconds, and is asked only for digests meanwhile.
func askAfterRecovery(r *oracle.Runner, s oracle.Step, want []string) string {
	for deadline := time.Now().Add(time.Minute); ; {
		got := ask(r, s)
		if slices.Contains(want, got) || !slices.Contains(want, strings.Replace(got, "data 0", "data 1", 1)) || time.Now().After(deadline) {
			return got
		}
	}
}

// judge sends all requests of a situation and checks the answers.
func (f *field) judge(t *testing.T, s *situation) {
	f.become(t, s.nodes, s.node)
	answers, known := s.answers(), map[*oracle.Deviation]int{}
	work := make(chan asked)
	var wg sync.WaitGroup
	for range askers {
		wg.Go(func() {
			r := oracle.NewRunner(f.Nodes[s.node].Address)
			defer r.Close()
			for a := range work {
				version, _ := strconv.Atoi(a.version)
				want := answers[s.kind(a)]
				got := askAfterRecovery(r, oracle.Step{Text: f.statement(a), Protocol: version, Level: code(a.level), Serial: code(a.serial)}, want)
				if slices.Contains(want, got) {
					continue
				}
				want = slices.Clone(want)
				slices.Sort(want)
				f.mu.Lock()
				diffs, err := oracle.Compare(s.ring+" "+s.nodes, []oracle.Answer{{Title: a.String(), Lines: slices.Compact(want)}},
					[]oracle.Answer{{Title: a.String(), Line: a.line, Lines: []string{got}}}, f.deviations)
				if err != nil || diffs[0].Deviation == nil {
					t.Error(err, diffs)
				} else {
					known[diffs[0].Deviation]++
				}
				f.mu.Unlock()
			}
		})
	}
	n := 0
	for i := range s.rows {
		for _, a := range s.rows[i].all() {
			work <- a
			n++
		}
	}
	close(work)
	wg.Wait()
	t.Logf("%d requests", n)
	for v, n := range known {
		t.Logf("%d differ on purpose: integration/oracle/deviations.md:%d: %s", n, v.Line, v.Reason)
	}
}
