package exec

import (
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/row"
)

// maxTTL is the maximum TTL in seconds: 20 years. Source: org.apache.cassandra.cql3.Attributes.MAX_TTL.
const maxTTL = 20 * 365 * 24 * 60 * 60

// writeParams holds what is needed to build the cells of one statement: the timestamp, the TTL, the current time, and the rows that were
// read before the write. Source: org.apache.cassandra.cql3.UpdateParameters.
type writeParams struct {
	// constraints are the column constraints that the statement's values must meet.
	constraints planner.Constraints
	st          *writeState
	table       *schema.Table
	timestamp   int64 // microseconds
	ttl         int32 // seconds; 0 if cells do not expire
	now         int64 // seconds
	// latest is the cached result of Writer.LatestExpiry. It stays 0 until a time after 2038 has to be checked.
	latest int64
	// before is a map of the rows that were read ahead of the write, for the operations that depend on stored values.
	before map[string]readRows // by partition key
	// This field is a working copy of the current row. Each list operation is applied to this copy, so that later operations of the
	// statement see the changed list. The copy exists only if an operation reads a list that an earlier operation changes.
	pending *row.Row
	// This field is the first error that an added cell has caused, such as a broken constraint or guardrail.
	refused error
}

// This method evaluates the USING clause, and sets p.timestamp and p.ttl. The parameter "timestamp" is the default for a statement without
// USING TIMESTAMP.
func (p *writeParams) times(m *planner.ModificationPlan, env *planner.Env, timestamp int64) (err error) {
	if p.timestamp, err = timestampOf(m.Timestamp, env, timestamp); err != nil {
		return err
	}
	if m.Verb == planner.Delete || m.Table.Counter {
		return nil
	}
	p.ttl, err = p.timeToLive(m, env)
	return err
}

// timestampOf evaluates USING TIMESTAMP. It returns the parameter "standard" if the clause is missing or its value is unset. Source:
// Attributes.getTimestamp.
func timestampOf(term planner.Term, env *planner.Env, standard int64) (int64, error) {
	if term == nil {
		return standard, nil
	}
	v, unset, err := term.Eval(env)
	switch {
	case err != nil:
		return 0, err
	case unset:
		return standard, nil
	case len(v) == 0:
		return 0, cql.Invalidf("Invalid null value of timestamp")
	}
	ts := types.Int64(v)
	if ts == row.NoTimestamp {
		return 0, cql.Invalidf("Out of bound timestamp, must be in [%d, %d]", row.NoTimestamp+1, row.NoLocal)
	}
	return ts, nil
}

// timeToLive evaluates USING TTL, or returns the table's default. Source: Attributes.getTimeToLive.
func (p *writeParams) timeToLive(m *planner.ModificationPlan, env *planner.Env) (int32, error) {
	standard := m.Table.Options.DefaultTTL
	if m.TTL == nil {
		return standard, p.checkExpiry(m, standard, "default ")
	}
	v, unset, err := m.TTL.Eval(env)
	switch {
	case err != nil:
		return 0, err
	case unset:
		return standard, nil
	case len(v) == 0:
		return 0, nil
	}
	ttl := types.Int32(v)
	switch {
	case ttl < 0:
		return 0, cql.Invalidf("A TTL must be greater or equal to 0, but was %d", ttl)
	case ttl > maxTTL:
		return 0, cql.Invalidf("ttl is too large. requested (%d) maximum (%d)", ttl, maxTTL)
	}
	return ttl, p.checkExpiry(m, ttl, "")
}

// OverflowPolicy says what to do if a TTL ends after the latest possible expiry. Source:
// org.apache.cassandra.cql3.statements.ExpirationDateOverflowHandling.
type OverflowPolicy uint8

// OverflowReject rejects the statement. OverflowCap uses the latest possible expiry and warns the client. OverflowCapNoWarn uses that
// expiry without a warning.
const (
	OverflowReject OverflowPolicy = iota
	OverflowCap
	OverflowCapNoWarn
)

// expiryTail ends both the error and the warning about a TTL that reaches beyond the latest possible expiry.
const expiryTail = "this limitation is fixed. See CASSANDRA-14092 and CASSANDRA-14227 for more details."

// checkExpiry applies the OverflowPolicy if a TTL ends after the latest possible expiry: it returns an error or adds a warning. The
// parameter "which" is inserted into the message before the word "ttl". Its value is "default " for the table's default TTL, and empty for
// the statement's own TTL.
func (p *writeParams) checkExpiry(m *planner.ModificationPlan, ttl int32, which string) error {
	if end := p.now + int64(ttl); ttl == 0 || p.capped(end) == end || p.st.overflow == OverflowCapNoWarn {
		return nil
	}
	text := fmt.Sprintf("Request on table %s.%s with %sttl of %d seconds exceeds maximum supported expiration date of %s", m.Table.Keyspace,
		m.Table.Name, which, ttl, time.Unix(p.latest, 0).UTC().Format("2006-01-02T15:04:05-07:00"))
	if p.st.overflow == OverflowReject {
		return cql.Invalidf("%s. In order to avoid this use a lower TTL, change the expiration date overflow policy or upgrade to a version "+
			"where %s", text, expiryTail)
	}
	p.st.warnings = append(p.st.warnings, text+" and will have its expiration capped to that date. In order to avoid this use a lower TTL "+
		"or upgrade to a version where "+expiryTail)
	return nil
}

// deletion returns a deletion with the statement's timestamp.
func (p *writeParams) deletion() row.Deletion {
	return row.Deletion{Timestamp: p.timestamp, Local: p.deletedAt()}
}

// rowDeletion returns the deletion for rows, ranges and partitions. In a transaction, the deletion covers only data that are older than
// the transaction. A transaction can thus delete a row and insert it again, as in Cassandra 6.0.
func (p *writeParams) rowDeletion() row.Deletion {
	if p.st.transaction {
		return p.overwrite()
	}
	return p.deletion()
}

// overwrite returns the tombstone that is written when a whole collection is replaced. It deletes everything older than the statement.
func (p *writeParams) overwrite() row.Deletion {
	return row.Deletion{Timestamp: p.timestamp - 1, Local: p.deletedAt()}
}

// liveness returns the row marker of an inserted row.
func (p *writeParams) liveness() row.Liveness {
	return row.Liveness{Timestamp: p.timestamp, TTL: p.ttl, Expiry: p.expiry()}
}

func (p *writeParams) expiry() int64 {
	if p.ttl == 0 {
		return row.NoLocal
	}
	return p.capped(p.now + int64(p.ttl))
}

// This method limits a time in Unix seconds to the latest possible expiry.
func (p *writeParams) capped(second int64) int64 {
	if second <= row.LastExpiry {
		return second
	}
	if p.latest == 0 {
		p.latest = p.st.w.LatestExpiry()
	}
	return min(second, p.latest)
}

// deletedAt returns the local deletion time for the statement's tombstones, in Unix seconds.
func (p *writeParams) deletedAt() int64 { return max(p.now, p.capped(p.st.env.DeletedAt)) }
