package cqlsh

import (
	"bufio"
	"cmp"
	"io"
	"os"
)

// output is where a shell prints. A write error is not reported until the next call of flush.
type output struct {
	*bufio.Writer // standard output
	stderr        io.Writer
	// The field "capture" is the file that receives the results of queries while CAPTURE is on. The field "captured" is that file's
	// buffer. Both are nil while CAPTURE is off.
	capture  *os.File
	captured *bufio.Writer
}

func (o *output) results() *bufio.Writer { return cmp.Or(o.captured, o.Writer) }

func (o *output) flush() error { return cmp.Or(o.results().Flush(), o.Flush()) }

func (o *output) startCapture(f *os.File) { o.capture, o.captured = f, bufio.NewWriter(f) }

func (o *output) stopCapture() error {
	if o.capture == nil {
		return nil
	}
	err := cmp.Or(o.captured.Flush(), o.capture.Close())
	o.capture, o.captured = nil, nil
	return err
}

// The type "flushing" is a writer that flushes after every write, so that progress lines appear at once.
type flushing struct{ w *bufio.Writer }

// Write implements io.Writer.
func (f flushing) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	return n, cmp.Or(err, f.w.Flush())
}
