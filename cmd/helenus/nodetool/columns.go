package nodetool

import (
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// columns prints rows as an aligned table. Each column is as wide as its widest cell, and one blank separates the columns. Source:
// org.apache.cassandra.tools.nodetool.formatter.TableBuilder.
type columns struct{ rows [][]string }

func (t *columns) add(cells ...string) { t.rows = append(t.rows, cells) }

func (t *columns) print(c *call) {
	var widths []int
	for _, r := range t.rows {
		for i, cell := range r {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	for _, r := range t.rows {
		r = append(r, make([]string, len(widths)-len(r))...)
		for i, cell := range r {
			r[i] = cell + strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
		}
		c.printf("%s\n", strings.Join(r, " "))
	}
}

// size formats a number of bytes in a fitting unit, with at most two decimals. Source:
// org.apache.cassandra.io.util.FileUtils.stringifyFileSize.
func size(n int64) string {
	units := []string{"KiB", "MiB", "GiB", "TiB"}
	if n < 1<<10 {
		return strconv.FormatInt(n, 10) + " bytes"
	}
	v, i := float64(n)/(1<<10), 0
	for ; v >= 1<<10 && i < len(units)-1; i++ {
		v /= 1 << 10
	}
	s := strconv.FormatFloat(math.RoundToEven(v*100)/100, 'f', 2, 64)
	return strings.TrimRight(strings.TrimRight(s, "0"), ".") + " " + units[i]
}

// memory formats a number of bytes in a fitting unit, with three decimals.
func memory(n int64) string { return cql.PrettySize(float64(n), "", "GiB") }

// double prints a number as Java does.
func double(f float64) string {
	return string(types.TDouble.AppendText(nil, types.AppendFloat64(nil, f)))
}

// decimals formats a number with n decimals, or NaN for a missing value.
func decimals(f float64, n int) string {
	if math.IsNaN(f) {
		return "NaN"
	}
	return strconv.FormatFloat(f, 'f', n, 64)
}

// instant formats a time in Unix milliseconds as a date and time in UTC.
func instant(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }
