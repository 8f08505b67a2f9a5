package applications

import (
	"fmt"
	"slices"
	"strconv"
)

// A register is a row with one value. In the model, the value 0 stands for a row that does not exist.

// operation is a call on a register, with its meaning.
type operation struct {
	call
	// expected is the value that a conditional write needs, and "written" is the value that a write leaves.
	expected, written int
}

// valueRows returns the rows that a read of a register shows.
func valueRows(value int) []string {
	if value == 0 {
		return nil
	}
	return []string{strconv.Itoa(value)}
}

func (a *author) readRegister() operation {
	return operation{call: call{Text: "SELECT toJson(v) FROM app.registers WHERE k = ?", Values: []int{a.key}, Take: firstRow}}
}

func (a *author) setRegister(value int) operation {
	return operation{call: call{Text: "UPDATE app.registers SET v = ? WHERE k = ?", Values: []int{value, a.key}, Take: nothing}, written: value}
}

// register draws an application that mixes plain and conditional writes to one row, one after another.
func (a *author) register() application {
	var operations []operation
	value := 0
	for range pick(a.random, 5, 40, 300) {
		fresh, guess := len(operations)+1, pick(a.random, max(value, 1), max(value, 1), max(value, 1), -1)
		o := pick(a.random, a.readRegister(), a.readRegister(), a.setRegister(fresh), a.setRegister(fresh),
			operation{call: call{Text: "DELETE FROM app.registers WHERE k = ?", Values: []int{a.key}, Take: nothing}},
			operation{call{Text: "INSERT INTO app.registers (k, v) VALUES (?, ?) IF NOT EXISTS", Values: []int{a.key, fresh}, Take: applied}, 0, fresh},
			operation{call{Text: "UPDATE app.registers SET v = ? WHERE k = ? IF v = ?", Values: []int{fresh, a.key, guess}, Take: applied}, guess, fresh},
			operation{call{Text: "DELETE FROM app.registers WHERE k = ? IF v = ?", Values: []int{a.key, guess}, Take: applied}, guess, 0})
		// A plain write is most easily lost just behind a conditional one, and only a read before the next write shows the loss.
		next := []operation{o}
		if o.Take == applied && a.random.IntN(2) == 0 {
			next = append(next, a.setRegister(fresh+1), a.readRegister())
		}
		for _, o := range next {
			value, _ = o.apply(value)
		}
		operations = append(operations, next...)
	}
	operations = append(operations, a.readRegister())
	var calls []call
	for _, o := range operations {
		calls = append(calls, o.call)
	}
	repeats := a.promises.repeats
	return application{
		kind: "register", steps: []step{{Calls: calls}}, audited: true,
		judge: func(seen []outcome) error { return judgeRegister(operations, seen, repeats) },
	}
}

// apply returns the register's next value, and the rows that the application sees.
func (o *operation) apply(value int) (next int, rows []string) {
	switch {
	case o.Take == firstRow:
		return value, valueRows(value)
	case o.Take == nothing:
		return o.written, nil
	case value == o.expected:
		return o.written, []string{"true"}
	}
	return value, []string{"false"}
}

// judgeRegister follows the model up to the first write whose effect is unknown. Such a write may take effect at any later time, so from
// then on a read need only show a value that was sent before it.
func judgeRegister(operations []operation, seen []outcome, repeats bool) error {
	value, certain := 0, true
	for i, o := range operations {
		var want []string
		value, want = o.apply(value)
		sent := func(earlier operation) bool { return slices.Equal(seen[i].Rows, valueRows(earlier.written)) }
		switch {
		case seen[i].failed():
			certain = certain && o.Take == firstRow
		case slices.Equal(seen[i].Rows, want):
		case repeats && o.Take == applied && want[0] == "true": // the second try has found the effect of the first
		case certain:
			return fmt.Errorf("call %d sees %v instead of %v", i, seen[i].Rows, want)
		case o.Take == firstRow && len(seen[i].Rows) > 0 && !slices.ContainsFunc(operations[:i], sent):
			return fmt.Errorf("call %d sees %v, which was never written", i, seen[i].Rows)
		}
	}
	return nil
}

// overwriter draws an application that pipelines the values 1 to n into one row, and then reads it.
func (a *author) overwriter() application {
	var writes []call
	for i := range pick(a.random, 2, 10, 200) {
		writes = append(writes, a.setRegister(i+1).call)
	}
	ordered := a.promises.timestampsInOrder
	return application{
		kind: "overwriter", steps: []step{{Calls: writes, Pipelined: true}, {Calls: []call{a.readRegister().call}}}, audited: true,
		judge: func(seen []outcome) error { return judgeOverwrites(seen[:len(writes)], seen[len(writes)], ordered) },
	}
}

// judgeOverwrites checks that the read shows one of the writes, and if they are ordered, none before the last acknowledged one.
func judgeOverwrites(writes []outcome, read outcome, ordered bool) error {
	least := 0
	for i, w := range writes {
		if !w.failed() && ordered {
			least = i + 1
		} else if !w.failed() {
			least = 1
		}
	}
	for value := least; value <= len(writes); value++ {
		if read.failed() || slices.Equal(read.Rows, valueRows(value)) {
			return nil
		}
	}
	return fmt.Errorf("the row holds %v instead of a value from %d to %d", read.Rows, least, len(writes))
}
