package loader

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// caution keeps the load of an old data folder from undoing what has happened in the cluster since. Timestamps protect most newer data,
// but they protect neither a truncation, nor a counter, nor the removal of a list element. A nil caution holds
// nothing back. The methods are safe for concurrent use.
type caution struct {
	// forced lets all writes pass.
	forced bool
	// truncated is the time of the table's last truncation in microseconds, or 0 if there was none.
	truncated int64
	// older counts the writes that were held back because they precede the truncation.
	older atomic.Int64
	// differing counts the lists and counters that were held back because the cluster has another value.
	differing atomic.Int64
}

// transactional matches the description of a table whose writes run as transactions.
var transactional = regexp.MustCompile(`(?m)^\s*AND transactional_mode = '(full|mixed_reads)'`)

// checkTimestamps returns an error if the cluster's table would replace the timestamps of the loaded writes with its own. No flag overrides
// that, because turning the mode off is always better. The table's name must be quoted.
func checkTimestamps(s *session, table string) error {
	res, err := s.run("DESCRIBE TABLE "+table, nil, row.NoTimestamp, true)
	if e, ok := errors.AsType[*cql.Error](err); ok && (e.Code == cql.CodeSyntax || e.Code == cql.CodeInvalid) {
		return nil // a server without DESCRIBE, such as Cassandra 3, has no transactions either
	}
	if err == nil && len(res.Rows) > 0 && transactional.Match(bytes.Join(res.Rows[0], nil)) {
		return fmt.Errorf("transactions choose their own timestamps, so old rows would overwrite newer ones. Run ALTER TABLE %s WITH "+
			"transactional_mode = 'off', load again, and set the mode back", table)
	}
	return err
}

// checkDrops returns an error if the cluster's table would hide the values of a column, because that was dropped and added again since the
// SSTables were saved.
func checkDrops(s *session, readers []*sstable.Reader, o *Options) error {
	res, err := s.run("SELECT column_name, dropped_time FROM system_schema.dropped_columns WHERE keyspace_name = ? AND table_name = ?",
		[][]byte{[]byte(o.Keyspace), []byte(o.Table)}, row.NoTimestamp, true)
	for _, r := range res.Rows {
		if len(r) == 2 && len(r[1]) == 8 && sstable.HiddenByDrop(readers, string(r[0]), int64(binary.BigEndian.Uint64(r[1]))*1000+999) {
			return fmt.Errorf("the column %s was dropped after these SSTables were written, which would hide its loaded values. To get them, load "+
				"into a new table with --target-table. To go without them, give --skip-missing-columns", r[0])
		}
	}
	return err
}

// skipsOld reports whether a write with the given timestamp is held back, and counts it if so.
func (c *caution) skipsOld(timestamp int64) bool {
	if c == nil || c.forced || c.truncated == 0 || timestamp == row.NoTimestamp || timestamp > c.truncated {
		return false
	}
	c.older.Add(1)
	return true
}

// skipsDiffering reports whether a list or counter that has another value in the cluster is held back, and counts it if so.
func (c *caution) skipsDiffering() bool {
	if c == nil || c.forced {
		return false
	}
	c.differing.Add(1)
	return true
}
