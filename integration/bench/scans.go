package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/cassandra-gocql-driver/v2"
)

// scan is a statement with the number of rows that it reads and returns.
type scan struct {
	name, statement string
	reads, returns  int
}

// widths has the rows per partition of each keyspace.
var widths = map[string]int{"narrow": 1, "wide": 5000}

func scanList(rows int) (list []scan) {
	for _, ks := range []string{"narrow", "wide"} {
		from := " FROM " + ks + ".data"
		page := "SELECT *" + from + " LIMIT 5000"
		if ks == "wide" {
			page = "SELECT *" + from + " WHERE pk = 0"
		}
		list = append(list,
			scan{ks + " page", page, 5000, 5000},
			scan{ks + " filter", "SELECT *" + from + " WHERE v = 0x00 ALLOW FILTERING", rows, 0},
			scan{ks + " count", "SELECT count(*)" + from, rows, 1},
			scan{ks + " group", "SELECT pk, count(*), max(ck)" + from + " GROUP BY pk", rows, (rows-1)/widths[ks] + 1},
			scan{ks + " scan", "SELECT *" + from + " WHERE token(pk) >= -9223372036854775808", rows, rows})
	}
	return list
}

const withFunctions = "user_defined_functions_enabled: true\n"

func createFunctions(s *gocql.Session) error {
	return errors.Join(
		s.Query("CREATE FUNCTION wide.mix (a bigint, b bigint) RETURNS NULL ON NULL INPUT RETURNS bigint LANGUAGE java AS 'return a * 31 + Math.abs(b);'").Exec(),
		s.Query("CREATE AGGREGATE wide.mixed (bigint) SFUNC mix STYPE bigint INITCOND 0").Exec())
}

// runScans measures reads of many rows from SSTables, one statement at a time. The first target is Helenus.
func runScans(targets []*target, bin, dir string) error {
	if cassandra, why := launchCassandra(withFunctions + "range_request_timeout: 120s\nread_request_timeout: 120s\nnative_transport_timeout: 120s\n"); cassandra != nil {
		defer cassandra.stop()
		targets = append(targets, cassandra)
	} else {
		fmt.Printf("Cassandra is absent: %s\n", why)
	}
	for _, t := range targets {
		for ks, width := range widths {
			if _, err := t.load(bin, dir, "fill", 0, "--keyspace", ks, "--width", strconv.Itoa(width)); err != nil {
				return err
			}
			for _, verb := range []string{"flush", "compact"} {
				if err := t.nodetool(verb, ks); err != nil {
					return err
				}
			}
		}
	}
	list := scanList(*rows)
	if *before == "" { // an earlier build may have no functions
		list = append(list, scan{"function", "SELECT mix(pk, ck) FROM wide.data", *rows, *rows}, scan{"aggregate", "SELECT mixed(ck) FROM wide.data", *rows, 1})
		for _, t := range targets {
			if err := t.session(createFunctions); err != nil {
				return err
			}
		}
	}
	if *only != "" {
		list = slices.DeleteFunc(list, func(s scan) bool { return !slices.Contains(strings.Split(*only, ","), s.name) })
	}
	for round := range *rounds + 1 { // the first one warms up
		for _, s := range list {
			for _, t := range targets {
				if err := t.awaitRest(targets); err != nil {
					return err
				}
				f, err := t.load(bin, dir, "query", *seconds, "--workers=1", "--statement", s.statement)
				if err != nil {
					return fmt.Errorf("%s: %w", s.name, err)
				}
				if f.rows != f.operations*int64(s.returns) {
					return fmt.Errorf("%s on %s: %d rows in %d results, want %d in each", s.name, t.name, f.rows, f.operations, s.returns)
				}
				if round > 0 {
					t.got[s.name] = append(t.got[s.name], f)
				}
			}
		}
	}
	fmt.Printf("%d rows, median of %d rounds\n\nread           server        rows/s  CPU ns/row  cores  Helenus is\n", *rows, *rounds)
	for _, s := range list {
		for _, t := range targets {
			f, n := t.median(s.name), float64(s.reads)
			fmt.Printf("%-14s %-10s %9.0f  %10.0f  %5.1f  %9.1fx\n", s.name, t.name, f.PerSecond*n, f.CPU*1e3/n, f.CPU*f.PerSecond/1e6,
				targets[0].median(s.name).PerSecond/f.PerSecond)
		}
	}
	return nil
}
