// Package dashboards judges /metrics with Prometheus' own code and public Grafana dashboards. Run it with make dashboards.
package dashboards

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/cassandra-gocql-driver/v2"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"github.com/prometheus/prometheus/promql"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func host(i int) string { return fmt.Sprintf("127.15.%d.%d", os.Getpid()%250+1, i+1) }

// startNodes starts a cluster, waits for /ready, and returns a function that runs statements.
func startNodes(t *testing.T, nodes int) func(format string, args ...any) {
	for i := range nodes {
		h := host(i)
		cmd := exec.CommandContext(t.Context(), os.Getenv("HELENUS_BIN"), "start", "--data-dir", t.TempDir(), "--seeds", host(0),
			"--listen-address", h, "--internode-address", h, "--admin-address", h, "--metrics-address", h+":9500")
		check(t, cmd.Start())
		t.Cleanup(func() { cmd.Wait() })
		for began := time.Now(); get(io.Discard, i, "/ready") != nil; time.Sleep(20 * time.Millisecond) {
			if time.Since(began) > time.Minute {
				t.Fatal("the node is not ready")
			}
		}
	}
	c := gocql.NewCluster(host(0))
	c.HostFilter = gocql.WhiteListHostFilter(host(0))
	c.Timeout, c.Events.DisableSchemaEvents, c.Metadata.CacheMode = time.Minute, true, gocql.Disabled
	s, err := c.CreateSession()
	check(t, err)
	t.Cleanup(s.Close)
	run := func(format string, args ...any) { check(t, s.Query(fmt.Sprintf(format, args...)).Exec()) }
	run("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", nodes)
	return run
}

func get(to io.Writer, node int, path string) error {
	resp, err := http.Get("http://" + host(node) + ":9500" + path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", path, resp.Status)
	}
	_, err = io.Copy(to, resp.Body)
	return err
}

func flush(t *testing.T) {
	check(t, exec.Command(os.Getenv("HELENUS_BIN"), "nodetool", "-h", host(0), "flush").Run())
}

// queries returns the different queries of three dashboards, with values for their variables.
func queries(t *testing.T, pattern string) (out []string) {
	files, _ := filepath.Glob(filepath.Join(os.Getenv("DASHBOARDS"), pattern))
	if len(files) != 3 {
		t.Fatalf("%s matches %v: run make dashboards", pattern, files)
	}
	values := map[string]string{
		"cluster": "Test Cluster", "cassandra_cluster": "Test Cluster", "datacenter": "datacenter1", "node": host(0), "instance": ".+", "job": ".+",
		"keyspace": "ks", "table": "t", "operation": "read", "quantile": "0.99", "thread_pool": "ReadStage", "topn": "5",
		"__range": "2m", "__interval": "30s", "__rate_interval": "1m",
	}
	for _, name := range files {
		text, err := os.ReadFile(name)
		check(t, err)
		for _, m := range regexp.MustCompile(`"expr": (".+")`).FindAllSubmatch(text, -1) {
			var q string
			check(t, json.Unmarshal(m[1], &q))
			out = append(out, os.Expand(q, func(name string) string { return values[name] }))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// excuses returns patterns for the series that docs/metrics.md lists as missing.
func excuses(t *testing.T) (out []*regexp.Regexp) {
	page, err := os.ReadFile("../../docs/metrics.md")
	check(t, err)
	_, table, _ := strings.Cut(string(page), "| Series | Why |")
	table, _, _ = strings.Cut(table, "\n\n")
	wildcards := strings.NewReplacer(`\.\*`, `[^"]*`, `\*`, `\w*`)
	for _, m := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(table, -1) {
		out = append(out, regexp.MustCompile(`\b`+wildcards.Replace(regexp.QuoteMeta(m[1]))))
	}
	return out
}

func TestDashboards(t *testing.T) {
	run := startNodes(t, 2)
	run("CREATE TABLE ks.t (k int PRIMARY KEY, v int)")
	excused := excuses(t)
	engine := promql.NewEngine(promql.EngineOpts{
		MaxSamples: 1e7, Timeout: time.Minute, EnableNegativeOffset: true, NoStepSubqueryIntervalFn: func(int64) int64 { return 10000 },
	})
	for names, pattern := range map[string]string{"exporter": "grafana/instaclustr/*.json", "jmx": "*-mixin/dashboards_out/*cassandra-[kno]*.json"} {
		series, at := store{}, time.Now()
		for range 6 {
			for k := range 20 {
				run("INSERT INTO ks.t (k, v) VALUES (%d, 1)", k)
				run("SELECT * FROM ks.t WHERE k = %d", k)
			}
			flush(t)
			at = at.Add(15 * time.Second)
			for node := range 2 {
				var body bytes.Buffer
				check(t, get(&body, node, "/metrics?names="+names))
				series.add(t, body.Bytes(), host(node), at)
				if problems, err := promlint.New(&body).Lint(); err != nil || len(problems) > 0 {
					t.Fatalf("%s: %v %v", names, problems, err)
				}
			}
		}
		all, answered := queries(t, pattern), 0
		for _, text := range all {
			q, err := engine.NewInstantQuery(t.Context(), series, nil, text, at.Add(-30*time.Second))
			check(t, err)
			found, err := q.Exec(t.Context()).Vector()
			check(t, err)
			if listed := slices.ContainsFunc(excused, func(e *regexp.Regexp) bool { return e.MatchString(text) }); listed == (len(found) > 0) {
				t.Errorf("%d series, listed as missing: %v: %s", len(found), listed, text)
			}
			answered += min(len(found), 1)
			q.Close()
		}
		t.Logf("%s: %d of %d queries find series", names, answered, len(all))
	}
}

// TestThousandTables bounds the series of 1,000 tables that were all written, flushed and read. It reports the time.
func TestThousandTables(t *testing.T) {
	run := startNodes(t, 1)
	for i := range 1000 {
		run("CREATE TABLE ks.t%d (k int PRIMARY KEY, v int)", i)
		run("INSERT INTO ks.t%d (k, v) VALUES (1, 1)", i)
	}
	flush(t)
	for i := range 16000 {
		run("SELECT * FROM ks.t%d WHERE k = 1", i/16)
	}
	for _, names := range []string{"exporter", "jmx"} {
		var body bytes.Buffer
		body.Grow(32 << 20)
		cpu := func() (seconds float64) {
			fmt.Sscan(string(regexp.MustCompile(`process_cpu_seconds_total\{.*\} (.+)`).FindSubmatch(body.Bytes())[1]), &seconds)
			return seconds
		}
		var before float64
		times := make([]time.Duration, 21)
		for i := range times {
			body.Reset()
			began := time.Now()
			check(t, get(&body, 0, "/metrics?names="+names))
			times[i] = time.Since(began).Round(time.Millisecond)
			if i == 1 {
				before = cpu()
			}
		}
		first, lines := times[0], bytes.Count(body.Bytes(), []byte("\n"))
		if slices.Sort(times); lines < 30000 || lines > 70000 {
			t.Errorf("%d lines", lines)
		}
		t.Logf("%s: %d lines, %d bytes; first %v, fastest %v, median %v; processor time of the node %.0f ms each",
			names, lines, body.Len(), first, times[0], times[len(times)/2], 1000*(cpu()-before)/float64(len(times)-2))
	}
}
