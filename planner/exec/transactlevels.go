package exec

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
)

// The consistency levels on transactional tables are those of Cassandra 6.0. A table whose mode is being turned off takes
// all levels again, but for LOCAL_SERIAL: the majority of one data center need not meet that of a transaction.

func isTransactionLevel(cl cql.Consistency) bool {
	return cl == cql.One || cl == cql.Quorum || cl == cql.All || cl == cql.Serial
}

// checkTransactionalWrite returns an error for a level that a write to a transactional table cannot have.
func checkTransactionalWrite(t *schema.Table, cl cql.Consistency) error {
	if cl == cql.Any || isTransactionLevel(cl) || cl != cql.LocalSerial && t.Options.Transactions.Mode == schema.TransactionsOff {
		return nil
	}
	return cql.Invalidf("ConsistencyLevel %s is unsupported with Accord for write/commit, supported are [ANY, ONE, QUORUM, ALL, SERIAL]", cl)
}

// checkTransactionalRead returns an error for a level that a read of a transactional table cannot have.
func checkTransactionalRead(t *schema.Table, cl cql.Consistency) error {
	if isTransactionLevel(cl) || cl != cql.LocalSerial && t.Options.Transactions.Mode != schema.FullTransactions {
		return nil
	}
	return cql.Invalidf("ConsistencyLevel %s is unsupported with Accord for read, supported are [ONE, QUORUM, ALL, SERIAL]", cl)
}
