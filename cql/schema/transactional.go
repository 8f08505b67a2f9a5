package schema

// TransactionalMode is the table option transactional_mode.
type TransactionalMode uint8

// The modes. Their numbers are stored.
const (
	TransactionsOff  TransactionalMode = iota
	MixedReads                         // all writes are transactions, and so are reads at SERIAL
	FullTransactions                   // all reads of named partitions are transactions too
)

// Transactions says how a table takes part in transactions. The zero value means that it does not.
type Transactions struct {
	Mode TransactionalMode
	// Changing is set from an ALTER TABLE to or from TransactionsOff until the cluster has made the table ready for Mode.
	// From is the earlier mode for that time.
	Changing bool
	From     TransactionalMode
}

// Transactional reports whether all writes of the table must run as transactions.
func (t *Table) Transactional() bool { return t.Options.Transactions != Transactions{} }

// TakesTransactions reports whether BEGIN TRANSACTION may use the table.
func (t *Table) TakesTransactions() bool {
	return t.Transactional() && !t.Options.Transactions.Changing
}
