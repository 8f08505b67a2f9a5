package intercept

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// Match selects requests. A request must satisfy each field that is not empty.
type Match struct {
	// Text is a part of the statement's text. Case and the amount of white space do not matter.
	Text string
	// Table is the name of a table, with or without its keyspace.
	Table string
}

func (m Match) covers(q *Request) bool {
	named := func(table string) bool { return table == m.Table || strings.HasSuffix(table, "."+m.Table) }
	if m.Table != "" && !slices.ContainsFunc(q.tables, named) {
		return false
	}
	// An application's table may have the name of a system table, such as "types", so a system table needs its keyspace.
	if q.Routine && !strings.Contains(m.Table, ".") {
		return false
	}
	return m.Text == "" || strings.Contains(normalize(q.Text), normalize(m.Text))
}

func normalize(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }

// Failure is a rule that makes the next matching requests fail.
type Failure struct {
	Match
	// Error is the name of the error, such as "write_timeout".
	Error string
	// Times is the number of requests that are still to fail.
	Times int
	// Applied lets each request run before it fails.
	Applied bool
}

// Fail adds a rule.
func (x *Interceptor) Fail(f Failure) error {
	if _, known := errorCodes[f.Error]; !known {
		return fmt.Errorf("unknown error %q: the errors are %s", f.Error, strings.Join(slices.Sorted(maps.Keys(errorCodes)), ", "))
	}
	if f.Times < 1 {
		return fmt.Errorf("a statement can fail 1 or more times, not %d", f.Times)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.failures = append(x.failures, &f)
	return nil
}

// Hold is a rule that stops the next matching request before it runs. It is safe for concurrent use.
type Hold struct {
	by    *Interceptor
	match Match
	// taken is set, and "arrived" is closed, when a request has matched. Interceptor.mu guards the flag.
	taken   bool
	arrived chan struct{}
	// ended is closed when the hold is over. The request then fails with the refusal, unless that is nil.
	ended   chan struct{}
	refusal error
}

// Hold adds a rule.
func (x *Interceptor) Hold(m Match) *Hold {
	h := &Hold{by: x, match: m, arrived: make(chan struct{}), ended: make(chan struct{})}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.holds = append(x.holds, h)
	return h
}

// Wait waits until a request has matched.
func (h *Hold) Wait(limit time.Duration) error {
	var err error
	select {
	case <-h.arrived:
	case <-h.ended:
		err = errors.New("the hold has ended before a statement matched it")
	case <-time.After(limit):
		err = fmt.Errorf("no statement has matched the hold within %v", limit)
	}
	h.by.mu.Lock()
	defer h.by.mu.Unlock()
	if h.taken {
		return nil
	}
	return err
}

// Release lets the held request run. If none has matched yet, none will. Further calls do nothing.
func (h *Hold) Release() {
	x := h.by
	x.mu.Lock()
	defer x.mu.Unlock()
	if i := slices.Index(x.holds, h); i >= 0 {
		x.holds = slices.Delete(x.holds, i, i+1)
		close(h.ended)
	}
}

// ClearRules removes all rules. A request that is still held gets an error that no driver retries, so it cannot reach the next test.
func (x *Interceptor) ClearRules() {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, h := range x.holds {
		h.refusal = cql.Invalidf("The test has held this statement, and has not released it")
		close(h.ended)
	}
	x.holds, x.failures = nil, nil
}
