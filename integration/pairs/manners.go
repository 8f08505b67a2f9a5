package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// manner is a way to send several writes. It returns their steps.
type manner func(random *rand.Rand, writes []write) []string

// seedTime is the timestamp of the seeded rows. The writes of a trial have this one, or those just above it.
const seedTime = 10

// at returns the directive that gives the next step a timestamp.
func at(timestamp int) string { return fmt.Sprintf("-- timestamp %d\n", timestamp) }

// drawTime returns a timestamp for a write. The choices lie close, because some tombstones are one microsecond older than their write.
func drawTime(random *rand.Rand) int { return seedTime + random.IntN(4) }

func (s *shape) manners() []manner {
	if s.counts() {
		return []manner{counterBatch, inRowByClock}
	}
	return []manner{inRow, inRowAtOneTime, inRowAtDrawnTimes, inRowWithConditions, batch, batchAtDrawnTimes, guardedBatch, guardedBatchAtDrawnTimes,
		batchWithConditions}
}

// statements returns the CQL of each write, without conditions. "timestamp" returns that of USING TIMESTAMP, or 0.
func statements(writes []write, timestamp func(i int) int) (list []string) {
	for i, w := range writes {
		list = append(list, w.statement(timestamp(i), ""))
	}
	return list
}

func noTime(int) int { return 0 }

func inRowByClock(_ *rand.Rand, writes []write) []string { return statements(writes, noTime) }

func inRow(_ *rand.Rand, writes []write) []string {
	return statements(writes, func(i int) int { return seedTime + 1 + i })
}

func inRowAtOneTime(_ *rand.Rand, writes []write) []string {
	return statements(writes, func(int) int { return seedTime + 2 })
}

func inRowAtDrawnTimes(random *rand.Rand, writes []write) []string {
	return statements(writes, func(int) int { return drawTime(random) })
}

// inRowWithConditions gives most writes a condition, which may fail. All take their timestamps from the server.
func inRowWithConditions(random *rand.Rand, writes []write) (list []string) {
	for _, w := range writes {
		condition := ""
		if conditions := w.conditions(); conditions != nil && random.IntN(4) > 0 {
			condition = pick(random, conditions)
		}
		list = append(list, w.statement(0, condition))
	}
	return list
}

func counterBatch(_ *rand.Rand, writes []write) []string {
	return []string{writes[0].shape.batch(statements(writes, noTime))}
}

func batch(_ *rand.Rand, writes []write) []string {
	return []string{at(seedTime+2) + writes[0].shape.batch(statements(writes, noTime))}
}

func batchAtDrawnTimes(random *rand.Rand, writes []write) []string {
	return []string{writes[0].shape.batch(statements(writes, func(int) int { return drawTime(random) }))}
}

func guardedBatch(random *rand.Rand, writes []write) []string {
	return guarded(random, writes, statements(writes, noTime))
}

func guardedBatchAtDrawnTimes(random *rand.Rand, writes []write) []string {
	return guarded(random, writes, statements(writes, func(int) int { return drawTime(random) }))
}

// guarded returns a batch of the statements and of a condition that holds, in a statement that changes no row.
//
// Cassandra reads only the rows that have conditions, and takes the lists of all others as missing. So a batch that reads a list
// tests the first row. The recorded script lwt_lists shows that deviation.
func guarded(random *rand.Rand, writes []write, list []string) []string {
	s := writes[0].shape
	guard := write{kind: kind{verb: remove, text: "v", target: firstRow}, shape: s}
	condition := "IF v = 1"
	readsList := slices.ContainsFunc(writes, func(w write) bool { return w.readsList() })
	if _, offered := s.targets[missingRow]; offered && !readsList {
		guard.target, condition = missingRow, "IF v = null"
	}
	if s.has("s") && !readsList && random.IntN(2) == 0 {
		guard.text, guard.target, condition = "s", partition, "IF s != 5"
	}
	return []string{s.batch(slices.Insert(list, random.IntN(len(list)+1), guard.statement(0, condition)))}
}

// batchWithConditions gives a condition, which may fail, to each write that can have one.
func batchWithConditions(random *rand.Rand, writes []write) []string {
	var list []string
	for _, w := range writes {
		condition := ""
		if conditions := w.conditions(); conditions != nil {
			condition = pick(random, conditions)
		}
		list = append(list, w.statement(0, condition))
	}
	return []string{writes[0].shape.batch(list)}
}
