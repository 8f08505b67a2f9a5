package small

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

const columns = "(p int, c int, v blob, PRIMARY KEY (p, c))"

func replication(factor int) string {
	return fmt.Sprintf(" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d};", factor)
}

// rows describes the numbered rows of a table. Each value follows from the row's number, and cannot be compressed.
type rows struct {
	table            string
	size, partitions int
}

func (r rows) value(i int) []byte {
	var seed [32]byte
	binary.BigEndian.PutUint32(seed[:], uint32(i))
	v := make([]byte, r.size)
	rand.NewChaCha8(seed).Read(v)
	return v
}

// ask runs a statement, and repeats it after an error that passes, as a driver would.
func ask(c *client.Conn, level cql.Consistency, text string, values ...wire.Value) (res client.Result, err error) {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level, Values: values}}
	harness.Poll(func() error {
		if res, err = c.Do(wire.OpQuery, q.Append(nil, c.Version())); err != nil && client.Transient(err) {
			return err
		}
		return nil
	})
	return res, err
}

func (r rows) write(c *client.Conn, level cql.Consistency, i int) error {
	_, err := ask(c, level, fmt.Sprintf("INSERT INTO %s (p, c, v) VALUES (%d, %d, ?)", r.table, i%r.partitions, i), wire.Value{Bytes: r.value(i)})
	return err
}

// check reads the first rows one by one, and compares their values.
func (r rows) check(c *client.Conn, level cql.Consistency, count int) error {
	for i := range count {
		res, err := ask(c, level, fmt.Sprintf("SELECT v FROM %s WHERE p = %d AND c = %d", r.table, i%r.partitions, i))
		if err != nil || len(res.Rows) != 1 || !bytes.Equal(res.Rows[0][0], r.value(i)) {
			return fmt.Errorf("row %d of %s is not read as it was written: %d rows, error %v", i, r.table, len(res.Rows), err)
		}
	}
	return nil
}
