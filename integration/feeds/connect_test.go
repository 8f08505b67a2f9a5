//go:build outside

package feeds

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// worker is a standalone worker of Kafka Connect that runs KeyedSink.
type worker struct{ dir, url string }

// startWorker starts a worker with the settings that the manual shows.
func (s *site) startWorker(b *Broker) worker {
	w := worker{s.TempDir(), "http://127.0.0.1:" + spareport.Number(s.T)}
	if out, err := Java("com.sun.tools.javac.Main", "-proc:none", "-d", w.dir, "KeyedSink.java").CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	settings := func(name, more string) string {
		shown, err := os.ReadFile(filepath.Join("example", name))
		s.must(err)
		return s.file(name, strings.ReplaceAll(string(shown), "127.0.0.1:9092", b.Address)+more)
	}
	cmd := Java("org.apache.kafka.connect.cli.ConnectStandalone", settings("worker.properties", "listeners="+w.url), settings("connector.properties", "connector.class=KeyedSink"))
	cmd.Dir, cmd.Stdout, cmd.Stderr = w.dir, s.Output(), s.Output()
	s.must(cmd.Start())
	s.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // the error tells only of the signal
	})
	harness.AwaitSuccess(s, w.checkTask)
	return w
}

// checkTask returns an error unless the task runs. A worker does not restart a task that has failed.
func (w worker) checkTask() error {
	answer, err := http.Get(w.url + "/connectors/orders/tasks/0/status")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	var task struct{ State, Trace string }
	if err := json.NewDecoder(answer.Body).Decode(&task); err != nil || task.State == "RUNNING" {
		return err
	}
	return fmt.Errorf("the task has the state %q: %s", task.State, task.Trace)
}

// TestConnectWorker lets Kafka Connect follow a table through writes, deletions, expiries, an added column, a rescan and a killed runner.
func TestConnectWorker(t *testing.T) {
	b := startBroker(t, BrokerOptions{})
	s := newSite(t, 3, sinkOf(b))
	s.query(strings.Replace(keyspace(3), " k ", " shop ", 1), "CREATE TABLE shop.orders (p double, c decimal, v int, PRIMARY KEY (p, c))",
		"CREATE CHANGEFEED sales FOR shop.orders INTO 'events' WITH envelope = 'debezium' AND expiry = true")
	s.says("nodetool -h HOST feeds", "ALL")
	w, random := s.startWorker(b), rand.New(rand.NewPCG(1, 2))
	const longestTTL = 12
	write := func(column string) {
		for v := range 500 {
			p := []string{"Infinity", "-Infinity", "NaN", "1", "2", "3", "4", "5", "6", "7"}[random.IntN(10)]
			c, ttl := fmt.Sprint(random.IntN(40), ".5", strings.Repeat("0", random.IntN(2))), random.IntN(2)*random.IntN(longestTTL)
			text := fmt.Sprintf("INSERT INTO shop.orders (p, c, %s) VALUES (%s, %s, %d) USING TTL %d", column, p, c, v, ttl)
			switch kind := random.IntN(200); {
			case kind < 1:
				text = "DELETE FROM shop.orders WHERE p = " + p
			case kind < 4:
				text = "DELETE FROM shop.orders WHERE p = " + p + " AND c < " + c
			case kind < 30:
				text = "DELETE FROM shop.orders WHERE p = " + p + " AND c = " + c
			case kind < 90:
				text = fmt.Sprintf("UPDATE shop.orders USING TTL %d SET %s = %d WHERE p = %s AND c = %s", ttl, column, v, p, c)
			}
			s.query(text)
			time.Sleep(2 * time.Millisecond)
		}
	}
	write("v")
	s.query("ALTER TABLE shop.orders ADD w int")
	write("w")
	s.query("ALTER CHANGEFEED sales RESCAN")
	write("v")
	old := s.runner()
	s.through = (old + 1) % 3
	s.must(s.Kill(old))
	harness.Await(s, "another node takes over", func() bool { return s.runner() != old })
	write("w")
	s.must(s.Restart(old))
	time.Sleep(longestTTL * time.Second)

	session, err := gocql.NewCluster(s.Host(s.through)).CreateSession()
	s.must(err)
	defer start.CloseSession(session)
	// Both sides become lines such as "p=1.0,c=2.5,v=3". The replicas may spell the decimal of a row differently.
	plain := strings.NewReplacer(".50", ".5", "Struct{", "", "{", "", "}", "", `, "v": null`, "", `, "w": null`, "", `": `, "=", `"`, "", " ", "")
	var table []string
	rows := session.Query("SELECT JSON CAST(p AS text) AS p, c, v, w FROM shop.orders").Consistency(gocql.All).Iter()
	for line := ""; rows.Scan(&line); {
		table = append(table, regexp.MustCompile(`p=(-?Infinity|NaN),`).ReplaceAllString(plain.Replace(line), "")) // such a value is null outside of the key
	}
	s.must(rows.Close())
	slices.Sort(table)
	harness.AwaitSuccess(s, func() error {
		s.must(w.checkTask())
		file, err := os.ReadFile(filepath.Join(w.dir, "rows"))
		if kept := slices.Sorted(strings.FieldsSeq(plain.Replace(string(file)))); err == nil && (len(table) < 100 || !slices.Equal(kept, table)) {
			return fmt.Errorf("the sink has\n%s\nand the table has\n%s", kept, table)
		}
		return err
	})
	if out, err := s.helenus("nodetool -h HOST feeds"); err != nil || strings.Contains(out, "Warning") {
		t.Errorf("%v\n%s", err, out)
	}
	t.Logf("the sink and the table have the same %d rows", len(table))

	// The transform drops a truncation, so the feed must warn, and the task must go on.
	s.query("TRUNCATE shop.orders", "INSERT INTO shop.orders (p, c, v) VALUES (1, 1, -1)")
	s.says("nodetool -h HOST feeds", "Warning", "was truncated")
	harness.Await(s, "the row after the truncation", func() bool {
		s.must(w.checkTask())
		file, err := os.ReadFile(filepath.Join(w.dir, "rows"))
		return err == nil && strings.Contains(string(file), "v=-1")
	})
}
