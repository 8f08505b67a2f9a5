package applications

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Counter updates and list appends are not idempotent. The applications in this file can tell how often each of their writes has counted.

// counterBits is the number of bits of a counter that belong to one update.
const counterBits = 3

// counter draws an application whose update number i adds 1 to digit i of a counter.
func (a *author) counter() application {
	var writes []call
	for i := range 2 + a.random.IntN(60/counterBits-1) {
		writes = append(writes, call{Text: fmt.Sprintf("UPDATE app.counters SET n = n + %d WHERE k = ?", int64(1)<<(counterBits*i))})
	}
	return a.tally("counter", writes, "SELECT toJson(n) FROM app.counters WHERE k = ?", a.random.IntN(2) == 0, false, countedUpdates)
}

// countedUpdates lists the number of each update as often as the counter has counted it.
func countedUpdates(text string) (writes []int, err error) {
	var n uint64
	err = json.Unmarshal([]byte(text), &n)
	for i := 0; n > 0; i, n = i+1, n>>counterBits {
		writes = append(writes, slices.Repeat([]int{i}, int(n%(1<<counterBits)))...)
	}
	return writes, err
}

// appender draws an application whose write number i appends i to a list.
func (a *author) appender() application {
	var writes []call
	for i := range pick(a.random, 2, 10, 60) {
		writes = append(writes, call{Text: fmt.Sprintf("UPDATE app.lists SET l = l + [%d] WHERE k = ?", i)})
	}
	pipelined := a.random.IntN(2) == 0
	return a.tally("appender", writes, "SELECT toJson(l) FROM app.lists WHERE k = ?", pipelined, !pipelined || a.promises.arrivalInOrder,
		func(text string) (writes []int, err error) {
			err = json.Unmarshal([]byte(text), &writes)
			return writes, err
		})
}

// tally returns an application that sends writes and then one read. The function "decode" lists the writes that the read's value shows.
func (a *author) tally(kind string, writes []call, read string, pipelined, ordered bool, decode func(string) ([]int, error)) application {
	for i := range writes {
		writes[i].Values, writes[i].Take = []int{a.key}, nothing
	}
	repeats := a.promises.repeats
	return application{
		kind: kind, audited: true,
		steps: []step{{Calls: writes, Pipelined: pipelined}, {Calls: []call{{Text: read, Values: []int{a.key}, Take: firstRow}}}},
		judge: func(seen []outcome) (err error) {
			var counted []int
			if last := seen[len(writes)]; last.failed() {
				return nil
			} else if len(last.Rows) > 0 {
				if counted, err = decode(last.Rows[0]); err != nil {
					return err
				}
			}
			return judgeTally(seen[:len(writes)], counted, ordered, repeats)
		},
	}
}

// judgeTally checks that each acknowledged write has counted once, and each failed write at most once.
func judgeTally(writes []outcome, counted []int, ordered, repeats bool) error {
	times := make([]int, len(writes))
	var acknowledged []int
	for _, i := range counted {
		if i < 0 || i >= len(writes) {
			return fmt.Errorf("write %d has counted, but was never sent", i)
		}
		if times[i]++; !writes[i].failed() {
			acknowledged = append(acknowledged, i)
		}
	}
	for i, n := range times {
		if n == 0 && !writes[i].failed() || n > 1 && !repeats {
			return fmt.Errorf("write %d has counted %d times", i, n)
		}
	}
	if ordered && !repeats && !slices.IsSorted(acknowledged) {
		return fmt.Errorf("the writes have taken effect in the order %v", counted)
	}
	return nil
}
