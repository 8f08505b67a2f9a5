package serializable

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// parse reads transactions such as "0-9 x=12 y+3". That one runs from 0 to 9, reads [1 2] of x and appends 3 to y. The word ? makes
// the outcome Unknown, and ! makes it Aborted.
func parse(t *testing.T, text string) (history []Transaction) {
	for line := range strings.SplitSeq(text, ";") {
		var tx Transaction
		words := strings.Fields(line)
		if _, err := fmt.Sscanf(words[0], "%d-%d", &tx.Start, &tx.End); err != nil {
			t.Fatal(err)
		}
		for _, word := range words[1:] {
			switch {
			case word == "?":
				tx.Outcome = Unknown
			case word == "!":
				tx.Outcome = Aborted
			case word[1] == '+':
				tx.Appends = append(tx.Appends, Append{word[:1], int64(word[2] - '0')})
			default:
				read := Read{Key: word[:1]}
				for _, digit := range word[2:] {
					read.List = append(read.List, int64(digit-'0'))
				}
				tx.Reads = append(tx.Reads, read)
			}
		}
		history = append(history, tx)
	}
	return history
}

func TestKnownHistories(t *testing.T) {
	for _, c := range []struct{ name, history, want string }{
		{"serial", "0-1 x= x+1 x+2; 2-3 x=12 y+1; 4-5 x=12 y=1", ""},
		{"overlap in either order", "0-5 x=1 x+2; 1-4 x+1; 6-7 x=12", ""},
		{"equal times overlap", "0-1 x+1; 1-2 x=; 3-4 x=1", ""},
		{"unknown and never applied", "0-1 ? x+1 y+1; 2-3 x= y=", ""},
		{"unknown and applied late", "0-1 ? x+1; 2-3 x=; 4-5 x=1", ""},
		{"unknown between the final reads", "0-1 ? x+1 y+1; 2-3 x=; 4-5 y=1", ""},
		{"reads of others than the committed", "0-1 ? x=7 x+1; 0-1 ! x=8; 2-3 x=1", ""},

		{"G0", "0-5 x+1 y+1; 0-5 x+2 y+2; 6-7 x=12 y=21", "cycle: T0 -> T1 -> T0\n  ww: T0 appends to \"x\" before T1 does\n  ww: T1"},
		{"G1a", "0-1 ! x+1; 2-3 x=1", "aborted read: T1 reads 1 in \"x\", which the aborted T0"},
		{"G1b", "0-5 x+1 x+2; 0-5 x=1; 6-7 x=12", "cycle: T0 -> T1 -> T0"},
		{"G1c", "0-5 y=1 x+1; 0-5 x=1 y+1; 6-7 x=1 y=1", "cycle: T0 -> T1 -> T0\n  wr: T0 appends to \"x\" what T1 reads\n  wr: T1"},
		{"lost update", "0-5 x= x+1; 0-5 x= x+2; 6-7 x=12", "cycle: T0 -> T1 -> T0"},
		{"write skew", "0-5 x= y+1; 0-5 y= x+1; 6-7 x=1 y=1", "cycle: T0 -> T1 -> T0\n  rw: T0 reads \"x\" without an append of T1\n  rw: T1"},
		{"read skew", "0-5 x+1 y+1; 0-5 x= y=1; 6-7 x=1 y=1", "cycle: T0 -> T1 -> T0"},
		{"long fork", "0-5 x+1; 0-5 y+1; 0-5 x=1 y=; 0-5 x= y=1; 6-7 x=1 y=1", "cycle: T0 -> T2 -> T1 -> T3 -> T0"},
		{"stale read", "0-1 x+1; 2-3 y+1; 4-5 x=; 6-7 x=1 y=1", "cycle: T0 -> T2 -> T0\n  real time: T0 ends at 1, and T2 starts at 4"},
		{"causal reverse", "1-2 x+1; 3-4 y+1; 0-5 x= y=1; 6-7 x=1 y=1", "cycle: T0 -> T1 -> T2 -> T0"},
		{"read of the future", "2-3 ? x+1; 0-1 x=1", "cycle: T0 -> T1 -> T0"},
		{"read of an own append", "0-1 x=1 x+1; 2-3 x=1", "cycle: T0 -> T0"},
		{"half transaction", "0-1 ? x+1 y+1; 2-3 x=1 y=", "half transaction: T0 -> T1 -> T0"},
		{"half transaction in a later read", "0-1 ? x+1 y+1; 2-3 x=1; 4-5 y=", "half transaction: T0 -> T1 -> T2 -> T0"},
		{"half transaction in one key", "0-1 ? x+1 x+2; 2-3 x=1", "half transaction: T0 -> T1 -> T0"},
		{"appends in reverse", "0-1 x+1 x+2; 2-3 x=21", "torn appends: T0"},
		{"lost append", "0-1 x+1; 0-1 x+2; 2-3 x=2", "lost append: T0"},
		{"no prefix", "0-5 x+1; 0-5 x+2; 0-5 x=2; 6-7 x=12", "no prefix: at index 0 of \"x\", T2 reads 2 and T3 reads 1"},
		{"duplicate", "0-1 x+1; 2-3 x=11", "duplicate: T1 reads 1 of T0"},
		{"stray value", "0-1 y+1; 2-3 x=1 y=1", "stray value: T1"},
		{"value that is not unique", "0-1 x+1; 0-1 ! x+1; 2-3 x=1", "bad history: T0 and T1"},
		{"end before start", "1-0 x=", "bad history: T0"},
	} {
		err := Check(parse(t, c.history))
		if (err == nil) != (c.want == "") || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

// serialHistory runs random transactions one after the other, ten ticks apart, and gives them times that overlap. The keys that are in
// use change after each perKeys transactions. A read of each key follows.
func serialHistory(r *rand.Rand, transactions, keys, perKeys int) (history []Transaction) {
	const blur = 30
	lists := map[string][]int64{}
	var value int64
	for i := range transactions {
		key := func() string {
			key := fmt.Sprint(i/perKeys*keys + r.IntN(keys))
			if lists[key] == nil {
				lists[key] = []int64{}
			}
			return key
		}
		tx := Transaction{Start: int64(10*i - r.IntN(blur)), End: int64(10*i + r.IntN(blur))}
		tx.Outcome = []Outcome{Committed, Committed, Committed, Committed, Aborted, Unknown, Unknown}[r.IntN(7)]
		for range r.IntN(3) {
			key := key()
			tx.Reads = append(tx.Reads, Read{key, slices.Clip(lists[key])})
		}
		applied := tx.Outcome == Committed || tx.Outcome == Unknown && r.IntN(3) > 0
		for range r.IntN(4) {
			value++
			a := Append{key(), value}
			tx.Appends = append(tx.Appends, a)
			if applied {
				lists[a.Key] = append(lists[a.Key], value)
			}
		}
		if tx.Outcome == Unknown {
			tx.End = tx.Start - blur
		}
		history = append(history, tx)
	}
	r.Shuffle(len(history), func(a, b int) { history[a], history[b] = history[b], history[a] })
	for _, key := range slices.Sorted(maps.Keys(lists)) {
		at := int64(10*len(history) + 2*blur)
		history = append(history, Transaction{Start: at, End: at + int64(r.IntN(15)), Reads: []Read{{key, lists[key]}}})
	}
	return history
}

func TestSerialHistories(t *testing.T) {
	for seed := range uint64(200) {
		if err := Check(serialHistory(rand.New(rand.NewPCG(seed, 0)), 300, 1+int(seed%8), 100)); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestLongHistory(t *testing.T) {
	harness.Tier2(t)
	history := serialHistory(rand.New(rand.NewPCG(1, 0)), 100_000, 10, 500)
	if err := Check(history); err != nil {
		t.Fatal(err)
	}
	// The last transaction misses all appends to one of the first keys. Nearly the whole history then lies on a cycle.
	end := history[len(history)-1].End + 100
	err := Check(append(history, Transaction{Start: end, End: end, Reads: []Read{{Key: "0"}}}))
	if err == nil || strings.Count(err.Error(), "->") > 3 || !strings.Contains(err.Error(), fmt.Sprintf("T%d reads", len(history))) {
		t.Fatalf("a stale read gives: %.500v", err)
	}
}

// hasOrder tries all orders of the transactions that are not done. The Unknown ones may be left out.
func hasOrder(history []Transaction, done []bool, lists map[string][]int64) bool {
	var waiting []Transaction
	for i, tx := range history {
		if !done[i] && tx.Outcome == Committed {
			waiting = append(waiting, tx)
		}
	}
	if len(waiting) == 0 {
		return true
	}
	for i, tx := range history {
		if done[i] || tx.Outcome == Aborted || slices.ContainsFunc(waiting, func(w Transaction) bool { return w.End < tx.Start }) ||
			tx.Outcome == Committed && slices.ContainsFunc(tx.Reads, func(r Read) bool { return !slices.Equal(r.List, lists[r.Key]) }) {
			continue
		}
		next := maps.Clone(lists)
		for _, a := range tx.Appends {
			next[a.Key] = append(slices.Clip(next[a.Key]), a.Value)
		}
		done[i] = true
		found := hasOrder(history, done, next)
		done[i] = false
		if found {
			return true
		}
	}
	return false
}

// spoil changes a read, or the times or the outcome of one of the first transactions. The final reads stay last.
func spoil(r *rand.Rand, history []Transaction, first int) {
	if tx := &history[r.IntN(len(history))]; len(tx.Reads) > 0 && r.IntN(3) > 0 {
		read := &tx.Reads[r.IntN(len(tx.Reads))]
		list := slices.Clone(read.List)
		switch n := len(list); {
		case n == 0 || r.IntN(4) == 0:
			list = append(list, 1+r.Int64N(8))
		case r.IntN(2) == 0:
			list = list[:r.IntN(n)]
		default:
			a, b := r.IntN(n), r.IntN(n)
			list[a], list[b] = list[b], list[a]
		}
		read.List = list
	} else if tx := &history[r.IntN(first)]; r.IntN(3) == 0 {
		tx.Outcome, tx.End = Outcome(r.IntN(3)), max(tx.Start, tx.End)
	} else {
		tx.Start = int64(r.IntN(10 * first))
		tx.End = tx.Start + int64(r.IntN(5))
	}
}

func TestAgreesWithBruteForce(t *testing.T) {
	verdicts := map[string]int{}
	for seed := range uint64(30_000) {
		r := rand.New(rand.NewPCG(seed, 0))
		n := 2 + r.IntN(5)
		history := serialHistory(r, n, 1+r.IntN(3), n)
		for range 1 + r.IntN(3) {
			spoil(r, history, n)
		}
		err := Check(history)
		if want := hasOrder(history, make([]bool, len(history)), map[string][]int64{}); want != (err == nil) {
			t.Fatalf("seed %d: an order exists: %t, but Check returns %v\n%+v", seed, want, err, history)
		}
		verdict, _, _ := strings.Cut(fmt.Sprint(err), ":")
		verdicts[verdict]++
	}
	for _, verdict := range []string{"<nil>", "cycle", "half transaction", "lost append", "torn appends", "no prefix", "aborted read", "duplicate", "stray value"} {
		if verdicts[verdict] < 50 {
			t.Errorf("only %d histories end in %q", verdicts[verdict], verdict)
		}
	}
}
