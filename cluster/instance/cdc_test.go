package instance_test

import (
	"bufio"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestChanges follows a replica that is not the coordinator through every kind of write.
func TestChanges(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, "cdc_enabled: true")
		c := s.Login("")
		s.Run(c, strings.Replace(createKeyspace, "1", "2", 1), "CREATE TYPE ks.u (x int, y text)", "CREATE TABLE ks.plain (k int PRIMARY KEY)",
			"CREATE TABLE ks.t (k int, c int, s double static, v text, m map<int, text>, e set<int>, l list<int>, u u, PRIMARY KEY (k, c)) WITH cdc = true",
			"CREATE TABLE ks.n (k int PRIMARY KEY, n counter) WITH cdc = true", "INSERT INTO ks.plain (k) VALUES (1)")
		resp, err := harness.HTTP(s.T).Get(fmt.Sprintf("http://%s:%d/cdc/changes?follow=true", s.Nodes[1].Host(), s.Nodes[1].AdminPort()))
		check(t, err)
		defer resp.Body.Close()
		lines := bufio.NewReader(resp.Body)
		const where, row = " WHERE k = 1 AND c = 2", `"row","key":{"c":2,"k":1},`
		for _, v := range [][2]string{
			{"INSERT INTO ks.t (k, c, v) VALUES (1, 2, 'a\n\"') @ AND TTL 60",
				row + `"inserted":{@,"ttl":60,"expires":#},"cells":[{"column":"v","value":"a\n\"",@,"ttl":60,"expires":#}]`},
			{"UPDATE ks.t @ SET m = {3: 'x'}" + where, row + `"cleared":{"m":4},"cells":[{"column":"m","element":3,"value":"x",@}]`},
			{"UPDATE ks.t @ SET e = e - {3}" + where, row + `"cells":[{"column":"e","element":3,"deleted":true,@}]`},
			{"UPDATE ks.t @ SET l = l + [3]" + where, row + `"cells":[{"column":"l","element":"#","value":3,@}]`},
			{"UPDATE ks.t @ SET u.y = ''" + where, row + `"cells":[{"column":"u","element":"y","value":"",@}]`},
			{"UPDATE ks.t @ SET s = NaN WHERE k = 1", `"static","key":{"k":1},"cells":[{"column":"s","value":"NaN",@}]`},
			{"DELETE FROM ks.t @" + where, row + `"deleted":5`},
			{"DELETE FROM ks.t @ WHERE k = 1 AND c > 2", `"range","key":{"k":1},"start":{"key":{"c":2},"inclusive":false},"end":{"key":{},"inclusive":true},"deleted":5`},
			{"BEGIN BATCH @ DELETE FROM ks.t WHERE k = 1 DELETE FROM ks.plain WHERE k = 1 APPLY BATCH", `"partition","key":{"k":1},"deleted":5`},
			{"UPDATE ks.n SET n = n + 7 WHERE k = 1", `"row","key":{"k":1},"cells":[{"column":"n","shards":[{"host":"#","clock":#,"count":7}],"timestamp":#}]`},
			{"INSERT INTO ks.t (k, c) VALUES (1, 2) IF NOT EXISTS", row + `"inserted":{"timestamp":#}`},
		} {
			s.Run(c, strings.Replace(v[0], "@", "USING TIMESTAMP 5", 1))
			line, err := lines.ReadString('\n')
			check(t, err)
			want := regexp.QuoteMeta(`{"position":#,"changes":[{"keyspace":"ks","table":"#","kind":` + v[1] + "}]}")
			matches(t, line, strings.NewReplacer("@", `"timestamp":5`, "#", `[\w-]+`).Replace(want))
		}
	})
}

// TestChangesSpace fills cdc_total_space, restarts the node, and releases the changes.
func TestChangesSpace(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "cdc_enabled: true\ncdc_total_space: 1MiB")
		restart := func() {
			check(t, s.Nodes[0].Kill())
			check(t, s.Nodes[0].Start(t.Context()))
		}
		insert := "INSERT INTO ks.t (k, v) VALUES (1, '" + strings.Repeat("x", 100<<10) + "')"
		s.Run(s.Login(""), createKeyspace, createTable, insert, "ALTER TABLE ks.t WITH cdc = true")
		restart()
		matches(t, s.get("/cdc/changes"), "^200 $")
		for range 11 {
			s.Run(s.Login(""), insert)
		}
		restart()
		c := s.Login("")
		_, err := c.Query(insert)
		contains(t, err, "Operation failed - received 0 responses and 1 failures: UNKNOWN from /127.0.0.1:")
		s.Run(c, "CREATE TABLE ks.plain (k int PRIMARY KEY)", "INSERT INTO ks.plain (k) VALUES (1)")
		positions := regexp.MustCompile(`"position":(\d+)`).FindAllStringSubmatch(s.get("/cdc/changes"), -1)
		if len(positions) != 11 {
			t.Fatal(positions)
		}
		s.Tool(0, "cdcrelease "+positions[6][1])
		matches(t, s.get("/cdc/changes?after="+positions[6][1]), "^200 ."+positions[7][0])
		matches(t, s.get("/cdc/changes?after="+positions[0][1]), "^410")
		matches(t, s.get("/cdc/changes?after=99999")+s.get("/cdc/changes?after=x"), "^400.*\n400")
		s.Tool(0, "cdcrelease "+positions[10][1])
		contains(t, s.Tool(0, "cdcstatus"), "0 bytes of 1 MiB")
		s.Run(c, insert)
		matches(t, s.get("/metrics"), `^helenus_cdc_used_bytes.* 102\d\d\d$`)
	})
}
