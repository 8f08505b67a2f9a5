package main

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql"
)

// This file has the transactions of the application: transfers between accounts, whose sum is always 0.

const accounts = 8

// ledger is the model of the table accounts. Each transfer also counts itself in both rows.
type ledger struct {
	open bool
	// acked counts the transfers that the table must show. It may show up to doubtful more.
	acked, doubtful int
}

// bank is a ledger that is safe for concurrent use.
type bank struct {
	mu sync.Mutex
	ledger
}

func (b *bank) change(f func(*ledger)) ledger {
	b.mu.Lock()
	defer b.mu.Unlock()
	f(&b.ledger)
	return b.ledger
}

func (b *bank) now() ledger { return b.change(func(*ledger) {}) }

// close notes that the accounts are gone. A doubtful transfer may still wait in a node, so those stay.
func (b *bank) close() { b.change(func(l *ledger) { l.open, l.acked = false, 0 }) }

// doubt notes that a power cut may have undone all transfers except the first ones, whose number is durable.
func (b *bank) doubt(durable int) {
	b.change(func(l *ledger) { l.acked, l.doubtful = durable, l.doubtful+l.acked-durable })
}

func (b *bank) restore(saved ledger) {
	b.change(func(l *ledger) { l.open, l.acked, l.doubtful = saved.open, saved.acked, l.doubtful+saved.doubtful })
}

func (b *bank) transfer(s session, address string, level cql.Consistency, r *rand.Rand) error {
	pair := r.Perm(accounts)
	b.change(func(l *ledger) { l.doubtful++ })
	_, err := s.query(address, level, fmt.Sprintf("BEGIN TRANSACTION LET a = (SELECT * FROM week.accounts WHERE k = %[1]d); IF a IS NOT NULL THEN "+
		"UPDATE week.accounts SET n -= %[3]d, moves += 1 WHERE k = %[1]d; UPDATE week.accounts SET n += %[3]d, moves += 1 WHERE k = %[2]d; "+
		"END IF COMMIT TRANSACTION", pair[0], pair[1], 1+r.IntN(1000)))
	switch {
	case err == nil:
		b.change(func(l *ledger) { l.acked, l.doubtful = l.acked+1, l.doubtful-1 })
	case turnedAway(err), hasCode(err, cql.CodeUnavailable, cql.CodeReadTimeout, cql.CodeReadFailure): // these say "not committed"
		b.change(func(l *ledger) { l.doubtful-- })
	}
	return err
}

// audit reads all accounts in one transaction.
func (b *bank) audit(s session, address string, level cql.Consistency) (*fault, error) {
	before := b.now()
	if !before.open {
		return nil, nil
	}
	rows, err := s.query(address, level, "SELECT n, moves FROM week.accounts WHERE k IN (0, 1, 2, 3, 4, 5, 6, 7)")
	if err != nil {
		return nil, err
	}
	after, sum, moves := b.now(), 0, 0
	for _, r := range rows {
		sum, moves = sum+r[0], moves+r[1]
	}
	if len(rows) != accounts || sum != 0 || moves%2 != 0 || moves/2 < before.acked || moves/2 > after.acked+after.doubtful {
		return where(faultf(wrong, "the accounts and their moves are %v, after %d to %d transfers", rows, before.acked, after.acked+after.doubtful), "a read", level, address), nil
	}
	return nil, nil
}

func (l *load) transfer(address string) (*fault, error) {
	if !l.bank.now().open {
		return l.writePlain(address)
	}
	return nil, l.bank.transfer(l.session, address, l.consistency(), l.rand)
}

// openBank creates the accounts, unless they exist. An older version could not open the folders afterwards.
func (w *week) openBank() {
	if w.load.bank.now().open || w.mixed() || len(w.running()) < len(w.members) {
		return
	}
	var inserts strings.Builder
	for k := range accounts {
		fmt.Fprintf(&inserts, "INSERT INTO week.accounts (k, n, moves) VALUES (%d, 0, 0); ", k)
	}
	w.define("CREATE TABLE IF NOT EXISTS week.accounts (k int PRIMARY KEY, n bigint, moves int) WITH transactional_mode = 'full'")
	w.execute(w.anyNode(), w.load.consistency(),
		"BEGIN TRANSACTION LET a = (SELECT * FROM week.accounts WHERE k = 0); IF a IS NULL THEN "+inserts.String()+"END IF COMMIT TRANSACTION")
	w.load.bank.change(func(l *ledger) { l.open = true })
}

// auditBank ends the week unless the accounts are right. It also ends the transfers that were left under way.
func (w *week) auditBank() {
	n := w.anyNode()
	w.mustRead(func() (*fault, error) { return w.load.bank.audit(w.session, n.address, w.load.consistency()) })
}

// closeBank removes the accounts by a statement, in some of the steps that call it. It reports whether it has.
func (w *week) closeBank(statement string) bool {
	if !w.load.bank.now().open || len(w.running()) < len(w.members) || w.chance(2) {
		return false
	}
	w.define(statement)
	w.load.bank.close()
	return true
}

// duringTransfers runs a command while further clients make transfers. It returns what a backup from that time may hold.
func (w *week) duringTransfers(command func()) ledger {
	b := &w.load.bank
	before := b.now()
	if !before.open {
		command()
		return before
	}
	var clients sync.WaitGroup
	stop := make(chan struct{})
	for range 2 {
		address, r := w.anyNode().address, rand.New(rand.NewPCG(w.rand.Uint64(), 3))
		clients.Go(func() {
			s := session{}
			defer s.close()
			for {
				select {
				case <-stop:
					return
				default:
					_ = b.transfer(s, address, w.load.consistency(), r) // the ledger has the result
				}
			}
		})
	}
	func() {
		defer clients.Wait()
		defer close(stop)
		command()
	}()
	after := b.now()
	return ledger{true, before.acked, after.acked - before.acked + after.doubtful}
}
