package csvcopy

import (
	"fmt"
	"io"
	"os"
	"time"
)

// meter prints the progress.
type meter struct {
	out         io.Writer
	file        *os.File // RATEFILE, or nil
	every       time.Duration
	began, last time.Time
	rows, shown int
}

func (p *plan) newMeter() (m *meter, err error) {
	m = &meter{out: p.messages, every: p.reportEvery, began: p.began, last: p.began}
	if p.rateFile != "" {
		m.file, err = os.Create(p.Path(p.rateFile))
	}
	return m, err
}

func (m *meter) add(rows int) {
	if m.rows += rows; time.Since(m.last) >= m.every {
		m.show()
	}
}

func (m *meter) show() {
	now := time.Now()
	rate := func(rows int, since time.Time) float64 { return float64(rows) / max(now.Sub(since).Seconds(), 1e-6) }
	line := fmt.Sprintf("Processed: %d rows; Rate: %7.0f rows/s; Avg. rate: %7.0f rows/s\r", m.rows, rate(m.rows-m.shown, m.last), rate(m.rows, m.began))
	m.last, m.shown = now, m.rows
	fmt.Fprint(m.out, line, "\r")
	if m.file != nil {
		fmt.Fprintln(m.file, line)
	}
}

func (m *meter) close() error {
	if m.show(); m.file == nil {
		return nil
	}
	return m.file.Close()
}

func interval(d time.Duration) string {
	seconds := fmt.Sprintf("%.3f seconds", (d % time.Minute).Seconds())
	switch minutes := int(d.Minutes()); minutes {
	case 0:
		return seconds
	case 1:
		return "1 minute and " + seconds
	default:
		return fmt.Sprintf("%d minutes and %s", minutes, seconds)
	}
}
