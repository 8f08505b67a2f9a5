//go:build invariants

// Package fairtest checks, on assembled nodes, that no client starves another. The tests count work, and do not measure time.
package fairtest

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/memnet"
	"github.com/helenusdb/helenus/storage/vfs"
)

const scan = "SELECT k FROM k.big WHERE v = 'none' ALLOW FILTERING"

// open starts nodes with the roles a and b, and with a table of so many rows of a given size.
func open(t *testing.T, nodes, rows, size int, changes ...func(*localring.Options)) *site.Site {
	s := site.Start(t, nodes, "authenticator: PasswordAuthenticator\nauto_repair: false\nnum_tokens: 1\nbatch_size_fail_threshold: 10MiB", changes...)
	admin := s.Login("cassandra")
	for _, role := range []string{"a", "b"} {
		hash, err := bcrypt.GenerateFromPassword([]byte(role), bcrypt.MinCost)
		if err != nil {
			t.Fatal(err)
		}
		s.Run(admin, fmt.Sprintf("CREATE ROLE %s WITH LOGIN = true AND SUPERUSER = true AND HASHED PASSWORD = '%s'", role, hash))
	}
	s.Run(admin, fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", nodes),
		"CREATE TABLE k.big (k int PRIMARY KEY, v text) WITH compression = {'enabled': false}",
		"CREATE TABLE k.small (k int PRIMARY KEY, v int)", "CREATE INDEX ON k.small (v) USING 'sai'")
	var batch strings.Builder
	for k := range rows {
		if fmt.Fprintf(&batch, "INSERT INTO k.big (k, v) VALUES (%d, '%0*d');", k, size, 0); k%100 == 99 {
			s.Run(admin, "BEGIN UNLOGGED BATCH "+batch.String()+" APPLY BATCH")
			batch.Reset()
		}
	}
	time.Sleep(time.Second)
	return s
}

func atAll(text string) client.Request {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.All}}
	return client.Request{Op: wire.OpQuery, Body: q.Append(nil, cql.V4)}
}

// racing runs a test on one processor, with a network that has no delay. The clock then stands still, so only the scheduler decides the
// order of the answers.
func racing(t *testing.T, rows int, test func(*testing.T, *site.Site)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	for _, nodes := range []int{1, 2} {
		harness.Bubble(t, func(t *testing.T) {
			harness.Network(t).SetLink(memnet.Link{})
			test(t, open(t, nodes, rows, 1))
		})
	}
}

// flood keeps a scan running on each of so many connections until the returned function is called. It calls "answered" after each.
func flood(s *site.Site, role string, connections int, answered func()) (stop func()) {
	var running sync.WaitGroup
	var conns []*client.Conn
	for range connections {
		conns = append(conns, s.Login(role))
	}
	for _, c := range conns {
		running.Go(func() {
			for _, err := c.Send(atAll(scan)); err == nil; _, err = c.Send(atAll(scan)) {
				answered()
			}
		})
	}
	return func() {
		for _, c := range conns {
			c.Close()
		}
		running.Wait()
	}
}

// TestLightBesideScans sends light requests while another connection of the same role and address has many scans under way.
func TestLightBesideScans(t *testing.T) {
	harness.Tier2(t)
	// While the clock stands still, a row counts as 100 ns of work. Until a light request arrives, work takes a turn only after 2 ms. Shorter
	// scans would all pass the fair queue and wait in Go's run queue, whose order depends on the speed of the machine.
	const rows = 22_000
	racing(t, rows, func(t *testing.T, s *site.Site) {
		careless, light := s.Login("a"), s.Login("a")
		ended := make(chan error, 300)
		go func() {
			defer close(ended)
			_ = careless.SendAll(slices.Repeat([]client.Request{atAll(scan)}, cap(ended)), func(_ int, refusal error) { ended <- refusal })
		}()
		defer careless.Close()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"UPDATE k.small SET v = 1 WHERE k = 1", "SELECT * FROM k.small WHERE k IN (1, 2)", "SELECT * FROM k.small WHERE v = 1"} {
			if _, err := light.Send(atAll(text)); err != nil {
				t.Fatal(err)
			}
		}
		s.Run(s.Login("b"), "SELECT * FROM system.local")
		if harness.Race {
			t.Log("The order of the answers is not checked, because the race detector shuffles the goroutines.")
		} else if len(ended) > cap(ended)/4 {
			t.Errorf("on %d nodes, the light requests have waited for %d scans", len(s.Nodes), len(ended))
		}
	})
}

// TestShares gives the role with a quarter of the shares twice the connections.
func TestShares(t *testing.T) {
	harness.Tier2(t)
	racing(t, 10_000, func(t *testing.T, s *site.Site) {
		s.Run(s.Login("cassandra"), "CREATE SERVICE LEVEL much WITH shares = 800", "CREATE SERVICE LEVEL little WITH shares = 200",
			"ATTACH SERVICE LEVEL much TO a", "ATTACH SERVICE LEVEL little TO b")
		answers := make(chan string, 10_000)
		defer flood(s, "a", 6, func() { answers <- "a" })()
		defer flood(s, "b", 12, func() { answers <- "b" })()
		for seen := 0; seen < 12; { // the first scans of b begin at different times
			if <-answers == "b" {
				seen++
			}
		}
		counts := map[string]int{}
		for counts["b"] < 36 {
			counts[<-answers]++
		}
		if counts["a"] < 3*counts["b"] || counts["a"] > 5*counts["b"] {
			t.Errorf("on %d nodes, the roles get %v scans", len(s.Nodes), counts)
		}
	})
}

