package schema

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// TransactionalMode is the table option transactional_mode.
type TransactionalMode uint8

// The modes. Their numbers are stored.
const (
	TransactionsOff  TransactionalMode = iota
	MixedReads                         // all writes are transactions, and so are reads at SERIAL
	FullTransactions                   // in addition, all reads that name their partition keys are transactions
)

// ModeOption is the name of the table option.
const ModeOption = "transactional_mode"

var modeNames = []string{"off", "mixed_reads", "full"}

// String returns the mode as the option spells it.
func (m TransactionalMode) String() string { return modeNames[m] }

// Transactions says how a table takes part in transactions. The zero value means that it does not.
type Transactions struct {
	Mode TransactionalMode
	// The flag Changing is set by an ALTER TABLE that turns transactions on or off. It stays set until the cluster has made the table
	// ready for the new mode. During that time, the field From holds the previous mode.
	Changing bool
	From     TransactionalMode
}

// Transactional reports whether all writes of the table must run as transactions.
func (t *Table) Transactional() bool { return t.Options.Transactions != Transactions{} }

// TakesTransactions reports whether BEGIN TRANSACTION may use the table.
func (t *Table) TakesTransactions() bool {
	return t.Transactional() && !t.Options.Transactions.Changing
}

// setMode applies the option transactional_mode to t, if p contains that option. t must be a new table, which has no rows and is not yet
// shared with other goroutines.
func setMode(p properties, t *Table) error {
	name, given, err := p.text(ModeOption)
	if !given {
		return err
	}
	i := slices.Index(modeNames, strings.ToLower(name))
	switch mode := TransactionalMode(i); {
	case i < 0:
		return cql.Configf("Invalid value '%s' for option '%s': only 'off', 'mixed_reads' and 'full' are allowed", name, ModeOption)
	case mode == TransactionsOff:
	case t.Counter:
		return cql.Invalidf("Counters are not supported with Accord for table %s.%s", t.Keyspace, t.Name)
	case t.View != nil:
		return cql.Invalidf("Cannot set %s for a materialized view. Set it for the base table", ModeOption)
	case IsSystem(t.Keyspace):
		return cql.Invalidf("Cannot set %s for a table of the keyspace %s", ModeOption, t.Keyspace)
	}
	t.Options.Transactions = Transactions{Mode: TransactionalMode(i)}
	return nil
}

// This method returns the table's transaction settings after an ALTER TABLE has asked for the given mode.
func (x Transactions) toward(mode TransactionalMode) Transactions {
	if !x.Changing && (x.Mode == TransactionsOff) != (mode == TransactionsOff) {
		x.Changing, x.From = true, x.Mode
	}
	x.Mode = mode
	return x
}

// FinishModeChange completes a table's change to the given transactional mode. It does nothing if the table is gone, is not changing, or
// is changing to another mode by now.
func FinishModeChange(s *Snapshot, id UUID, mode TransactionalMode) (Result, error) {
	old := s.ByID.At(id)
	if old == nil || !old.Options.Transactions.Changing || old.Options.Transactions.Mode != mode {
		return noOp()
	}
	return withTransactions(old, Transactions{Mode: mode})
}

// BeginModeChange changes only the transactional mode of a table, as ALTER TABLE would. It does nothing if the table is gone or already
// has that mode.
func BeginModeChange(s *Snapshot, id UUID, mode TransactionalMode) (Result, error) {
	old := s.ByID.At(id)
	if old == nil || old.Options.Transactions.Mode == mode {
		return noOp()
	}
	return withTransactions(old, old.Options.Transactions.toward(mode))
}

func withTransactions(old *Table, x Transactions) (Result, error) {
	t := old.clone()
	t.Options.Transactions = x
	t.Finish()
	return done(&PutTable{t}, event("UPDATED", "TABLE", t.Keyspace, t.Name))
}
