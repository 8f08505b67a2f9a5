package main

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
)

// fails runs the command and expects an error with a text.
func fails(t *testing.T, want string, args ...string) {
	t.Helper()
	if code, out, errs := call(t, args...); code == 0 || !strings.Contains(errs, want) {
		t.Errorf("%v: exit code %d, want %q:\n%s%s", args, code, want, out, errs)
	}
}

func mustMatch(t *testing.T, text, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("%q does not match:\n%s", pattern, text)
	}
}

// TestOfflineTools changes the SSTables of a killed node, which must then start with all its rows.
func TestOfflineTools(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := t.TempDir()
	o := operate(t, data)
	tool := func(line string) []string { return append(strings.Fields("sstable "+line+" ks t"), "--data-dir", data) }
	o.query("CREATE TABLE ks.t (k int PRIMARY KEY, v blob) WITH gc_grace_seconds = 0 AND compaction = {'class': 'LeveledCompactionStrategy', 'enabled': false}")
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 32<<10)
	for k := range 100 {
		random.Read(value)
		o.query(fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, 0x%x)", k, value))
	}
	o.tool("flush")
	o.tool("compact ks")
	o.query("DELETE FROM ks.t WHERE k = 0")
	expired := time.After(time.Second)
	o.tool("flush")
	o.query("INSERT INTO ks.t (k) VALUES (1000)")
	want := o.rows("SELECT * FROM ks.t")
	fails(t, "is running", tool("scrub")...)
	o.cmd.Process.Kill()
	o.cmd.Wait()

	<-expired
	mustMatch(t, succeed(t, tool("expiredblockers")...), `nb-2-big-Data.db .* blocks 1 expired sstables from getting dropped: .*nb-3-big`)
	mustMatch(t, succeed(t, append([]string{"sstable", "split", "-s", "1"}, o.files("nb-2-*")...)...), "split into 4")
	mustMatch(t, succeed(t, tool("util -t final")...), `^Listing files...\n(.*\n){45}$`)
	fails(t, "--really-reset", tool("levelreset")...)
	mustMatch(t, succeed(t, tool("levelreset --really-reset")...), `(Changing level from 1 to 0 .*\n){4}`)
	mustMatch(t, succeed(t, tool("levelreset --really-reset")...), `(Skipped .*\n){5}`)
	succeed(t, tool("repairedset --really-set --is-repaired")...)
	if o = operate(t, data); !slices.Equal(o.rows("SELECT * FROM ks.t"), want) {
		t.Error("the rows have changed")
	}
	mustMatch(t, o.tool("tablestats ks.t")+o.tool("listsnapshots"), `(?s)SSTable count: 5.*Bytes unrepaired: 0B.*pre-split-`)
	o.stop(t)

	flipBit(t, o.files("nb-4-*Data.db")[0])
	flipBit(t, o.files("nb-8-*Statistics.db")[0]) // it has only row 1000
	fails(t, "nb-8-big", "start", "--port", "0", "--admin-port", "0", "--data-dir", data)
	fails(t, "--skip-corrupted", tool("scrub")...)
	mustMatch(t, succeed(t, tool("scrub -s")...), "nb-8-big-Data.db: removed")
	if len(o.files("restored")) != 1 {
		t.Error("the next start would not check the table's views")
	}
	got := operate(t, data).rows("SELECT * FROM ks.t")
	if lost := len(want) - len(got); lost < 2 || lost > 3 || slices.ContainsFunc(got, func(r string) bool { return !slices.Contains(want, r) }) {
		t.Errorf("%d of %d rows after the scrub", len(got), len(want))
	}
}

