package bulk

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/parquetfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// The values of Unload.Scale that are no number of digits.
const (
	// DecimalStrings writes decimal and varint as strings in Parquet.
	DecimalStrings = -1
	// MeasuredScale gives each column the least scale that holds all its values.
	MeasuredScale = -2
)

// decimalColumns returns the names of the columns that have a decimal or a varint at any depth.
func (r *unloading) decimalColumns() []string {
	found := sliceutil.Filter(r.layout.Columns, func(c wire.ColumnSpec) bool { return parquetfile.HasDecimals(c.Type) })
	return sliceutil.Map(found, func(c wire.ColumnSpec) string { return c.Name })
}

// measuredScales has the fields of the same names for a rowfile.Layout. They are nil until the decimals have been measured.
type measuredScales struct {
	Scales  []int  `json:"scales,omitempty"`
	Uniform []bool `json:"uniform,omitempty"`
}

// measureScales returns the scale of Parquet's DECIMAL for each column. A file has one scale for a column, whereas each value of CQL has its
// own. So the decimals are read once before any row is written.
func (r *unloading) measureScales(ctx context.Context, pager tableio.Pager) (m measuredScales, err error) {
	r.printf("Reading the decimals first, to find their scale. --decimal-scale saves that time")
	var mu sync.Mutex // guards digits
	digits := map[string]parquetfile.Digits{}
	jobs, running := errgroup.WithContext(ctx)
	jobs.SetLimit(r.Jobs)
	for i, query := range r.decimalQueries {
		jobs.Go(func() error {
			reader := tableio.Reader{Link: r.link(i), Pager: pager, Query: query}
			defer reader.Close()
			for more := true; more; more = reader.State != nil {
				res, release, err := reader.Next(running)
				if err != nil {
					return err
				}
				mu.Lock()
				addDigits(digits, res)
				mu.Unlock()
				release()
				if err := r.limit.Wait(running, int64(len(res.Rows))); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := jobs.Wait(); err != nil {
		return m, err
	}
	for _, c := range r.layout.Columns {
		d := digits[c.Name]
		scale := int(d.Fraction)
		if d.Whole+d.Fraction > parquetfile.MaxDigits {
			r.printf("Warning: column %s needs %d digits, and Parquet's DECIMAL has %d. It is written as strings, which other tools sort as texts",
				c.Name, d.Whole+d.Fraction, parquetfile.MaxDigits)
			scale = DecimalStrings
		}
		m.Scales, m.Uniform = append(m.Scales, scale), append(m.Uniform, !d.Mixed)
	}
	return m, nil
}

// addDigits widens the digits of each column by the values of a page. It passes over invalid values, which the unload itself reports.
func addDigits(digits map[string]parquetfile.Digits, res client.Result) {
	for i, c := range res.Metadata.Columns {
		if !parquetfile.HasDecimals(c.Type) {
			continue
		}
		d := digits[c.Name]
		for _, values := range res.Rows {
			if c.Type.Validate(values[i]) == nil {
				d.Add(c.Type, values[i])
			}
		}
		digits[c.Name] = d
	}
}
