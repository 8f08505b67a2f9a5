package csvcopy

import (
	"cmp"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/transform"

	"github.com/helenusdb/helenus/cql/client/display"
)

// destination is STDOUT, or the files of COPY TO.
type destination struct {
	*plan
	file  *os.File // nil for STDOUT
	out   io.WriteCloser
	files int
	rows  int // in the current file
}

// encode returns a writer that converts text to the encoding of the option ENCODING and writes it to w. Closing that writer leaves w open.
func (p *plan) encode(w io.Writer) io.WriteCloser {
	if p.encoding == nil {
		return unchanged{w}
	}
	return transform.NewWriter(w, p.encoding.NewEncoder())
}

type unchanged struct{ io.Writer }

func (unchanged) Close() error { return nil }

// open opens the first output file, or STDOUT, and writes the header if one is wanted. Later files get no header.
func (d *destination) open() error {
	if d.File != "" {
		if err := d.nextFile(); err != nil {
			return err
		}
	} else if d.out = d.encode(d.Stdout); d.rowsPerFile > 0 {
		d.Report(fmt.Errorf("WARNING: maxoutputsize %d ignored when writing to STDOUT", d.rowsPerFile))
	}
	if !d.header {
		return nil
	}
	_, err := d.out.Write(d.AppendRow(nil, len(d.columns), func(dst []byte, i int) []byte { return append(dst, d.columns[i]...) }, nil))
	return err
}

func (d *destination) nextFile() (err error) {
	path := d.Path(d.File)
	if d.files > 0 {
		path = fmt.Sprint(path, ".", d.files)
	}
	if err := d.close(); err != nil {
		return err
	}
	if d.file, err = os.Create(path); err != nil {
		return fmt.Errorf("Can't open %s for writing: %w", display.Quote(path), err)
	}
	d.out, d.rows = d.encode(d.file), 0
	d.files++
	return nil
}

func (d *destination) write(pg page) error {
	for from, ends := 0, pg.ends; len(ends) > 0; {
		n := len(ends)
		if d.file != nil && d.rowsPerFile > 0 {
			if d.rows == d.rowsPerFile {
				if err := d.nextFile(); err != nil {
					return err
				}
			}
			n = min(n, d.rowsPerFile-d.rows)
		}
		if pg.large != nil {
			d.rows++
			return d.writeLarge(d.out, pg.large)
		}
		if _, err := d.out.Write(pg.text[from:ends[n-1]]); err != nil {
			return err
		}
		from, ends, d.rows = ends[n-1], ends[n:], d.rows+n
	}
	return nil
}

func (d *destination) close() (err error) {
	if d.out != nil {
		err = d.out.Close()
	}
	if d.file != nil {
		err = cmp.Or(err, d.file.Close())
	}
	d.out, d.file = nil, nil
	return err
}
