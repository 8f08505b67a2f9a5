package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/integration/start"
)

// receiver is the webhook of the feed. Each row has the time at which the client began to write it.
type receiver struct {
	mu sync.Mutex
	// delays holds the time from the write to its arrival for each row, in milliseconds.
	delays []float64
}

func (h *receiver) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the feed sends a broken batch again
	now := time.Now().UnixMicro()
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, rest := range bytes.Split(body, []byte(`"at":`))[1:] {
		if at, err := strconv.ParseInt(string(rest[:bytes.IndexAny(rest, ",}")]), 10, 64); err == nil {
			h.delays = append(h.delays, float64(now-at)/1000)
		}
	}
}

// take waits for so many rows, and returns their delays in order. The receiver then forgets them.
func (h *receiver) take(rows int) ([]float64, error) {
	for deadline := time.Now().Add(5 * time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		h.mu.Lock()
		delays := h.delays
		if len(delays) >= rows {
			h.delays = nil
		}
		if h.mu.Unlock(); len(delays) >= rows {
			slices.Sort(delays)
			return delays, nil
		}
	}
	return nil, errors.New("the feed does not deliver all rows")
}

// feedRun measures a change feed on a ring of three nodes.
type feedRun struct {
	ring    *start.Ring
	pids    []int
	session *gocql.Session
	sink    receiver
	// written counts the rows of both tables, so that each write has a key of its own.
	written int
}

func runFeed(bin, dir string) error {
	f := &feedRun{}
	server := httptest.NewServer(&f.sink)
	defer server.Close()
	config, secret := filepath.Join(dir, "cassandra.yaml"), filepath.Join(dir, "hook.key")
	err := errors.Join(os.Setenv("HELENUS_BIN", bin), os.WriteFile(secret, []byte("only for this benchmark"), 0o600),
		os.WriteFile(config, fmt.Appendf(nil, "feed_sinks: {hook: {webhook: %q, secret_file: %q}}", server.URL, secret), 0o600))
	if err != nil {
		return err
	}
	if f.ring, err = start.NewRing(3, "--config", config); err != nil {
		return err
	}
	defer func() { _ = f.ring.Stop() }()
	for _, n := range f.ring.Nodes {
		f.pids = append(f.pids, n.PID())
	}
	helenus := &target{addr: f.ring.Nodes[0].Address}
	if err := helenus.replicate(); err != nil {
		return err
	}
	return helenus.session(func(s *gocql.Session) error {
		const columns = " (k bigint PRIMARY KEY, at bigint, v text)"
		f.session = s
		err := f.execute("CREATE TABLE "+keyspace+".bare"+columns, "CREATE TABLE "+keyspace+".fed"+columns,
			"CREATE CHANGEFEED f FOR "+keyspace+".fed INTO 'hook'", "ALTER CHANGEFEED f PAUSE")
		for _, step := range []func() error{f.measureNotices, f.measureDelays, f.measureTakeover} {
			if err == nil {
				err = step()
			}
		}
		return err
	})
}

func (f *feedRun) execute(statements ...string) error {
	for _, text := range statements {
		if err := f.session.Query(text).Exec(); err != nil {
			return err
		}
	}
	return nil
}

// write writes new rows at the rate of -feed for -seconds. It returns the nodes' processor time for each of them, in microseconds.
func (f *feedRun) write(table string) (float64, error) {
	before, err := cpu(f.pids)
	group, ctx := errgroup.WithContext(context.Background())
	group.SetLimit(1024)
	text, v := "INSERT INTO "+keyspace+"."+table+" (k, at, v) VALUES (?, ?, ?)", strings.Repeat("x", *value)
	rows, began := *feedRate**seconds, time.Now()
	for i := 0; i < rows && ctx.Err() == nil; i++ {
		// A write that the client begins late counts from the time at which it was due.
		due, k := began.Add(time.Duration(i)*time.Second/time.Duration(*feedRate)), f.written+i
		time.Sleep(time.Until(due))
		group.Go(func() error { return f.session.Query(text, k, due.UnixMicro(), v).Exec() })
	}
	f.written += rows
	failure := group.Wait()
	after, unread := cpu(f.pids)
	return float64((after - before).Microseconds()) / float64(rows), errors.Join(err, failure, unread)
}

// measureNotices compares the writes of a paused feed, which take notices, with those of a table without a feed. It then lets the runner
// work off the backlog.
func (f *feedRun) measureNotices() error {
	var bare, ratios []float64
	for round := range *rounds + 1 {
		without, err := f.write("bare")
		with, failure := f.write("fed")
		if err = errors.Join(err, failure); err != nil {
			return err
		}
		if round > 0 { // the first round warms the nodes up
			bare, ratios = append(bare, without), append(ratios, with/without)
		}
	}
	fmt.Printf("A write takes %.0f µs of processor time without a feed, and %.2f times that with notices (rounds: %.2f)\n", median(bare), median(ratios), ratios)
	before, err := cpu(f.pids)
	if err = errors.Join(err, f.execute("ALTER CHANGEFEED f RESUME")); err != nil {
		return err
	}
	rows, began := f.written/2, time.Now()
	_, err = f.sink.take(rows)
	took := time.Since(began)
	after, unread := cpu(f.pids)
	fmt.Printf("The runner works off %d rows at %.0f a second, and all nodes spend %d µs on each\n", rows, float64(rows)/took.Seconds(), (after-before).Microseconds()/int64(rows))
	time.Sleep(2 * time.Second) // for the notices of the other replicas
	_, unsent := f.sink.take(0)
	return errors.Join(err, unread, unsent)
}

func (f *feedRun) measureDelays() error {
	for range *rounds {
		cost, err := f.write("fed")
		if err != nil {
			return err
		}
		delays, err := f.sink.take(*feedRate * *seconds)
		if err != nil {
			return err
		}
		fmt.Printf("At %d writes a second, a row reaches the sink after %.0f ms, and 99 %% after %.0f ms. All nodes spend %.0f µs on each\n",
			*feedRate, delays[len(delays)/2], delays[len(delays)*99/100], cost)
	}
	return nil
}

// measureTakeover kills the runner's node, and writes a row.
func (f *feedRun) measureTakeover() error {
	cmd, err := start.Command("nodetool", "-h", f.ring.Host(0), "feeds", "-F", "json")
	if err != nil {
		return err
	}
	var all admin.Feeds
	out, err := cmd.Output()
	if err = errors.Join(err, json.Unmarshal(out, &all)); err != nil {
		return err
	}
	runner := slices.IndexFunc(f.ring.Nodes, func(n *start.Node) bool { return strings.HasPrefix(n.Address, all.Feeds[0].Runner+":") })
	time.Sleep(2 * time.Second) // so that no row of the last round comes again
	killed := time.Now()
	if err := f.ring.Kill(runner); err != nil {
		return err
	}
	for f.execute(fmt.Sprintf("INSERT INTO %s.fed (k, at, v) VALUES (-1, %d, '')", keyspace, killed.UnixMicro())) != nil && time.Since(killed) < time.Minute {
		time.Sleep(10 * time.Millisecond)
	}
	if _, err = f.sink.take(1); err == nil {
		fmt.Printf("A new runner delivers its first row %.1f s after the old one was killed\n", time.Since(killed).Seconds())
	}
	return err
}
