package rowfile

import (
	"bytes"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// FuzzSource checks that any content is read or refused, and that a row has a value for each name.
func FuzzSource(f *testing.F) {
	for _, format := range []string{CSV, JSON, Parquet} {
		e := Layout{Format: Format{Name: format}, Columns: []wire.ColumnSpec{{Name: "m", Type: types.MapOf(types.TText, types.TText, false)}}}.NewEncoder()
		e.Add([][][]byte{{types.AppendTextMap(nil, map[string]string{"a": "b", "c": ""})}, {nil}})
		segment, _ := e.Take()
		f.Add(append(segment[:len(segment)-4], "PAR1"...))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		s, err := Open("", bytes.NewReader(content), ReadOptions{Limit: 1 << 16})
		if err != nil {
			return
		}
		defer s.Close()
		for range 100 {
			rec, err := s.Next()
			if err != nil {
				return
			}
			if rec.Text(); rec.Problem == nil && len(rec.Values) != len(rec.Names) {
				t.Errorf("%+v", rec)
			}
		}
	})
}
