package backup

import (
	"fmt"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/progressbar"
)

// reportEvery is the minimum time between two progress lines if the output is not a terminal.
const reportEvery = 5 * time.Second

// Report prints the progress of a backup or restore to Out, and counts its SSTables.
type Report struct {
	Out *progressbar.Bar

	mu                       sync.Mutex // guards the rest
	copied, skipped          int
	copiedBytes, done, total int64
	printed                  time.Time
}

func (r *Report) printf(format string, args ...any) { fmt.Fprintf(r.Out, format+"\n", args...) }

func (r *Report) expect(bytes int64) {
	r.total, r.printed = r.total+bytes, time.Now()
	r.Out.Set(r.done, r.total)
}

func (r *Report) advance(bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done += bytes
	r.Out.Set(r.done, r.total)
	if !r.Out.Shown() && time.Since(r.printed) >= reportEvery {
		r.printed = time.Now()
		r.printf("%s of %s", progressbar.Bytes(r.done), progressbar.Bytes(r.total))
	}
}

// transfer reports the progress of one SSTable.
type transfer struct {
	report     *Report
	size, told int64
	// The field "passes" says how many times each byte of the SSTable is transferred.
	passes int64
}

// Write adds the transferred bytes p to the progress. It does not store them.
func (t *transfer) Write(p []byte) (int, error) {
	n := min(int64(len(p))/t.passes, t.size-t.told)
	t.told += n
	t.report.advance(n)
	return len(p), nil
}

// This method records that the SSTable is done. The parameter "copied" is true if the SSTable was copied, and false if the destination
// already had it.
func (t *transfer) end(copied bool) {
	r := t.report
	r.advance(t.size - t.told)
	r.mu.Lock()
	defer r.mu.Unlock()
	if copied {
		r.copied, r.copiedBytes = r.copied+1, r.copiedBytes+t.size
	} else {
		r.skipped++
	}
}

// String returns the summary that is printed when the backup or restore has ended.
func (r *Report) String() string {
	return fmt.Sprintf("%d SSTables copied (%s), %d were there already", r.copied, progressbar.Bytes(r.copiedBytes), r.skipped)
}
