package bulk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// kill ends a run after three and a half seconds, as a kill would: its files have more than its progress records.
func (b *bed) kill(progress string, run func(context.Context) error) {
	b.T.Helper()
	ctx, cancel := context.WithTimeout(harness.Context(b.T), 3500*time.Millisecond)
	defer cancel()
	ended := make(chan error)
	go func() { ended <- run(ctx) }()
	time.Sleep(2500 * time.Millisecond)
	files, _ := fs.Glob(os.DirFS(b.dir), progress)
	earlier := b.read(strings.Join(files, ""))
	if err := <-ended; !errors.Is(err, context.DeadlineExceeded) || len(files) != 1 {
		b.T.Fatalf("the run was not interrupted: %v, %v\n%s", err, files, b.said.Tail(8))
	}
	b.write(files[0], earlier)
}

// roundTrip copies k.source to k.target through a file or a folder. Each direction is killed once.
func (b *bed) roundTrip(file string, folder, writeTimes bool) {
	b.T.Helper()
	rows, continued := len(b.run("SELECT * FROM k.source").Rows), b.said.Count("Continuing")
	u, progress := b.unload("source", file), file+".progress"
	u.KeepFormulas, u.PartialTimes = true, true
	if u.WriteTimes, u.Rate, u.Memory = writeTimes, rows/7, 1<<9; folder {
		u.FileSize, progress = 1, file+"/"+folderProgress
	}
	b.kill(progress, func(ctx context.Context) error { _, err := u.Run(ctx); return err })
	if got := b.outcome(b.load("target", file)); !strings.Contains(got, "not complete") && !strings.Contains(got, "no such file") {
		b.T.Errorf("an unfinished unload is loaded: %s", got)
	}
	u.Rate, u.Memory = 0, 4<<20
	unloaded, err := u.Run(harness.Context(b.T))
	b.must(err)
	l := b.load("target", file)
	l.Rate, l.WithoutTTLs = rows/7, !writeTimes
	b.kill("load_*.progress", func(ctx context.Context) error { _, err := l.Run(ctx); return err })
	l.Rate = 0
	counts, err := l.Run(harness.Context(b.T))
	if b.must(err); unloaded != int64(rows) || counts != (Counts{Loaded: unloaded}) || b.said.Count("Continuing") != continued+2 {
		b.T.Fatalf("%s: of %d rows, %d were unloaded and %v loaded\n%s", file, rows, unloaded, counts, b.said.Tail(8))
	}
}

// compare fails unless both tables have the same bytes. TTLs may differ in their last five digits.
func (b *bed) compare(what, selectors string) {
	b.T.Helper()
	want, got := b.run("SELECT "+selectors+" FROM k.source"), b.run("SELECT "+selectors+" FROM k.target")
	if len(got.Rows) != len(want.Rows) {
		b.T.Fatalf("%s: %d of %d rows", what, len(got.Rows), len(want.Rows))
	}
	elapsed := regexp.MustCompile(`\d{5}\b`)
	for r := range want.Rows {
		for i, c := range want.Metadata.Columns {
			x, y := want.Rows[r][i], got.Rows[r][i]
			if strings.HasPrefix(c.Name, "ttl(") {
				x, y = elapsed.ReplaceAll(c.Type.AppendJSON(nil, x), nil), elapsed.ReplaceAll(c.Type.AppendJSON(nil, y), nil)
			}
			if !bytes.Equal(x, y) || (x == nil) != (y == nil) {
				b.T.Fatalf("%s: %s of type %v was %s (%x), and is %s (%x)", what, c.Name, c.Type, c.Type.AppendJSON(nil, x), x, c.Type.AppendJSON(nil, y), y)
			}
		}
	}
}

func TestRandomTablesComeBack(t *testing.T) {
	harness.Tier2(t)
	for seed := range harness.Seeds(t, harness.Count(t, "TABLES", harness.ByTier(1, 2, 20))) {
		harness.Bubble(t, func(t *testing.T) {
			g := &generator{bed: newBed(t, 1), Rand: harness.Rand(seed)}
			definition, times := g.table(45)
			for i, file := range []string{"a.parquet", "b.parquet", "a.csv", "b.csv.gz", "a.jsonl", "b.jsonl.zst"} {
				writeTimes := (uint64(i)+seed)%2 == 0
				g.run("DROP TABLE IF EXISTS k.target", "CREATE TABLE k.target "+definition)
				g.roundTrip(file, g.IntN(3) == 0, writeTimes)
				if g.compare(file, "*"); writeTimes {
					g.compare(file, strings.Join(times, ", "))
				}
			}
		})
	}
}

func TestCountersCountOnce(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const definition = "(p int, c int, a counter, b counter, s counter STATIC, PRIMARY KEY (p, c))"
		b.run("CREATE TABLE k.source " + definition)
		for i := range 60 {
			b.run(fmt.Sprintf("UPDATE k.source SET %c = %[1]c + %d, s = s + 1 WHERE p = %d AND c = %[2]d", 'a'+i%2, i-9, i/3))
		}
		for _, file := range []string{"a.parquet", "a.csv", "a.jsonl"} {
			b.run("DROP TABLE IF EXISTS k.target", "CREATE TABLE k.target "+definition)
			b.roundTrip(file, false, true)
			b.compare(file, "*")
		}
	})
}

func TestLoadOutlastsANode(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 3)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, l list<int>)")
		var rows []string
		for i := range 300 {
			rows = append(rows, fmt.Sprintf(`{"k": %d, "l": [1]}`, i))
		}
		slices.Sort(rows)
		b.write("a.jsonl", strings.Join(rows, "\n"))
		l := b.load("t", "a.jsonl")
		l.Rate = 100
		time.AfterFunc(time.Second, func() { b.Nodes[2].Kill() })
		if got := b.outcome(l); got != "" || b.json("SELECT JSON * FROM k.t") != b.read("a.jsonl") {
			t.Errorf("the rows differ: %s", got)
		}
	})
}

func TestUnloadKeepsOtherFiles(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, d decimal)", "INSERT INTO k.t (k, d) VALUES (1, -1.25)")
		b.write("a.parquet/part-00007.csv", "old")
		b.write("a.parquet/notes.txt", "mine")
		u := b.unload("t", "a.parquet")
		u.FileSize = 1 << 20
		for _, step := range []struct {
			scale     int
			overwrite bool
			says, old string
		}{{2, false, "has data already", "old"}, {1, true, "does not fit", "old"}, {2, false, "with other flags", "old"}, {2, true, "<nil>", ""}} {
			u.Scale, u.Overwrite = step.scale, step.overwrite
			if _, err := u.Run(harness.Context(t)); !strings.Contains(fmt.Sprint(err), step.says) || b.read("a.parquet/part-00007.csv") != step.old {
				t.Errorf("%+v: %v", step, err)
			}
		}
		b.run("TRUNCATE k.t")
		if got := b.outcome(b.load("t", "a.parquet")) + b.json("SELECT JSON d FROM k.t") + b.read("a.parquet/notes.txt"); got != `{"d": -1.25}mine` {
			t.Error(got)
		}
	})
}
