package main

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/helenusdb/helenus/storage/index/vector"
)

// vectorSet has the rows of a table and the queries for it.
type vectorSet struct {
	name          string
	base, queries [][]float32
}

const (
	nearest = 10
	queries = 200
	// embedded is the number of embeddings in the file of index.sh, beside the queries.
	embedded = 50_000
)

func setOf(name string, all [][]float32) *vectorSet {
	return &vectorSet{name, all[:len(all)-queries], all[len(all)-queries:]}
}

// synthetic returns vectors of 128 numbers that mix so many independent ones, with some noise. Embeddings have few.
func synthetic(name string, count, independent int) *vectorSet {
	const dim = 128
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(n int, size float64) []float32 {
		v := make([]float32, n)
		for i := range v {
			v[i] = float32(size * random.NormFloat64())
		}
		return v
	}
	mix, all := draw(independent*dim, 1), make([][]float32, count+queries)
	for i := range all {
		all[i] = draw(dim, 1)
		for j, weight := range draw(independent, 1) {
			for k := range all[i] {
				all[i][k] += weight * mix[j*dim+k]
			}
		}
	}
	return setOf(name, all)
}

func embeddings() (*vectorSet, error) {
	const dim = 384
	b, err := os.ReadFile("../.cache/index/embeddings.f32")
	all := make([]float32, (embedded+queries)*dim)
	if err == nil {
		_, err = binary.Decode(b, binary.LittleEndian, all)
	}
	return setOf("embeddings", slices.Collect(slices.Chunk(all, dim))), err
}

// truth returns the nearest rows of each query among every step-th row, by plain arithmetic.
func (s *vectorSet) truth(step int) (all [][]int) {
	dot := func(a, b []float32) (sum float32) {
		for i, x := range a {
			sum += x * b[i]
		}
		return sum
	}
	scores, lengths := make([]float32, len(s.base)), make([]float32, len(s.base))
	for i, v := range s.base {
		lengths[i] = float32(math.Sqrt(float64(dot(v, v))))
	}
	for _, q := range s.queries {
		var best []int
		for i := 0; i < len(s.base); i += step {
			if scores[i] = dot(q, s.base[i]) / lengths[i]; len(best) < nearest || scores[i] > scores[best[nearest-1]] {
				best = append(best[:min(len(best), nearest-1)], i)
				slices.SortFunc(best, func(a, b int) int { return cmp.Compare(scores[b], scores[a]) })
			}
		}
		all = append(all, best)
	}
	return all
}

func (r *indexRun) vectors() error {
	for name, independent := range map[string]int{"synthetic": 16, "noise": 0} {
		if wanted(name) {
			if err := r.vectorSet(synthetic(name, *rows/5, independent)); err != nil {
				return err
			}
		}
	}
	if !wanted("embeddings") || *python == "" {
		return nil
	}
	s, err := embeddings()
	if err != nil {
		return err
	}
	return r.vectorSet(s)
}

func (r *indexRun) vectorSet(s *vectorSet) error {
	table, dim := "bench."+s.name, len(s.base[0])
	fmt.Printf("\n%s, %d x %d\n", s.name, len(s.base), dim)
	insert := "INSERT INTO " + table + " (k, tag, v) VALUES (?, ?, ?)"
	var builds, sizes []float64
	for _, t := range r.targets {
		err := t.define(fmt.Sprintf("CREATE TABLE %s (k int PRIMARY KEY, tag int, v vector<float, %d>)", table, dim),
			"CREATE INDEX ON "+table+" (v) USING 'sai'", "CREATE INDEX ON "+table+" (tag) USING 'sai'")
		if err != nil {
			return err
		}
		build, err := r.fill(t, len(s.base), insert, func(i int) []any { return []any{i, i % 100, s.base[i]} })
		if err != nil {
			return err
		}
		builds, sizes = append(builds, build), append(sizes, indexBytes(t, s.name))
	}
	line("write and build", "us", builds)
	line("indexes", "MiB", sizes)
	truth := s.truth(1)
	if err := errors.Join(r.search("10 nearest", r.targets, s, table, truth), r.search("of 1 % of the rows", r.targets, s, table+" WHERE tag = 0", s.truth(100))); err != nil {
		return err
	}
	if err := r.besideFaiss(s, truth); err != nil {
		return err
	}
	// Half of the rows swap their vectors in pairs. So half of the best entries in the first SSTable lead to other vectors.
	for i := 0; i+1 < len(s.base); i += 4 {
		s.base[i], s.base[i+1] = s.base[i+1], s.base[i]
	}
	changed := func(i int) int { return i/2*4 + i%2 }
	if _, err := r.fill(r.targets[0], len(s.base)/2, insert, func(i int) []any { return []any{changed(i), changed(i) % 100, s.base[changed(i)]} }); err != nil {
		return err
	}
	return errors.Join(r.search("half were overwritten", r.targets[:1], s, table, s.truth(1)), r.targets[len(r.targets)-1].define("DROP TABLE "+table))
}

