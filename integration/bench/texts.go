package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// questionWords lists the lengths of the questions.
var questionWords = []int{1, 3, 8}

const bestTen = "SELECT k FROM bench.texts ORDER BY BM25(body, ?) LIMIT 10"

// busyClients is enough clients to keep the node searching without a pause, as Lucene does in its loop.
const busyClients = 16

// shortTexts returns texts whose words follow Zipf's law, as those of a language do after its stop words are gone.
func shortTexts(count, shortest, longest int) []string {
	random := rand.New(rand.NewPCG(uint64(count), uint64(longest)))
	ranks, texts := rand.NewZipf(random, 1.1, 10, 200_000), make([]string, count)
	for i := range texts {
		var text []byte
		for range shortest + random.IntN(longest-shortest+1) {
			for n := ranks.Uint64() + 80; n > 0; n /= 80 {
				text = append(text, "bcdfghklmnprstvz"[n%16], "aeiou"[n/16%5])
			}
			text = append(text, ' ')
		}
		texts[i] = string(text)
	}
	return texts
}

// askLucene returns the MiB of Lucene's index of the first list, and then the microseconds for a question of each other list.
func askLucene(dir string, lists [][]string) ([]float64, error) {
	figures := slices.Repeat([]float64{math.NaN()}, len(lists))
	if *lucene == "" {
		return figures, nil
	}
	java := exec.Command("java", "-cp", *lucene+"/*", "bench/Texts.java", filepath.Join(dir, "lucene"), fmt.Sprint(*seconds))
	for i, list := range lists {
		name := filepath.Join(dir, fmt.Sprint("texts", i, ".txt"))
		if err := os.WriteFile(name, []byte(strings.Join(list, "\n")), 0o600); err != nil {
			return nil, err
		}
		java.Args = append(java.Args, name)
	}
	java.Stderr = os.Stderr
	out, err := java.Output()
	for i, in := 0, bytes.NewReader(out); i < len(figures) && err == nil; i++ {
		_, err = fmt.Fscan(in, &figures[i])
	}
	figures[0] /= 1 << 20
	return figures, err
}

// runTexts measures what Cassandra lacks: the ranking by words beside Lucene, and an OR beside its two searches.
func runTexts(bin, dir string) error {
	lists := [][]string{shortTexts(*rows, 5, 25)}
	for _, n := range questionWords {
		lists = append(lists, shortTexts(queries, n, n))
	}
	t, err := launchHelenus("texts", bin, dir, indexSettings+"cql_dialect: 6.0\n")
	if err != nil {
		return err
	}
	defer t.stop()
	if t.driver, err = t.connect(); err != nil {
		return err
	}
	defer t.driver.Close()
	r := &indexRun{targets: []*target{t}, dir: dir}
	if err := r.fillTexts(t, lists[0]); err != nil {
		return err
	}
	theirs, err := askLucene(dir, lists)
	if err != nil {
		return err
	}
	fmt.Printf("%-44s %12s %12s %7s\n", fmt.Sprint(*rows, " short texts"), "Helenus", "Lucene", "ratio")
	line("the index", "MiB", []float64{indexBytes(t, "texts"), theirs[0]})
	for i, questions := range lists[1:] {
		ours, err := r.perQuery(r.targets, func(t *target, n int) error {
			return t.driver.Query(bestTen, questions[n%queries]).Exec()
		})
		if err != nil {
			return err
		}
		line(fmt.Sprint("the best ten for ", questionWords[i], " words"), "us", append(ours, theirs[1+i]))
		busy, err := t.drive(busyClients, time.Duration(*rounds**seconds)*time.Second, func() error {
			return t.driver.Query(bestTen, questions[rand.IntN(queries)]).Exec()
		})
		if err != nil {
			return err
		}
		line(fmt.Sprint("  with ", busyClients, " clients"), "us", []float64{busy.CPU, theirs[1+i]})
	}
	if err := r.either(t); err != nil {
		return err
	}
	t.stop()
	return floodTexts(bin, dir, lists[1], lists[len(lists)-1])
}

// floodTexts starts the node again with little memory and the default timeouts. One client floods it with long questions, while two
// others ask short ones and read rows. Any error of a client ends the run.
func floodTexts(bin, dir string, short, long []string) error {
	const mebibytes, depth = 128, 200
	t, err := launchHelenus("texts", bin, dir, fmt.Sprintf("cql_dialect: 6.0\nmemory_limit: %dMiB\n", mebibytes))
	if err != nil {
		return err
	}
	defer t.stop()
	loads := []struct {
		name, text string
		workers    int
		value      func() any
	}{
		{fmt.Sprint("a flood of ", depth, " searches"), bestTen, depth, func() any { return long[rand.IntN(queries)] }},
		{"a search beside it", bestTen, 1, func() any { return short[rand.IntN(queries)] }},
		{"a read beside it", "SELECT body FROM bench.texts WHERE k = ?", 1, func() any { return rand.IntN(*rows) }},
	}
	tails := make([]float64, len(loads))
	err = together(len(loads), func(_ context.Context, i int) error {
		s, err := t.connect()
		if err != nil {
			return err
		}
		defer s.Close()
		f, err := t.drive(loads[i].workers, 15*time.Second, func() error { return s.Query(loads[i].text, loads[i].value()).Exec() })
		tails[i] = f.P99 / 1000
		return err
	})
	peak, peakErr := memoryOf(t.pids[0], "VmHWM:")
	for i, l := range loads {
		line(l.name, "ms at p99", tails[i:i+1])
	}
	line("peak memory; memory_limit", "MiB", []float64{peak, mebibytes})
	return errors.Join(err, peakErr)
}

func (r *indexRun) fillTexts(t *target, texts []string) error {
	err := t.define(createKeyspace(keyspace), "CREATE TABLE bench.texts (k int PRIMARY KEY, a int, b int, body text)",
		"CREATE INDEX ON bench.texts (body) USING 'sai' WITH OPTIONS = {'index_analyzer': 'english'}")
	if err != nil {
		return err
	}
	write, err := r.fill(t, len(texts), "INSERT INTO bench.texts (k, a, b, body) VALUES (?, ?, ?, ?)", func(i int) []any {
		return []any{i, i / found, (i + len(texts)/2) % len(texts) / found, texts[i]}
	})
	line("write and index a short text", "us", []float64{write})
	return errors.Join(err, t.nodetool("compact", keyspace, "texts"), r.awaitBuilds(t))
}

func (r *indexRun) either(t *target) error {
	if err := errors.Join(t.define("CREATE INDEX ON bench.texts (a) USING 'sai'", "CREATE INDEX ON bench.texts (b) USING 'sai'"), r.awaitBuilds(t)); err != nil {
		return err
	}
	const from = "SELECT * FROM bench.texts WHERE "
	// The same server takes turns under two names.
	apart := &target{name: "apart", pids: t.pids}
	costs, err := r.perQuery([]*target{t, apart}, func(turn *target, _ int) error {
		n := rand.IntN(*rows / found)
		if turn == t {
			return expect(2*found, t.driver.Query(from+"a = ? OR b = ?", n, n))
		}
		return errors.Join(expect(found, t.driver.Query(from+"a = ?", n)), expect(found, t.driver.Query(from+"b = ?", n)))
	})
	line("a = ? OR b = ?; the two searches", "us", costs)
	return err
}
