package instance_test

import (
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/vfs"
)

const smallTopPartitions = "min_tracked_partition_size: 1KiB\nmin_tracked_partition_tombstone_count: 3\nmax_top_size_partition_count: 2\n"

// topPartitions returns the lists of tablestats, with one space between their words.
func topPartitions(stats string) string {
	_, lists, _ := strings.Cut(stats, "Top partitions")
	lists, _, _ = strings.Cut(regexp.MustCompile(` \(last.*`).ReplaceAllString(lists, ""), "\n\n")
	return strings.Join(strings.Fields(lists), " ")
}

// TestLargestPartitions has the statements with which Cassandra 5.0.6 has printed the same keys and counts after a full repair.
func TestLargestPartitions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 1, smallTopPartitions)
		conn := s.Login("cassandra")
		s.Run(conn, "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
			"CREATE TABLE ks.t (a text, b int, c int, v text, s set<int>, PRIMARY KEY ((a, b), c))", "CREATE TABLE ks.other (k int PRIMARY KEY)")
		repeat := func(from, to int, format string) {
			for c := from; c < to; c++ {
				s.Run(conn, fmt.Sprintf(format, c))
			}
		}
		insert := func(key string, from, to int) {
			repeat(from, to, "INSERT INTO ks.t (a, b, c, v) VALUES ('"+key+"', 1, %d, '"+strings.Repeat("x", 100)+"') USING TIMESTAMP 1")
		}
		for key, rows := range map[string]int{"big": 30, "mid:dle": 20, "less": 15, "tiny": 1} {
			insert(key, 0, rows)
		}
		repeat(0, 4, "DELETE FROM ks.t WHERE a = 'rows' AND b = 2 AND c = %d")
		repeat(0, 5, "DELETE v FROM ks.t WHERE a = 'cells' AND b = 2 AND c = %d")
		repeat(0, 3, "DELETE FROM ks.t WHERE a = 'ranges' AND b = 2 AND c > %[1]d0 AND c < %[1]d5")
		repeat(0, 7, "INSERT INTO ks.t (a, b, c, s) VALUES ('sets', 2, %d, {1})")
		expect := func(command, pattern string) {
			t.Helper()
			if out := s.Tool(0, command); !regexp.MustCompile(pattern).MatchString(out) {
				t.Errorf("%s does not print %s:\n%s", command, pattern, out)
			}
		}
		s.Tool(0, "flush ks")
		const when = ` \(last update: \d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ\):\n`
		expect("tablestats ks.t", `\n\t\tTop partitions by size`+when+`\t\t  Key           Size\n\t\t  big:1         3\d{3}\n\t\t  mid\\:dle:1    2\d{3}\n`+
			`\t\tTop partitions by tombstone count`+when+`\t\t  Key         Count\n\t\t  ranges:2    6\n\t\t  cells:2     5\n\t\t  rows:2      4\n\n`)
		expect("tablestats -H ks.t", `big:1 +3\.\d+ KiB\n`)
		expect("tablestats -F json ks.t", `"top_size_partitions": {\s+"big:1": "3\d{3}",\s+"mid\\\\:dle:1": "2\d{3}"\s+},\s+"top_tombstone_partitions": {\s+"ranges:2": 6,`)
		expect("tablestats -F json ks.other", `"top_size_partitions": {},`)

		// The parts in two SSTables add up, and a partition leaves the list when a compaction has removed it.
		insert("mid:dle", 20, 40)
		s.Tool(0, "flush ks")
		expect("tablestats ks.t", `mid\\:dle:1 +4\d{3}\n\s+big:1 `)
		s.Run(conn, "DELETE FROM ks.t WHERE a = 'big' AND b = 1")
		s.Tool(0, "flush ks")
		s.Tool(0, "compact ks t")
		expect("tablestats ks.t", `mid\\:dle:1 +4\d{3}\n\s+less:1 `)
	})
}

// TestLargestPartitionsReadLittle checks which SSTables tablestats reads, and for how long.
func TestLargestPartitionsReadLittle(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		var slow atomic.Bool
		var reads atomic.Int64
		s := site.Start(t, 1, smallTopPartitions, func(o *localring.Options) {
			o.Hook = func(_ int, op vfs.Op, name string) error {
				if slow.Load() && op == vfs.OpRead && strings.Contains(name, "/ks/") && strings.HasSuffix(name, "Data.db") {
					reads.Add(1)
					time.Sleep(3 * time.Second)
				}
				return nil
			}
		})
		conn := s.Login("cassandra")
		s.Run(conn, "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
			"CREATE TABLE ks.narrow (k int PRIMARY KEY, v text)", "CREATE TABLE ks.wide (k int PRIMARY KEY, v text)")
		for k := range 4 {
			s.Run(conn, fmt.Sprintf("INSERT INTO ks.narrow (k, v) VALUES (%d, 'x')", k),
				fmt.Sprintf("INSERT INTO ks.wide (k, v) VALUES (%d, '%s')", k, strings.Repeat("x", 2000*(k+1))))
		}
		s.Tool(0, "flush ks")
		slow.Store(true)
		if out := s.Tool(0, "tablestats -i ks.wide"); reads.Load() > 0 || topPartitions(out) != "" {
			t.Errorf("%d reads without a large partition:\n%s", reads.Load(), out)
		}
		runs, out := 1, s.Tool(0, "tablestats ks.wide")
		for ; strings.Contains(out, "Each run reads more") && runs < 10; runs++ {
			out = s.Tool(0, "tablestats ks.wide")
		}
		if got := topPartitions(out); runs != 4 || !regexp.MustCompile(`^by size Key Size 3 80\d\d 2 60\d\d$`).MatchString(got) {
			t.Errorf("after %d runs, each of which has time for one partition: %s", runs, got)
		}
		before := reads.Load()
		if s.Tool(0, "tablestats ks"); reads.Load() != before {
			t.Error("an SSTable was read again")
		}
		slow.Store(false)
	})
}