func (r *indexRun) search(name string, targets []*target, s *vectorSet, from string, truth [][]int) error {
	text := fmt.Sprint("SELECT k FROM ", from, " ORDER BY v ANN OF ? LIMIT ", nearest)
	recalls := make([]float64, len(targets))
	for i, t := range targets {
		var err error
		if recalls[i], err = t.recall(text, s, truth); err != nil {
			return err
		}
	}
	costs, err := r.perQuery(targets, func(t *target, i int) error { return t.driver.Query(text, s.queries[i%queries]).Exec() })
	line(name, "us", costs)
	line(name, "recall", recalls)
	return err
}

// recall returns the share of the true nearest rows that a server finds.
func (t *target) recall(text string, s *vectorSet, truth [][]int) (share float64, err error) {
	for j, q := range s.queries {
		it, k := t.driver.Query(text, q).Iter(), 0
		for it.Scan(&k) {
			if slices.Contains(truth[j], k) {
				share += 1.0 / nearest / queries
			}
		}
		if err := it.Close(); err != nil {
			return 0, err
		}
	}
	return share, nil
}

// besideFaiss measures the search itself in this process, and faiss at the least beam that has the same recall.
func (r *indexRun) besideFaiss(s *vectorSet, truth [][]int) error {
	if *python == "" {
		return nil
	}
	dim, flat := len(s.base[0]), slices.Concat(s.base...)
	set := &vector.Set{Metric: vector.Cosine, Dim: dim}
	set.Chunks = slices.Collect(slices.Chunk(flat, set.PerChunk()*dim))
	g, err := vector.Build(set, func(int) error { return nil })
	if err != nil {
		return err
	}
	var recall, ours float64
	for range 2 { // the first round warms up
		recall = 0
		began := time.Now()
		for i, q := range s.queries {
			top := vector.Top{Limit: nearest}
			if width := g.WidthFor(nearest, set.Len()); width > 0 {
				g.Search(q, width, 0, uint32(set.Len()), &top)
			} else {
				g.Sift(q, 0, uint32(set.Len()), nil, &top)
			}
			recall += float64(len(slices.DeleteFunc(top.Hits(), func(h vector.Hit) bool { return !slices.Contains(truth[i], int(h.At)) }))) / nearest / queries
		}
		ours = float64(time.Since(began).Microseconds()) / queries
	}
	name := filepath.Join(r.dir, "vectors.f32")
	b, _ := binary.Append(nil, binary.LittleEndian, append(flat, slices.Concat(s.queries...)...))
	if err := os.WriteFile(name, b, 0o600); err != nil {
		return err
	}
	out, err := exec.Command(*python, "bench/hnsw.py", name, fmt.Sprint(dim), fmt.Sprint(queries)).Output()
	if err != nil {
		return fmt.Errorf("faiss: %w", err)
	}
	var theirRecall, theirs float64
	for in := bytes.NewReader(out); theirRecall < recall-1e-9; {
		if _, err := fmt.Fscanln(in, &theirRecall, &theirs); err != nil {
			break
		}
	}
	line(fmt.Sprintf("search alone (%s, beam %d); faiss", vector.Kernel(), g.WidthFor(nearest, set.Len())), "us", []float64{ours, theirs})
	line("search alone; faiss", "recall", []float64{recall, theirRecall})
	return nil
}
