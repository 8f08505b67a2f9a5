package repair

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// surveyAll surveys the whole table on the first replica, and returns the reply.
func (r *sweptRing) surveyAll(s survey, since int64) []byte {
	open := request.KeyBound{Open: true}
	s.reads = []*request.Read{{Table: r.table, Range: request.KeyRange{Start: open, End: open}, Now: time.Now().Unix(), Since: since}}
	reply, err := s.answer(r.t.Context(), r.replicas[0], time.Now)
	if err != nil {
		r.t.Fatal(err)
	}
	return reply
}

// TestSurveyIsUnchanged compares the replies to surveys with those of version 0.4.0. If they differed, a repair beside such a node would
// find differences everywhere. The surveys end their steps inside partitions and range deletions, and run out of weight and of time.
func TestSurveyIsUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, random := newSweptRing(t, 1), rand.New(rand.NewPCG(1, 1))
		now := time.Now().Unix()
		r.put(r.replicas, 0, 0, 2000, 600, 3)
		for range 1500 {
			k, c, at := random.IntN(2)*random.IntN(300), random.IntN(40), 1+random.Int64N(9)
			cell := row.Cell{Column: 3, Value: make([]byte, random.IntN(4000)), Timestamp: at, Local: row.NoLocal}
			gone := row.Deletion{Timestamp: at / 2, Local: now}
			r.change(r.replicas, k, func(b *request.Builder) {
				switch kind := random.IntN(12); {
				case kind == 0 && k > 0:
					b.DeletePartition(gone)
					return
				case kind == 1:
					b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{int4(c)}}, End: row.Bound{Values: [][]byte{int4(c + 9)}}}, gone)
					return
				case kind == 2:
					b.Static()
					cell.Column = 4
					b.Cell(cell)
					return
				case kind == 3:
					cell.Value, cell.Local = nil, now
				case kind == 4:
					cell.TTL, cell.Local = 100, now+int64(c)-20
				}
				b.Row([][]byte{int4(c)})
				b.Cell(cell)
			})
		}
		r.replicas[0].readTime = time.Millisecond
		replies := sha256.New()
		for _, since := range []int64{0, 3, 8} {
			for _, rows := range []int{7, surveyRows} {
				for _, s := range []survey{{weight: 1 << 30, time: time.Hour}, {weight: 1 << 20, time: time.Hour}, {weight: 1 << 30, time: 2 * time.Millisecond}} {
					s.rows = rows
					replies.Write(r.surveyAll(s, since))
				}
			}
		}
		if got := fmt.Sprintf("%.8x", replies.Sum(nil)); got != "a7160bfe702983c0" {
			t.Errorf("the replies have the hash %s", got)
		}
	})
}

// TestSurveyAllocatesLittle checks that a survey allocates memory for its steps, and not for each row.
func TestSurveyAllocatesLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows = 4000
		r := newSweptRing(t, 1)
		for k := range rows / 2 {
			r.put(r.replicas, k, 0, 2, 50, 1)
		}
		if n := testing.AllocsPerRun(2, func() { r.surveyAll(survey{rows: surveyRows, weight: 1 << 30, time: time.Hour}, 0) }); n > rows/4 {
			t.Errorf("%.0f allocations for %d rows", n, rows)
		}
	})
}
