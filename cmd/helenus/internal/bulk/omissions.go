package bulk

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// omissions says what a table had that the files of an unload lack. A load refuses such files until the user accepts the loss. Parquet
// keeps the JSON of this in its metadata. CSV and JSON lines have no place for it, and get a file beside them.
type omissions struct {
	// Expiring lists the columns that had values with TTLs. Masked lists those of which the unload has seen only masks.
	Expiring []string `json:"expiring,omitempty"`
	Masked   []string `json:"masked,omitempty"`
}

// text returns the JSON, or "" if nothing is omitted.
func (o omissions) text() string {
	if o.Expiring == nil && o.Masked == nil {
		return ""
	}
	text, _ := json.Marshal(o) // it has only strings
	return string(text)
}

// omissionsFile returns the name of the file beside a file of text. Other tools skip names that begin with an underscore.
func omissionsFile(path string) string {
	return filepath.Join(filepath.Dir(path), "_"+filepath.Base(path)+".omissions")
}

// planTTLs sets r.ttlColumns and r.ttlSpecs, and returns the selectors that follow those of the file's columns.
func (r *unloading) planTTLs(ctx context.Context, table []remote.Column) (string, error) {
	all := sliceutil.Filter(table, func(c remote.Column) bool {
		isUnloaded := r.Columns == nil || slices.Contains(r.Columns, c.Name)
		return isUnloaded && !r.WriteTimes && !c.IsKey() && c.Type != "counter"
	})
	// Cassandra tells the TTLs of a collection only from 5.0 on, and a hosted server may tell none.
	simple := sliceutil.Filter(all, func(c remote.Column) bool { return types.Native(c.Type) != nil || strings.HasPrefix(c.Type, "frozen<") })
	for _, columns := range [][]remote.Column{all, simple} {
		if len(columns) == 0 {
			break
		}
		selectors := strings.Join(sliceutil.Map(columns, func(c remote.Column) string { return "ttl(" + tableio.Quoted(c.Name) + ")" }), ", ")
		specs, err := r.resultColumns(ctx, "SELECT "+selectors+" FROM "+r.TableName.String())
		if !isRefusal(err) {
			r.ttlColumns, r.ttlSpecs = sliceutil.Map(columns, func(c remote.Column) string { return c.Name }), specs
			return ", " + selectors, err
		}
	}
	return "", nil
}

// findMasks sets r.masked.
func (r *unloading) findMasks(ctx context.Context, session *remote.Session) error {
	name := r.TableName
	if r.Query != "" {
		name = TableName{r.layout.Columns[0].Keyspace, r.layout.Columns[0].Table}
	}
	hidden, err := hiddenColumns(ctx, session, name)
	if err != nil && !isRefusal(err) { // a server may also refuse the question about the role's permissions
		return err
	}
	r.masked = sliceutil.Filter(hidden, func(column string) bool {
		return slices.ContainsFunc(r.layout.Columns, func(c wire.ColumnSpec) bool { return c.Name == column })
	})
	return nil
}

// takeTTLs notes the columns that have TTLs in a page, and cuts each row to the columns of the file.
func (j *unloadJob) takeTTLs(rows [][][]byte) {
	width := len(j.layout.Columns)
	for i, column := range j.ttlColumns {
		if slices.ContainsFunc(rows, func(row [][]byte) bool { return hasTTL(j.ttlSpecs[i].Type, row[width+i]) }) {
			j.out.noteExpiring(column)
		}
	}
	for i := range rows {
		rows[i] = rows[i][:width]
	}
}

func (r *unloading) warnOfOmissions() {
	o := r.out.state.Omissions
	if o.Expiring != nil {
		r.printf("Warning: the TTLs of %s are left out. For a later load, give --write-times", tableio.Quoted(o.Expiring...))
	}
	if o.Masked != nil {
		r.printf("Warning: the values of %s are masked, because the role lacks the permission UNMASK", tableio.Quoted(o.Masked...))
	}
}

// checkAllOmissions checks files before the first write. The first file and a pipe are checked only when they are read.
func (l *Load) checkAllOmissions(ctx context.Context, inputs []input) error {
	for _, in := range sliceutil.Filter(inputs, func(in input) bool { return !in.isPipe }) {
		opened, err := l.openInput(ctx, in)
		if err != nil {
			return err
		}
		err = l.checkOmissions(opened)
		opened.close()
		if err != nil {
			return fmt.Errorf("%s: %w", in.Path, err)
		}
	}
	return nil
}

// checkOmissions returns an error if an unload has left something out of a file, unless the user accepts that.
func (l *Load) checkOmissions(in *openInput) error {
	text, err := os.ReadFile(omissionsFile(in.Path))
	if in.Omissions != "" || in.isPipe || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENAMETOOLONG) {
		text, err = []byte(in.Omissions), nil
	}
	if len(text) == 0 {
		return err
	}
	var o omissions
	if err := json.Unmarshal(text, &o); err != nil {
		return fmt.Errorf("the note on what its unload has left out is damaged: %w", err)
	}
	expiring, masked := slices.DeleteFunc(o.Expiring, l.Read.Skips), slices.DeleteFunc(o.Masked, l.Read.Skips)
	switch {
	case len(expiring) > 0 && !l.WithoutTTLs:
		return fmt.Errorf("it lacks the TTLs that %s had. Unload the table with --write-times, or give --without-ttls", tableio.Quoted(expiring...))
	case len(masked) > 0 && !l.WithMasks:
		return fmt.Errorf("it has masks for the values of %s. Unload the table with the permission UNMASK, or give --skip-columns or --with-masks",
			tableio.Quoted(masked...))
	}
	return nil
}
