package backup

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/dustin/go-humanize"
)

// reportEvery is the least time between two lines of progress.
const reportEvery = 5 * time.Second

// Report prints the progress of a backup or restore to Out, and counts its SSTables.
type Report struct {
	Out io.Writer

	mu                       sync.Mutex
	copied, skipped          int
	copiedBytes, done, total int64
	printed                  time.Time
}

// Bytes formats a size.
func Bytes(n int64) string { return humanize.IBytes(uint64(n)) }

func (r *Report) printf(format string, args ...any) { fmt.Fprintf(r.Out, format+"\n", args...) }

func (r *Report) expect(bytes int64) { r.total, r.printed = r.total+bytes, time.Now() }

// count notes an SSTable that was copied, or was there already.
func (r *Report) count(bytes int64, copied bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done += bytes; copied {
		r.copied, r.copiedBytes = r.copied+1, r.copiedBytes+bytes
	} else {
		r.skipped++
	}
	if time.Since(r.printed) >= reportEvery {
		r.printed = time.Now()
		r.printf("%s of %s", Bytes(r.done), Bytes(r.total))
	}
}

// String sums up the work after its end.
func (r *Report) String() string {
	return fmt.Sprintf("%d SSTables copied (%s), %d were there already", r.copied, Bytes(r.copiedBytes), r.skipped)
}
