package transaction

import (
	"fmt"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/storage/request"
)

// This type records the partitions in which the voter has failed to finish or abort a transaction, with the cause of each failure. The
// zero value is ready to use.
type blocked struct {
	mu     sync.Mutex // guards causes
	causes map[partition]error
}

// noteBlocked reports to the operator that the unfinished transaction in a partition could not be finished or aborted in time.
func (v *Voter) noteBlocked(p partition, cause error) {
	t := v.Table(p.table)
	if t == nil {
		return
	}
	v.Stuck.Note(stuck.Transaction, t, []byte(p.key), cause)
	v.blocked.mu.Lock()
	defer v.blocked.mu.Unlock()
	if v.blocked.causes == nil {
		v.blocked.causes = map[partition]error{}
	}
	v.blocked.causes[p] = cause
}

// clearBlocked forgets the recovery failures of the partitions that no longer have an unfinished transaction. The parameter "all" lists
// the partitions that still have such a transaction.
func (v *Voter) clearBlocked(all []withIntent) {
	v.blocked.mu.Lock()
	defer v.blocked.mu.Unlock()
	for p := range v.blocked.causes {
		if !slices.ContainsFunc(all, func(m withIntent) bool { return m.partition == p }) {
			delete(v.blocked.causes, p)
			v.Stuck.Clear(stuck.Transaction, p.table, []byte(p.key))
		}
	}
}

// describeBlocked describes the first of the given unfinished transactions that could not be recovered, with the cause. It returns "" if
// there is none.
func (v *Voter) describeBlocked(all []withIntent) string {
	v.blocked.mu.Lock()
	defer v.blocked.mu.Unlock()
	for _, m := range all {
		if t, cause := v.Table(m.table), v.blocked.causes[m.partition]; t != nil && cause != nil {
			return fmt.Sprintf("a transaction in %s.%s, key %.128s, is stuck: %v", t.Keyspace, t.Name, request.KeyText(t, []byte(m.key)), cause)
		}
	}
	return ""
}
