package exec

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
)

// pageNode returns a node with a table that needs several pages, and the state after the first of them in the own form.
func pageNode(t testing.TB) (*testNode, []byte) {
	n := newTestNode()
	n.must(t, "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "USE k",
		"CREATE TABLE t (k int, c int, v int, s int static, PRIMARY KEY (k, c))",
		"CREATE TABLE u (k int, c int, v int, s int static, PRIMARY KEY (k, c))",
		"INSERT INTO t (k, c, v) VALUES (1, 1, 1)", "INSERT INTO t (k, c, v) VALUES (1, 2, 1)", "INSERT INTO t (k, c, v) VALUES (2, 1, 1)")
	_, _, res, err := n.run("SELECT * FROM t", nil, Options{Consistency: cql.One, PageSize: 1})
	if err != nil || res.PagingState == nil {
		t.Fatalf("no second page: %v", err)
	}
	p, err := decodePage(res.PagingState, n.Schema().Table("k", "t"))
	if err != nil {
		t.Fatal(err)
	}
	return n, p.encode(true)
}

func isProtocolError(err error) bool {
	var e *cql.Error
	return errors.As(err, &e) && e.Code == cql.CodeProtocol && e.Message == "Invalid value for the paging state"
}

// TestPagingStateDamaged changes every bit and the length of a state in the own form. Each change must be detected, unless
// it is in the first byte: Cassandra's form begins with any byte, and has no digest.
func TestPagingStateDamaged(t *testing.T) {
	n, state := pageNode(t)
	try := func(s []byte) error {
		_, _, _, err := n.run("SELECT * FROM t", nil, Options{Consistency: cql.One, PageSize: 1, PagingState: s})
		return err
	}
	if err := try(state); err != nil {
		t.Fatal(err)
	}
	for i := 8; i < len(state)*8; i++ {
		s := bytes.Clone(state)
		s[i/8] ^= 1 << (i % 8)
		if err := try(s); !isProtocolError(err) {
			t.Errorf("bit %d flipped: %v", i, err)
		}
	}
	for i := range len(state) {
		if err := try(append([]byte{}, state[:i]...)); !isProtocolError(err) {
			t.Errorf("cut to %d bytes: %v", i, err)
		}
	}
	for _, s := range [][]byte{{}, {0}, make([]byte, 1<<20), append(bytes.Clone(state), 0)} {
		if err := try(s); !isProtocolError(err) {
			t.Errorf("%d bytes: %v", len(s), err)
		}
	}
}

// TestPagingStateCarried checks that another statement can continue with a state. The recorded script paging_carried
// has more cases.
func TestPagingStateCarried(t *testing.T) {
	n, state := pageNode(t)
	all := func(q string, state []byte) int {
		t.Helper()
		sink, _, _, err := n.run(q, nil, Options{Consistency: cql.One, PageSize: 10, PagingState: state})
		if err != nil {
			t.Fatalf("%s: %v", q, err)
		}
		return len(sink.rows)
	}
	for q, want := range map[string]int{
		"SELECT * FROM t": 2, "SELECT v FROM t WHERE c = 2 ALLOW FILTERING": 1, "SELECT c FROM t WHERE k = 1": 1, "SELECT c FROM t WHERE k = 3": 0,
		"SELECT * FROM u": 0, "SELECT k FROM t WHERE k IN (1, 2)": 2, "SELECT k FROM t WHERE k IN (2, 3)": 0, "SELECT k FROM t LIMIT 3": 3,
	} {
		if rows := all(q, state); rows != want {
			t.Errorf("%s: %d rows, not %d", q, rows, want)
		}
	}
	_, _, res, err := n.run("SELECT * FROM t WHERE k = 1", nil, Options{Consistency: cql.One, PageSize: 1})
	if err != nil || res.PagingState == nil {
		t.Fatalf("no second page: %v", err)
	}
	if rows := all("SELECT c FROM t WHERE k = 1 AND c > 0", res.PagingState); rows != 1 {
		t.Errorf("after the first row of a partition: %d rows", rows)
	}
	if _, _, _, err := n.run("SELECT * FROM t", nil, Options{Consistency: cql.One, PageSize: 1, PagingState: res.PagingState}); !isProtocolError(err) {
		t.Errorf("a paging state of one partition used for all: %v", err)
	}
}

