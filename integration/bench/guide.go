package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"time"

	profiles "github.com/google/pprof/profile"
)

// runGuide writes the profile by which Go's compiler optimizes a release. It covers one node and three, rows in memory and in SSTables,
// conditional writes, and searches.
func runGuide(bin, dir string) error {
	var g guideRun
	for number, three := range []bool{false, true} {
		t, err := launchLoaded(bin, dir, number, three)
		defer t.stop()
		if err != nil {
			return err
		}
		nodes := []string{t.admin}
		if three {
			nodes = append(nodes, ringHost(number, 2)+ringAdminPort) // this node is only a replica
		}
		load := func(workload string) func() error {
			return func() error {
				_, err := t.clustered(workload, time.Duration(*seconds)*time.Second)
				return err
			}
		}
		for _, w := range workloads {
			g.record(load(w), nodes...)
		}
		if three {
			g.statement(t, "UPDATE bench.clustered SET v = 0x WHERE pk = ? AND ck = 0 IF EXISTS", func(i int) any { return i % clusteredKeys }, nodes...)
			continue
		}
		if err := new(indexRun).fillTexts(t, shortTexts(*rows, 5, 25)); err != nil { // it flushes all tables
			return err
		}
		questions := shortTexts(queries, 1, 8)
		g.record(load("read"), t.admin)
		g.statement(t, bestTen, func(i int) any { return questions[i%queries] }, t.admin)
	}
	return g.write(*guide)
}

// guideRun gathers profiles. After an error, it does nothing.
type guideRun struct {
	all []*profiles.Profile
	err error
}

// statement records a load of one statement. The callback makes its value from a random number.
func (g *guideRun) statement(t *target, text string, value func(int) any, nodes ...string) {
	g.record(func() error {
		_, err := t.drive(16, time.Duration(*seconds)*time.Second/3, func() error { return t.driver.Query(text, value(rand.Int())).Exec() })
		return err
	}, nodes...)
}

// record profiles some nodes, given by the addresses of their admin APIs, while a load runs.
func (g *guideRun) record(load func() error, nodes ...string) {
	if g.err != nil {
		return
	}
	got := make([]*profiles.Profile, len(nodes))
	g.err = together(len(nodes)+1, func(ctx context.Context, i int) error {
		if i == len(nodes) {
			return load()
		}
		q, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", nodes[i], *seconds), nil)
		if err != nil {
			return err
		}
		answer, err := http.DefaultClient.Do(q)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		got[i], err = profiles.Parse(answer.Body)
		return err
	})
	g.all = append(g.all, got...)
}

// write keeps only what the compiler reads, which is the two innermost frames of each sample.
func (g *guideRun) write(name string) error {
	if g.err != nil {
		return g.err
	}
	for _, p := range g.all {
		for _, s := range p.Sample {
			s.Location, s.Label = s.Location[:min(len(s.Location), 2)], nil
		}
		for _, l := range p.Location {
			l.Address, l.Mapping = 0, nil
		}
		p.Mapping = nil
	}
	merged, err := profiles.Merge(g.all)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	if err := merged.Write(&b); err != nil {
		return err
	}
	return os.WriteFile(name, b.Bytes(), 0o644)
}