// TestOfflineScrubRevivesNoRowsUnasked damages an SSTable with a deletion. In the table "older", that deletion hides nothing.
func TestOfflineScrubRevivesNoRowsUnasked(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := t.TempDir()
	o := operate(t, data)
	const insert, remove = "INSERT INTO ks.%s (k) VALUES (1)", "DELETE FROM ks.%s WHERE k = 1"
	for table, statements := range map[string][]string{"older": {remove, insert}, "newer": {insert, remove}} {
		o.query("CREATE TABLE ks." + table + " (k int PRIMARY KEY)")
		for _, text := range statements {
			o.query(fmt.Sprintf(text, table))
			o.tool("flush")
		}
	}
	o.stop(t)
	for _, pattern := range []string{"older-*/nb-1-*Data.db", "newer-*/nb-2-*Data.db"} {
		files, err := filepath.Glob(filepath.Join(data, "ks", pattern))
		must(t, err)
		flipBit(t, files[0])
	}
	scrub := func(line string) []string { return append(strings.Fields("sstable scrub "+line), "--data-dir", data) }
	mustMatch(t, succeed(t, scrub("ks older")...), "1 damaged partitions left out")
	fails(t, "deleted rows could come back", scrub("ks newer")...)
	mustMatch(t, succeed(t, scrub("-s ks newer")...), "1 damaged partitions left out")
}

// TestPartitions compares with the output of sstablepartitions of Cassandra 5.0.6.
func TestPartitions(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	want, err := os.ReadFile("testdata/partitions.txt")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	dir := filepath.Join(root, "ks", "t-"+strings.Repeat("0", 32))
	if err := os.CopyFS(dir, os.DirFS("../../storage/sstable/testdata/nb/mixed")); err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, flags := range []string{"-m -t 1", "-o 1", "-y"} {
		got.WriteString(strings.ReplaceAll(succeed(t, append(strings.Fields("sstable partitions -r -u 2140000000 "+flags), root)...), root, ""))
	}
	// Cassandra's minimum leaves out zeros.
	minimum := regexp.MustCompile(`(min +\d+ B).*`)
	if minimum.ReplaceAllString(got.String(), "$1") != minimum.ReplaceAllString(string(want), "$1") {
		t.Errorf("got:\n%s\nCassandra:\n%s", &got, want)
	}
}

// TestTokens places replicas on the printed tokens. The nodes of a rack must get equal shares.
func TestTokens(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, racks := range []string{"8", "4,4", "2,3,3", "2,2,2,2"} {
		var nodes []*ring.Node
		out := succeed(t, "tokens", "-n", "8", "-t", "4", "--racks", racks)
		for i, m := range regexp.MustCompile(`rack (\d): \[(.*)\]`).FindAllStringSubmatch(out, -1) {
			n := &ring.Node{ID: [16]byte{byte(i)}, DC: "dc", Rack: m[1]}
			for text := range strings.SplitSeq(m[2], ", ") {
				at, _ := token.Murmur3{}.Parse(text)
				n.Tokens = append(n.Tokens, at)
			}
			nodes = append(nodes, n)
		}
		strategy, _ := ring.ParseStrategy(map[string]string{"class": "org.apache.cassandra.locator.NetworkTopologyStrategy", "dc": "3"})
		topology := ring.New(nodes)
		for n, share := range ring.NewPlacement(topology, strategy, nodes[0]).Shares(token.Murmur3{}) {
			want := 3.0 / 8
			if racks == "2,3,3" {
				want = map[string]float64{"0": 1. / 2, "1": 1. / 3, "2": 1. / 3}[n.Rack]
			}
			if math.Abs(share-want) > 1e-6 || len(topology.Ranges()) != 32 {
				t.Fatalf("racks %s: share %v, want %v\n%s", racks, share, want, out)
			}
		}
	}
	fails(t, "the racks have 2 nodes", "tokens", "-n", "3", "--racks", "1,1")
}

func TestHashPassword(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("SECRET", "pässword")
	hash := strings.TrimSpace(succeed(t, "hash-password", "-e", "SECRET", "-r", "5"))
	if err := errors.Join(auth.CheckHash(hash, auth.MaxCost), bcrypt.CompareHashAndPassword([]byte(hash), []byte("pässword"))); err != nil || hash[:7] != "$2a$05$" {
		t.Error(hash, err)
	}
	fails(t, "not empty", "hash-password", "-e", "NOT_SET")
	fails(t, "--logrounds", "hash-password", "-p", "x", "-r", "31")
}
