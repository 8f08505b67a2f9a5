package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// prefix begins the name of each package of Cassandra.
const prefix = "org.apache.cassandra."

// The packages in "answering" decide what a client is answered, and count towards the total. Those in "storing" decide what is stored.
var (
	answering = []string{
		"cql3", "cql3.statements", "cql3.statements.schema", "cql3.restrictions", "cql3.selection", "cql3.conditions", "cql3.functions",
		"db.marshal", "db.filter", "db.aggregation", "service.pager", "serializers", "transport.messages",
	}
	storing = []string{"db.rows", "db.partitions", "db.view"}
)

func measured() []string { return slices.Concat(answering, storing) }

// These are columns of JaCoCo's report, which has a row for each class.
const packageColumn, missedColumn, reachedColumn = 1, 5, 6

// printTable prints the reached branches of each package, given JaCoCo's report.
func printTable(report string) error {
	file, err := os.Open(report)
	if err != nil {
		return err
	}
	defer file.Close()
	rows, err := csv.NewReader(file).ReadAll()
	if err != nil {
		return err
	}
	const total = "all above"
	all, reached := map[string]int{}, map[string]int{}
	for _, row := range rows[1:] {
		missed, missedErr := strconv.Atoi(row[missedColumn])
		hit, hitErr := strconv.Atoi(row[reachedColumn])
		if err := errors.Join(missedErr, hitErr); err != nil {
			return err
		}
		name := strings.TrimPrefix(row[packageColumn], prefix)
		all[name] += missed + hit
		reached[name] += hit
	}
	for _, name := range answering {
		all[total] += all[name]
		reached[total] += reached[name]
	}
	for _, name := range slices.Concat(answering, []string{total}, storing) {
		fmt.Printf("%-24s %6d branches, %5.1f %% reached\n", name, all[name], 100*float64(reached[name])/float64(all[name]))
	}
	return nil
}
