package nodetool

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
)

// sortKeys returns the statistics of table t, keyed by the names that tablestats --sort accepts.
func sortKeys(t *operations.TableStats) map[string]any {
	m := tableJSON(t)
	delete(m, "sstables_in_each_level")
	delete(m, "top_size_partitions")
	delete(m, "top_tombstone_partitions")
	m["full_name"], m["table_name"] = t.Keyspace+"."+t.Table, t.Table
	m["reads"], m["writes"], m["read_latency"], m["write_latency"] = t.Reads, t.Writes, t.ReadLatency, t.WriteLatency
	return m
}

// sortedStats prints the tables in descending order of a figure.
func (c *call) sortedStats(tables []operations.TableStats) error {
	key, keys := c.value("-s"), slices.Sorted(maps.Keys(sortKeys(&operations.TableStats{})))
	top, err := c.number("-t", "top")
	switch {
	case err != nil:
		return err
	case key == "":
		return wrongUse("cannot filter top K tables without specifying a sort key.")
	case !slices.Contains(keys, key):
		return wrongUse("argument for sort must be one of: %s", strings.Join(keys, ", "))
	case top < 0:
		return wrongUse("argument for top must be a positive integer.")
	}
	texts, numbers := map[string]string{}, map[string]float64{}
	for i := range tables {
		t := &tables[i]
		text := fmt.Sprint(sortKeys(t)[key])
		t.Table = t.Keyspace + "." + t.Table
		texts[t.Table] = text
		numbers[t.Table], _ = strconv.ParseFloat(text, 64)
	}
	slices.SortStableFunc(tables, func(a, b operations.TableStats) int {
		return cmp.Or(cmp.Compare(numbers[b.Table], numbers[a.Table]), cmp.Compare(texts[b.Table], texts[a.Table]))
	})
	total, order := len(tables), "sorted"
	if top > 0 {
		tables = tables[:min(top, int64(total))]
		order = fmt.Sprintf("showing top %d", len(tables))
	}
	if c.json {
		return c.printSortedJSON(total, tables)
	}
	c.printf("Total number of tables: %d (%s by %s)\n----------------\n", total, order, key)
	for i := range tables {
		c.tableStats(&tables[i], "\t")
	}
	c.printf("----------------\n")
	return nil
}

// printSortedJSON prints an object whose members keep the order of the tables.
func (c *call) printSortedJSON(total int, tables []operations.TableStats) error {
	b := fmt.Appendf(nil, `{"total_number_of_tables":%d`, total)
	for i := range tables {
		one, err := json.Marshal(tableJSON(&tables[i]))
		if err != nil {
			return err
		}
		b = fmt.Appendf(b, ",%q:%s", tables[i].Table, one)
	}
	return c.print(json.RawMessage(append(b, '}')))
}
