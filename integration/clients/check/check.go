// Package check holds what the programs that test real client drivers have in common: the list of checks and the format
// of their output.
//
// Each client's program runs the checks in Names, in that order, against one cluster with one protocol version and one
// compression. For each check it prints a line with the name, `ok`, `failed` or `cannot`, and the reason, separated by
// tabs.
//
// On a cluster of several nodes, one may be killed during the run. A driver does not retry a statement that is not
// idempotent, so a check that fails then is repeated, up to Attempts times; a line with `again` gives the reason. Such a line counts as a
// failure unless Want.Excuses accepts that reason.
package check

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Names are the checks that every client does.
var Names = []string{
	"connect",       // opens a session with the requested version and compression, and reads system.local
	"ddl",           // keyspace, type, table, index, ALTER
	"simple",        // an unprepared statement
	"prepared",      // a prepared one, executed repeatedly
	"logged",        // a logged batch of simple and prepared statements
	"unlogged",      // an unlogged batch over several partitions
	"counter",       // a counter batch
	"paged",         // 1,000 rows in pages of 100
	"traced",        // a traced statement, whose events are read back
	"conditional",   // IF NOT EXISTS and IF v = ?
	"types",         // every type, written and read back equal
	"syntax",        // from here on, the client's own exception for each kind of error: 0x2000
	"invalid",       // 0x2200
	"exists",        // 0x2400 with keyspace and table
	"unavailable",   // 0x1000 with consistency, required and alive
	"configuration", // 0x2300
	"function",      // 0x1400
	"unprepared",    // a prepared statement still works after its table was dropped and created again
	"event",         // the client notices a table created by another session
	"inflight",      // 1,000 requests at once on one connection
	"metadata",      // tokens, keyspaces, tables, types and indexes as the client reads them
}

// The possible states of a check.
const (
	OK     = "ok"
	Failed = "failed"
	Cannot = "cannot" // the client lacks the feature; the reason says which
	Again  = "again"  // an attempt failed, and another one follows
)

// Result is the outcome of one check.
type Result struct {
	Name, State, Reason string
}

// Want says which cluster a client connects to, and how.
type Want struct {
	Host        string // one host:port, or several separated by commas
	Port        int
	Version     int    // protocol version; 0 is the client's default
	Compression string // none, lz4 or snappy; empty is the client's default
	// Nodes is the number of nodes in the cluster. Each holds a replica of everything. The consistency level is ONE for
	// a single node, otherwise QUORUM. The check of unavailable errors uses a replication factor of 2*Nodes+1, whose
	// quorum of Nodes+1 is more than there are nodes.
	Nodes int
	// Told, unless nil, is called with each result as soon as there is one.
	Told func(Result)
	// Excuses, unless nil, reports whether a killed node explains a failure. No other failure may be repeated.
	Excuses func(reason string) bool
}

func (w Want) excuses(r Result) bool { return w.Excuses != nil && w.Excuses(r.Reason) }

// Attempts is how often a check is tried whose failures are excused. AttemptPause is the time between two
// attempts, in which a node can come back.
const (
	Attempts     = 5
	AttemptPause = time.Second
)

// Keyspace returns the name of a keyspace that only this run uses.
func (w Want) Keyspace(client string) string {
	return strings.ToLower(fmt.Sprintf("c_%s_%d_%s", client, w.Version, w.Compression))
}

// cannot is the error of a check for which the client lacks the feature.
type cannot string

func (c cannot) Error() string { return string(c) }

// Impossible returns the error for a check that a client cannot do, with the reason.
func Impossible(reason string) error { return cannot(reason) }

// checkTime is the time limit of one check.
const checkTime = 60 * time.Second

// Run runs the checks of one client in the order of Names. A check that panics or hangs has failed.
func (w Want) Run(checks map[string]func() error) []Result {
	var out []Result
	tell := func(r Result) {
		out = append(out, r)
		if w.Told != nil {
			w.Told(r)
		}
	}
	for _, name := range Names {
		f := checks[name]
		if f == nil {
			tell(Result{name, Failed, "not written"})
			continue
		}
		r := one(name, f)
		for attempt := 1; r.State == Failed && w.excuses(r) && attempt < Attempts; attempt++ {
			tell(Result{name, Again, r.Reason})
			time.Sleep(AttemptPause)
			r = one(name, f)
		}
		tell(r)
		if name == "connect" && r.State != OK {
			break
		}
	}
	return out
}

func one(name string, f func() error) Result {
	done := make(chan error, 1)
	go func() {
		defer func() {
			if p := recover(); p != nil {
				done <- fmt.Errorf("panic: %v", p)
			}
		}()
		done <- f()
	}()
	var err error
	select {
	case err = <-done:
	case <-time.After(checkTime):
		err = fmt.Errorf("no result after %s", checkTime)
	}
	if err == nil {
		return Result{name, OK, ""}
	}
	if c, ok := errors.AsType[cannot](err); ok {
		return Result{name, Cannot, c.Error()}
	}
	return Result{name, Failed, err.Error()}
}

// Parse reads the output of a client's program and calls Told for each result as it arrives. It ignores lines in any
// other format.
func (w Want) Parse(r io.Reader) []Result {
	var out []Result
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		parts := strings.SplitN(lines.Text(), "\t", 3)
		if len(parts) >= 2 && slices.Contains([]string{OK, Failed, Cannot, Again}, parts[1]) {
			result := Result{parts[0], parts[1], strings.Join(parts[2:], "")}
			if result.State == Again && !w.excuses(result) {
				result.State = Failed
			}
			out = append(out, result)
			if w.Told != nil {
				w.Told(result)
			}
		}
	}
	return out
}
