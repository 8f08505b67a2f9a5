package parser

import (
	"strings"
	"testing"
)

func TestOutline(t *testing.T) {
	buf := make([]byte, 0, 3*MaxOutline)
	for _, c := range [][2]string{
		{"select  A,count( * ) from Ks.\"T\" /* x */ where k='x' and c>-1.5 limit 3;; -- x", `SELECT a, count(*) FROM ks."T" WHERE k = ? AND c > ? LIMIT ?`},
		{"SELECT ttl(v) FROM t WHERE k IN (1, 2) AND (a, b) IN ((1, 2), (3, 4)) AND c = :name", "SELECT TTL(v) FROM t WHERE k IN (...) AND (a, b) IN (...) AND c = ?"},
		{"INSERT INTO k.t(a,b) VALUES(null, {x: [1], y: $$x$$}, now(), 0xff, true, 1h, NaN)", "INSERT INTO k.t (a, b) VALUES (?, {...}, now(), ?, ?, ?, ?)"},
		{"UPDATE t SET m['x'] = 1, l = l + [1, 2] WHERE k = 123e4567-e89b-12d3-a456-426614174000", "UPDATE t SET m[...] = ?, l = l + [...] WHERE k = ?"},
		{"BEGIN BATCH DELETE FROM t WHERE k = 1; UPDATE t SET v = 1 WHERE k = 1 DELETE FROM t WHERE k = 2 APPLY BATCH",
			"BEGIN BATCH DELETE FROM t WHERE k = ?; UPDATE t SET v = ? WHERE k = ?; APPLY BATCH"},
		{"SELECT v FROM t WHERE k = 'open", "SELECT v FROM t WHERE k ="},
		{`SELECT "x` + strings.Repeat("é", MaxOutline) + `"`, `SELECT "x` + strings.Repeat("é", MaxOutline/2-5) + " ..."},
	} {
		if got := string(Outline(nil, c[0])); got != c[1] {
			t.Errorf("got  %.200s\nwant %.200s", got, c[1])
		}
	}
	if n := testing.AllocsPerRun(10, func() { Outline(buf, "SELECT v FROM t WHERE k IN ('it''s', 2)") }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
