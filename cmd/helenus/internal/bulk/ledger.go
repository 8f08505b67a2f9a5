package bulk

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

const (
	rejectsSuffix = ".rejected.jsonl"
	// shownRejects is the number of rejected rows that are also printed.
	shownRejects = 5
)

// Counts is the result of a load, including the runs that it has continued.
type Counts struct {
	Loaded   int64 `json:"loaded"`
	Rejected int64 `json:"rejected"`
}

// place is a point in the inputs: the number of a file, and the number of its rows that lie before the point.
type place struct {
	File int   `json:"file"`
	Rows int64 `json:"rows"`
}

// loadState is the progress of a load. The counts and the first RejectsSize bytes of the rejects cover the rows before Place.
type loadState struct {
	Counts
	Place       place `json:"place"`
	RejectsSize int64 `json:"rejects_size"`
	// CleanPlace is the end of the last chunk before the first rejected row, and CleanRows counts the rows before it.
	CleanPlace place `json:"clean_place"`
	CleanRows  int64 `json:"clean_rows"`
}

// rejection is a line in the file of rejected rows.
type rejection struct {
	File   string `json:"file"`
	Line   int    `json:"line"`
	Reason string `json:"reason"`
	Row    string `json:"row"`
	// HalfChanged says that the reason is a halfChangedError.
	HalfChanged bool `json:"half_changed,omitempty"`
}

// ledger keeps the progress of a load and its rejected rows.
type ledger struct {
	load  *Load
	state loadState
	// progressFile is "" if the load cannot be continued.
	progressFile, rejectsFile string
	rejects                   *os.File // nil before the first rejected row
	saved                     time.Time
}

// openLedger continues the ledger of an interrupted run with the same fingerprint, or begins one.
func openLedger(l *Load, job string, continuable bool) (*ledger, error) {
	if !continuable { // the rejected rows of an earlier pipe must not be overwritten
		job = fingerprint(job, time.Now().UnixNano())
	}
	stem := fmt.Sprintf("load_%s_%s_%s", l.Keyspace, l.Table, job)
	g := &ledger{load: l, rejectsFile: cmp.Or(l.Rejects, stem+rejectsSuffix), saved: time.Now()}
	if continuable {
		g.progressFile = filepath.Join(filepath.Dir(g.rejectsFile), stem+".progress")
	}
	if l.Restart {
		os.Remove(g.progressFile)
	} else if found, err := readProgress(g.progressFile, &g.state); err != nil {
		return nil, fmt.Errorf("%w\n--restart begins anew", err)
	} else if s := &g.state; found {
		// The earlier run has stopped for its rejected rows, so the user may have removed their cause. The rows after them are loaded
		// again too, because the later row of a key must win.
		if g.tooManyRejects() {
			*s = loadState{Counts: Counts{Loaded: s.CleanRows}, Place: s.CleanPlace, CleanPlace: s.CleanPlace, CleanRows: s.CleanRows}
		}
		g.announce()
	}
	return g, g.clearRejects()
}

func (g *ledger) announce() {
	l, s := g.load, &g.state
	if l.replay != nil {
		l.printf("Continuing after %d changes", s.Loaded+s.Rejected)
		return
	}
	l.printf("Continuing after %d rows. If the table was emptied meanwhile, give --restart", s.Loaded+s.Rejected)
	if s.Rejected > 0 {
		l.printf("%d of these rows were rejected, and only --restart tries them again", s.Rejected)
	}
}

func (g *ledger) tooManyRejects() bool {
	return g.load.MaxRejects >= 0 && g.state.Rejected > g.load.MaxRejects
}

// clearRejects removes the rejected rows that an earlier run has listed beyond the recorded place. It refuses a file with other content.
func (g *ledger) clearRejects() error {
	info, err := os.Stat(g.rejectsFile)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		g.state.RejectsSize = 0
		return nil // the file is created when a row is rejected
	}
	f, err := os.Open(g.rejectsFile)
	if err != nil {
		return err
	}
	defer f.Close()
	if head, _ := io.ReadAll(io.LimitReader(f, 8<<10)); !regexp.MustCompile(`^\{"file":".*","line":\d+,"reason":`).Match(head) {
		return fmt.Errorf("%s holds something else than rejected rows: give another file as --rejects", g.rejectsFile)
	}
	g.state.RejectsSize = min(g.state.RejectsSize, info.Size())
	return os.Truncate(g.rejectsFile, g.state.RejectsSize)
}

// add enters a chunk that has been written.
func (g *ledger) add(c *chunk) error {
	next := g.state
	for i := range c.records {
		rec := &c.records[i]
		if rec.Problem == nil {
			next.Loaded++
			continue
		}
		if next.Rejected++; next.Rejected <= shownRejects {
			g.load.printf("Rejected %s:%d: %v", c.from.Path, rec.Line, rec.Problem)
		}
		size, err := g.reject(rejection{c.from.Path, rec.Line, rec.Problem.Error(), rec.Text(), errors.As(rec.Problem, new(halfChangedError))})
		if next.RejectsSize += int64(size); err != nil {
			return fmt.Errorf("cannot keep a rejected row: %w; --rejects names another file", err)
		}
	}
	if next.Place = c.after; next.Rejected == 0 {
		next.CleanPlace, next.CleanRows = next.Place, next.Loaded
	}
	if g.state = next; g.tooManyRejects() {
		return fmt.Errorf("more than %d rows were rejected: the next run tries them again, unless --max-rejects allows more", g.load.MaxRejects)
	}
	if time.Since(g.saved) >= saveEvery {
		g.save()
	}
	return nil
}

func (g *ledger) reject(r rejection) (size int, err error) {
	if g.rejects == nil {
		if g.rejects, err = os.OpenFile(g.rejectsFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, fileMode(g.load.replay != nil)); err != nil {
			return 0, err
		}
	}
	line, _ := json.Marshal(r) // it has only strings and a number
	return g.rejects.Write(append(line, '\n'))
}

// save records the progress. If that fails, the load goes on, because loading rows again does no harm.
func (g *ledger) save() {
	if g.saved = time.Now(); g.progressFile == "" {
		return
	}
	g.rejects.Sync()
	if err := saveProgress(g.progressFile, g.state); err != nil {
		g.load.printf("Warning: the progress cannot be saved, so an interrupted load would begin anew: %v", err)
		os.Remove(g.progressFile)
		g.progressFile = ""
	}
}

// close ends the ledger of a load that has ended with the given error, or with nil.
func (g *ledger) close(failure error) (Counts, error) {
	// If no row was stored, the next run must try the rejected ones again, because the user may have corrected the table.
	if failure == nil || g.state.Loaded == 0 {
		os.Remove(g.progressFile)
	} else if errors.As(failure, new(undecidedError)) {
		g.save()
	} else if g.load.replay != nil {
		g.save()
		failure = fmt.Errorf("%w\nThe command has stopped after %d changes. The same command continues it", failure, g.state.Loaded)
	} else if g.save(); g.progressFile != "" {
		failure = fmt.Errorf("%w\nThe load has stopped after %d rows. With the same files, the same command continues it", failure, g.state.Loaded)
	} else {
		failure = fmt.Errorf("%w\nThe load has stopped after %d rows", failure, g.state.Loaded)
	}
	if g.rejects != nil {
		failure = cmp.Or(failure, g.rejects.Close())
	}
	if g.state.Rejected > 0 {
		g.load.printf("%d rows were rejected. %s has them with their reasons", g.state.Rejected, g.rejectsFile)
	}
	return g.state.Counts, failure
}