// TestPagingStatesOfCassandra goes on from states in Cassandra's forms, and checks the bytes of the next state.
func TestPagingStatesOfCassandra(t *testing.T) {
	n := newTestNode()
	n.must(t, "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "USE k",
		"CREATE TABLE t (k int, c int, PRIMARY KEY (k, c))", "CREATE TABLE u (k smallint, c text, d int, PRIMARY KEY (k, c, d))")
	for i := range 15 { // the order of the tokens is 1, 0, 2
		n.must(t, fmt.Sprintf("INSERT INTO t (k, c) VALUES (%d, %d)", i/5, i%5), fmt.Sprintf("INSERT INTO u (k, c, d) VALUES (7, '', %d)", i))
	}
	const unlimited = "f07fffffff"
	for _, c := range []struct {
		query, state string
		rows         int
		next         string
	}{
		{"t WHERE k = 1", "00 06 000400000000 f07ffffffe f07ffffffe", 3, "00 06 000400000003" + unlimited + unlimited},
		{"t WHERE k = 1 ORDER BY c DESC", "00 06 000400000002 f07ffffffc f07ffffffc", 2, ""},
		{"t", "0400000001 06 000400000002 f07ffffffc f07ffffffc", 3, "0400000000 06 000400000000" + unlimited + unlimited},
		{"t LIMIT 4", "0400000001 06 000400000002 01 f07ffffffc", 1, ""},
		{"t LIMIT 9", "0400000001 06 000400000002 06 f07ffffffc", 3, "0400000000 06 000400000000 03" + unlimited},
		{"t PER PARTITION LIMIT 4", "0400000001 06 000400000002 f07ffffffc 01", 3, "0400000000 06 000400000001" + unlimited + "02"},
		{"t PER PARTITION LIMIT 3", "0400000001 06 000400000002 f07ffffffc 00", 3, "0400000000 00" + unlimited + "00"},
		{"t WHERE k IN (0, 2)", "0400000002 00 f07ffffffa" + unlimited, 3, "0400000002 06 000400000002" + unlimited + unlimited},  // before the partition
		{"t", "000400000001 000a 000400000002 00 0000 00 7ffffffc fffc", 3, "0400000000 06 000400000000" + unlimited + unlimited}, // protocol v3
		{"u", "020007 06 010400000002 f07ffffffc f07ffffffc", 3, "020007 06 010400000005" + unlimited + unlimited},                // begins like the own form
	} {
		state, err := hex.DecodeString(strings.ReplaceAll(c.state, " ", ""))
		if err != nil {
			t.Fatal(err)
		}
		sink, _, res, err := n.run("SELECT * FROM "+c.query, nil, Options{Consistency: cql.One, PageSize: 3, PagingState: state})
		if err != nil {
			t.Errorf("%s: %v", c.query, err)
		} else if len(sink.rows) != c.rows || hex.EncodeToString(res.PagingState) != strings.ReplaceAll(c.next, " ", "") {
			t.Errorf("%s: %d rows and the state %x, want %d and %s", c.query, len(sink.rows), res.PagingState, c.rows, c.next)
		}
	}
	_, _, res, err := n.run("SELECT * FROM t LIMIT 2000000000", nil, Options{Consistency: cql.One, PageSize: 3})
	if err != nil || !isOwnForm(res.PagingState) {
		t.Errorf("a limit that Cassandra's form would take for none gives the state %x: %v", res.PagingState, err)
	}
}

// pageClient is a Deadline that knows only whether its client takes short pages.
type pageClient struct {
	Deadline
	short bool
}

func (c pageClient) TakesShortPages() bool { return c.short }

// TestPageBytes checks that large rows end a page early only for a client that uses paging and takes short pages.
func TestPageBytes(t *testing.T) {
	p, r, env := benchSelect(t, "SELECT a FROM t WHERE k = ?", 40)
	for _, row := range r.rows {
		row.Cell(p.Table.ByName["a"].ID).Value = make([]byte, 1<<20)
	}
	for _, c := range []struct {
		size, want int
		short      bool
	}{{5000, 16, true}, {3, 3, true}, {0, 40, true}, {5000, 40, false}, {30, 30, false}} {
		sink := &countSink{}
		res, err := Select(context.Background(), r, p, env, &Options{Consistency: cql.One, PageSize: c.size, Deadline: pageClient{short: c.short}}, sink)
		if err != nil || sink.rows != c.want || (res.PagingState != nil) != (c.want < len(r.rows)) {
			t.Errorf("%+v: %d rows, state %x, %v", c, sink.rows, res.PagingState, err)
		}
	}
}

// FuzzPage decodes arbitrary bytes. An accepted state must encode to the same bytes.
func FuzzPage(f *testing.F) {
	n, state := pageNode(f)
	table := n.schema.Table("k", "t")
	f.Add(state)
	p := page{key: []byte{0, 0, 0, 1}, clustering: [][]byte{{0, 0, 0, 2}}, remaining: 5, inPartition: -1}
	f.Add(p.append(nil))
	f.Add(p.encode(false))
	f.Add([]byte{0, 4, 0, 0, 0, 1, 0, 10, 0, 4, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 9, 0xff, 0xfc})
	p.clustering = nil
	f.Add(p.append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := decodePage(b, table)
		if err != nil {
			if !isProtocolError(err) {
				t.Fatal(err)
			}
			return
		}
		again, err := decodePage(p.append(nil), table)
		if err != nil || !bytes.Equal(again.key, p.key) || again.remaining != p.remaining || again.inPartition != p.inPartition {
			t.Fatalf("%x: %v, %+v is not %+v", b, err, again, p)
		}
	})
}