// TestStop ends a scan in each way, and checks that its other replica stops reading too.
func TestStop(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		var reads atomic.Int64
		s := open(t, 2, 4000, 2000, func(o *localring.Options) {
			o.Hook = func(number int, op vfs.Op, name string) error {
				if op == vfs.OpRead && number == 2 && strings.Contains(name, "big-Data.db") {
					reads.Add(1)
					time.Sleep(50 * time.Millisecond)
				}
				return nil
			}
		})
		s.Tool(1, "-u a -pw a flush k")
		tool := func(command string) string { return s.Tool(0, "-u a -pw a "+command) }
		for _, way := range []struct {
			stop func(id string)
			want string
		}{
			{func(id string) { tool("cancelquery " + id) }, "cancelled by an operator"},
			{func(string) { tool("disconnect --role b") }, "EOF"},
			{func(string) { tool("disconnect --client 127.0.0.1") }, "EOF"},
		} {
			c, ended := s.Login("b"), make(chan error)
			go func() {
				_, err := c.Send(atAll(scan))
				ended <- err
			}()
			time.Sleep(100 * time.Millisecond)
			line := regexp.MustCompile(`(\w{16}) running +\d+ms +127.0.0.1:\d+ b +QUERY SELECT k`).FindStringSubmatch(tool("queries"))
			if line == nil {
				t.Fatalf("the scan is not listed:\n%s", tool("queries"))
			}
			way.stop(line[1])
			err, before := <-ended, reads.Load()
			time.Sleep(10 * time.Second)
			if !strings.Contains(fmt.Sprint(err), way.want) || reads.Load()-before > 5 {
				t.Errorf("the scan ends with %v, and the replica reads %d times more", err, reads.Load()-before)
			}
		}

		s.Run(s.Login("a"), "CREATE SERVICE LEVEL brief WITH timeout = 100ms", "ATTACH SERVICE LEVEL brief TO b")
		c := s.Login("b")
		if _, err := c.Send(atAll(scan)); !strings.Contains(fmt.Sprint(err), "timed out") {
			t.Errorf("with the timeout of a service level: %v", err)
		}
		before := reads.Load()
		if _, err := c.Send(atAll(scan + " USING TIMEOUT 1m")); err != nil || reads.Load()-before < 10 {
			t.Errorf("with USING TIMEOUT, the scan reads %d times: %v", reads.Load()-before, err)
		}
	})
}

// TestSlowedTable sends writes to a table whose compaction is behind, and then a read of another table, on one connection.
func TestSlowedTable(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := open(t, 1, 4000, 2000)
		c, tool := s.Login("a"), func(command string) { s.Tool(0, "-u a -pw a "+command) }
		s.Run(c, "CREATE TABLE k.slow (k int PRIMARY KEY, v text)")
		tool("flush k")
		tool("setconcurrentcompactors 1")
		tool("setcompactionthroughput 1")
		var compaction sync.WaitGroup
		defer compaction.Wait()
		compaction.Go(func() { s.TryTool(0, "-u a -pw a compact k big") })
		time.Sleep(time.Second)
		for range 60 {
			s.Run(c, "INSERT INTO k.slow (k) VALUES (1)")
			tool("flush k slow")
		}
		harness.Await(t, "the writes are slowed", func() bool { return strings.Contains(s.Logged(), "Compaction is behind") })
		writes := slices.Repeat([]client.Request{atAll(fmt.Sprintf("INSERT INTO k.slow (k, v) VALUES (1, '%08000d')", 0))}, 100)
		var order []int
		err := c.SendAll(append(writes, atAll("SELECT * FROM k.small WHERE k = 1")), func(i int, refusal error) {
			if order = append(order, i); refusal != nil {
				t.Error(refusal)
			}
		})
		if ahead := slices.Index(order, len(writes)); err != nil || ahead > len(writes)/2 {
			t.Errorf("the read has waited for %d writes: %v", ahead, err)
		}
	})
}

// TestUnreadAnswers lets one client ask for more than the node's memory, and read nothing. Another still gets a large answer.
func TestUnreadAnswers(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		s := open(t, 2, 1000, 1000, func(o *localring.Options) {
			set := o.Set
			o.Set = func(c *config.Config) error {
				err := set(c)
				_, refusal := c.Set("a test", "memory_limit", "256MiB")
				return cmp.Or(err, refusal)
			}
		})
		paused, page := s.Login("a"), atAll("SELECT * FROM k.big")
		go func() {
			_ = paused.SendAll(slices.Repeat([]client.Request{page}, 100), func(int, error) { <-t.Context().Done() })
		}()
		time.Sleep(2 * time.Second)
		if res, err := s.Login("b").Send(page); err != nil || len(res.Rows) != 1000 {
			t.Errorf("%d rows: %v", len(res.Rows), err)
		}
	})
}
