//go:build outside

package feeds

import (
	"context"
	"encoding/json"
	"maps"
	"strconv"
	"sync"
	"sync/atomic"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// rowColumns defines a table whose rows are of the type row.
const rowColumns = " (p int, c int, v int, PRIMARY KEY (p, c))"

type rowKey struct{ P, C int }

type row struct {
	rowKey
	V int
}

// bound is one end of a deleted range.
type bound struct {
	Key       struct{ C *int }
	Inclusive bool
}

// admits reports whether a clustering value lies on the inner side of a bound. The direction is 1 for a start and -1 for an end.
func (b bound) admits(c, direction int) bool {
	return b.Key.C == nil || (c-*b.Key.C)*direction > 0 || c == *b.Key.C && b.Inclusive
}

// copyOf applies the records of any envelope as a consumer does.
func (s *site) copyOf(records []*kgo.Record) map[rowKey]int {
	rows := map[rowKey]int{}
	decode := func(text []byte, into any) {
		var outer struct{ Payload json.RawMessage }
		if s.must(json.Unmarshal(text, &outer)); outer.Payload != nil {
			text = outer.Payload
		}
		s.must(json.Unmarshal(text, into))
	}
	for _, r := range records {
		var m struct {
			row
			Op            string
			Before, After row
			Range         json.RawMessage
		}
		if r.Value == nil {
			m.Op = "d"
			decode(r.Key, &m.Before)
		} else {
			decode(r.Value, &m)
		}
		switch m.Op {
		case "":
			rows[m.rowKey] = m.V
		case "u", "r":
			rows[m.After.rowKey] = m.After.V
		case "d":
			delete(rows, m.Before.rowKey)
		case "m":
			if text, err := strconv.Unquote(string(m.Range)); err == nil {
				m.Range = []byte(text)
			}
			var gone struct{ Start, End bound }
			decode(m.Range, &gone)
			maps.DeleteFunc(rows, func(k rowKey, _ int) bool {
				return k.P == m.Before.P && gone.Start.admits(k.C, 1) && gone.End.admits(k.C, -1)
			})
		default:
			s.Fatalf("the topic %s has the message %s", r.Topic, r.Value)
		}
	}
	return rows
}

// expectEqual compares a table with the copy that the given records make.
func (s *site) expectEqual(table string, records []*kgo.Record) {
	s.Helper()
	want, rows := map[rowKey]int{}, s.session().Query("SELECT p, c, v FROM k."+table).Consistency(gocql.All).Iter()
	for r := (row{}); rows.Scan(&r.P, &r.C, &r.V); {
		want[r.rowKey] = r.V
	}
	s.must(rows.Close())
	if got := s.copyOf(records); len(want) < 200 || !maps.Equal(got, want) {
		s.Fatalf("the copy has\n%v\nand the table has\n%v", got, want)
	}
	s.Logf("the %d records of %s give the table's %d rows", len(records), records[0].Topic, len(want))
}

// session connects a driver to a ring of at least three nodes until the test ends.
func (s *site) session() *gocql.Session {
	session, err := gocql.NewCluster(s.Host(0), s.Host(1), s.Host(2)).CreateSession()
	s.must(err)
	s.Cleanup(func() { start.CloseSession(session) })
	return session
}

// keepWriting changes k.t in the background until "stop" is called. The function "goOn" waits for some hundred further changes.
func (s *site) keepWriting() (goOn, stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var writer sync.WaitGroup
	var answered atomic.Int64
	session := s.session()
	writer.Go(func() { s.writeUntil(ctx, session, &answered) })
	stop = func() {
		cancel()
		writer.Wait()
	}
	s.Cleanup(stop)
	return func() {
		want := answered.Load() + 300
		harness.Await(s, "further writes", func() bool { return answered.Load() >= want })
	}, stop
}
