//go:build outside

package feeds

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// columns has, for each CQL type, a literal and the Java value that a connector must get for it.
var columns = []struct{ kind, literal, java string }{
	{"ascii", "'a'", "String a"},
	{"text", `'é"😀'`, `String é"😀`},
	{"varchar", "''", "String "},
	{"tinyint", "-128", "Byte -128"},
	{"smallint", "-32768", "Short -32768"},
	{"int", "2147483647", "Integer 2147483647"},
	{"int", "null", "null"},
	{"bigint", "-9223372036854775808", "Long -9223372036854775808"},
	{"varint", "123456789012345678901234567890", "String 123456789012345678901234567890"},
	{"decimal", "1.10", "String 1.10"},
	{"float", "1.5", "Float 1.5"},
	{"double", "-2.5e300", "Double -2.5E300"},
	{"double", "NaN", "null"},
	{"boolean", "true", "Boolean true"},
	{"blob", "0x00ff", "bytes 00ff"},
	{"uuid", "123e4567-e89b-42d3-a456-426614174000", "String 123e4567-e89b-42d3-a456-426614174000"},
	{"timeuuid", "d2177dd0-eaa2-11de-a572-001b779c76e3", "String d2177dd0-eaa2-11de-a572-001b779c76e3"},
	{"inet", "'127.0.0.1'", "String 127.0.0.1"},
	{"timestamp", "'1969-07-20 20:17:40.123+0000'", "Date 1969-07-20T20:17:40.123Z"},
	{"date", "'1969-12-31'", "Integer -1"},
	{"time", "'00:00:01.000000002'", "Long 1000000002"},
	{"duration", "1mo2d3h", "String 1mo2d3h"},
	{"list<int>", "[2, 1]", "[2, 1]"},
	{"set<text>", "{'b', 'a'}", "[a, b]"},
	{"map<text, int>", "{'a': 1}", "{a=1}"},
	{"map<int, frozen<list<text>>>", "{1: ['x']}", "{1=[x]}"},
	{"map<uuid, boolean>", "{123e4567-e89b-42d3-a456-426614174000: true}", "{123e4567-e89b-42d3-a456-426614174000=true}"},
	{"frozen<map<frozen<tuple<int>>, int>>", "{(1): 2}", "{Struct{field1=1}=2}"},
	{"tuple<int, text>", "(1, null)", "Struct{field1=1}"},
	{"k.u", "{a: 1, b: {'x'}}", "Struct{a=1,b=[x]}"},
	{"list<frozen<k.u>>", "[{a: 1}]", "[Struct{a=1}]"},
	{"vector<float, 2>", "[1, 0.5]", "[1.0, 0.5]"},
}

func isRange(r *kgo.Record) bool { return strings.Contains(string(r.Value), `"op":"m"`) }

// TestDebeziumUnwraps passes the records of each CQL type through Kafka's converter and Debezium's transform.
func TestDebeziumUnwraps(t *testing.T) {
	b := startBroker(t, BrokerOptions{})
	s := newSite(t, 1, sinkOf(b))
	var definitions, names, literals string
	want := []string{"k=Integer 1"}
	for i, c := range columns {
		name := fmt.Sprintf("c%02d", i)
		definitions, names, literals, want = definitions+", "+name+" "+c.kind, names+", "+name, literals+", "+c.literal, append(want, name+"="+c.java)
	}
	s.query(keyspace(1), "CREATE TYPE k.u (a int, b frozen<set<text>>)", "CREATE TABLE k.t (k int PRIMARY KEY"+definitions+")",
		"CREATE TABLE k.n (k int, c int, n counter, s counter STATIC, PRIMARY KEY (k, c))", "CREATE CHANGEFEED f FOR k.t, k.n INTO 'events' WITH envelope = 'debezium'",
		"INSERT INTO k.t (k"+names+") VALUES (1"+literals+")", "UPDATE k.n SET n = n + 5, s = s + 6 WHERE k = 2 AND c = 3")
	records := slices.Concat(s.read(b, "f", "t"), s.read(b, "f", "n"), s.read(b, "f", "n.static"))
	want = append(want, "k=Integer 2", "c=Integer 3", "n=Long 5", "k=Integer 2", "s=Long 6", "deleted Struct{k=1}")
	s.query("DELETE FROM k.t WHERE k = 1")
	all := s.read(b, "f", "t")
	// Without the manual's filter, a range must be the deletion of a key that no row has.
	s.query("DELETE FROM k.n WHERE k = 2", "ALTER CHANGEFEED f RESCAN")
	rescanned := s.read(b, "f", "n")
	records, want = slices.Concat(records, all[len(all)-2:], sliceutil.Filter(rescanned, isRange)[:1]), append(want, "deleted Struct{}")
	var input strings.Builder
	for _, r := range records {
		fmt.Fprintf(&input, "%s\t%s\n", r.Key, r.Value)
	}
	var said strings.Builder
	unwrap := Java("Unwrap.java")
	unwrap.Stdin, unwrap.Stderr = strings.NewReader(input.String()), &said
	out, err := unwrap.Output()
	if got := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n"); err != nil || !slices.Equal(got, want) {
		t.Errorf("%v\n%s\nThe connector gets\n%s\nbut should get\n%s", err, said.String(), out, strings.Join(want, "\n"))
	}
}
