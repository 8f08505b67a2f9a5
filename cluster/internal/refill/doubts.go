package refill

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// errDoubt means that a range has old rows which the other replicas lack, and that nothing shows whether they ever had them. To keep the
// rows could undo a deletion, and to remove them could undo a write. So the range stays closed until an operator decides.
var errDoubt = errors.New("deleted rows cannot be told from rows that only this node has got")

// verdict is an operator's answer to errDoubt.
type verdict int

const (
	undecided verdict = iota
	removeRows
	keepRows
)

// doubtPause is the pause before a doubtful gap is compared again. The doubt ends by itself if another replica gets the rows.
const doubtPause = time.Minute

// doubt is the state of a gap in which errDoubt has occurred.
type doubt struct {
	table   schema.UUID
	until   time.Time
	verdict verdict
}

func doubtAdvice(t *schema.Table) string {
	return fmt.Sprintf("This node has lost rows of %[1]s.%[2]s, and has old rows that no intact replica has. It cannot tell whether they "+
		"were deleted, or have never reached those replicas. Run nodetool scrub %[1]s %[2]s to move them to a snapshot named refilled-*, or "+
		"add --keep-doubtful to keep them.", t.Keyspace, t.Name)
}

// Settle lets the Filler keep or remove the rows of a table about which it has asked the operator.
func (f *Filler) Settle(table schema.UUID, keep bool) {
	v := removeRows
	if keep {
		v = keepRows
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for gap, d := range f.doubts {
		if d.table == table {
			f.doubts[gap] = doubt{table: table, verdict: v}
		}
	}
}

func (f *Filler) doubtOf(x Gap) doubt {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.doubts[x.id]
}

// noteDoubt records the result of an attempt to close a gap.
func (f *Filler) noteDoubt(x Gap, doubted bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if doubted && f.doubts[x.id].verdict == undecided {
		f.doubts[x.id] = doubt{table: x.Table, until: time.Now().Add(doubtPause)}
	} else if r := f.opts.Gaps.load(); r == nil || !slices.ContainsFunc(r.Gaps, func(open Gap) bool { return open.id == x.id }) {
		delete(f.doubts, x.id)
	}
}
