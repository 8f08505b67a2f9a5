// Package fql prints and replays full query logs, and compares the results of replays. Source:
// org.apache.cassandra.fqltool.
package fql

import (
	"bufio"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/cql/wire"
)

// This function merges several full query logs by time, and calls f for every entry. If a file ends in the middle of a record, a warning
// goes to the writer "notes".
func each(paths []string, open audit.Opener, notes io.Writer, f func(*audit.Entry) error) error {
	readers, heads := make([]*audit.Reader, len(paths)), make([]*audit.Entry, len(paths))
	advance := func(i int) (err error) {
		for heads[i], err = readers[i].Next(); errors.Is(err, audit.ErrPartial); heads[i], err = readers[i].Next() {
			fmt.Fprintln(notes, "warning:", err)
		}
		return err
	}
	for i, path := range paths {
		var err error
		if readers[i], err = audit.NewReader(path, open); err != nil {
			return err
		}
		defer readers[i].Close()
		if err := advance(i); err != nil {
			return err
		}
	}
	for {
		first := -1
		for i, e := range heads {
			if e != nil && (first < 0 || e.At.Before(heads[first].At)) {
				first = i
			}
		}
		if first < 0 {
			return nil
		}
		if err := cmp.Or(f(heads[first]), advance(first)); err != nil {
			return err
		}
	}
}

// dumped is an entry as Dump prints it.
type dumped struct {
	Time        time.Time   `json:"time"`
	Protocol    int         `json:"protocol"`
	Keyspace    string      `json:"keyspace,omitempty"`
	Consistency string      `json:"consistency"`
	Timestamp   int64       `json:"timestamp,omitempty"`
	LaterPage   bool        `json:"later_page,omitempty"`
	Batch       string      `json:"batch,omitempty"`
	Statements  []statement `json:"statements"`
}

type statement struct {
	Query  string   `json:"query"`
	Names  []string `json:"names,omitempty"`
	Values []string `json:"values,omitempty"`
}

func statementsOf(e *audit.Entry) (list []statement) {
	add := func(text []byte, values []wire.Value) {
		s := statement{Query: string(text), Names: e.Params().Names}
		for _, v := range values {
			text := "0x" + hex.EncodeToString(v.Bytes)
			if v.Unset {
				text = "unset"
			} else if v.Bytes == nil {
				text = "null"
			}
			s.Values = append(s.Values, text)
		}
		list = append(list, s)
	}
	if e.Query != nil {
		add(e.Query.Text, e.Query.Values)
		return list
	}
	for _, it := range e.Batch.Items {
		add(it.Text, it.Values)
	}
	return list
}

// Dump prints the entries of logs, one JSON object per line.
func Dump(paths []string, open audit.Opener, out, notes io.Writer) error {
	w := bufio.NewWriter(out)
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	err := each(paths, open, notes, func(e *audit.Entry) error {
		p := e.Params()
		d := dumped{
			Time: e.At.UTC(), Protocol: int(e.Version), Keyspace: e.Keyspace, Consistency: p.Consistency.String(), Timestamp: p.Timestamp,
			LaterPage: p.PagingState != nil, Statements: statementsOf(e),
		}
		if e.Batch != nil {
			d.Batch = [...]string{"LOGGED", "UNLOGGED", "COUNTER"}[e.Batch.Type]
		}
		return enc.Encode(d)
	})
	return cmp.Or(err, w.Flush())
}
