package request

import (
	"encoding/binary"
	"math"
	"sort"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// Words is the query of a ranking by BM25. It is safe for concurrent use.
type Words struct {
	// List holds the different words of the query, after analysis and in order.
	List [][]byte
	// All says that a text must have all words. Otherwise any word is enough.
	All bool

	statistics atomic.Pointer[Statistics]
}

// Words returns the words by which a read ranks its rows, or nil.
func (r *Read) Words() *Words {
	if r.Nearest == nil {
		return nil
	}
	return r.Nearest.Words
}

// Report tells the reader the statistics, and must be called before the read yields a row. Only the first call counts, so that all rows of a
// result are scored on one scale.
func (w *Words) Report(s *Statistics) { w.statistics.CompareAndSwap(nil, s) }

// Reported says whether Report has been called.
func (w *Words) Reported() bool { return w.statistics.Load() != nil }

// Statistics returns what was reported, or else the statistics of an empty table.
func (w *Words) Statistics() *Statistics {
	if s := w.statistics.Load(); s != nil {
		return s
	}
	return w.NewStatistics()
}

// NewStatistics returns the statistics of an empty table.
func (w *Words) NewStatistics() *Statistics { return &Statistics{Having: make([]float64, len(w.List))} }

// Count sets counts[i] to the number of times that a text has the word List[i], and returns the text's length in words.
func (w *Words) Count(a *schema.Analysis, text []byte, counts []uint32) (length uint32) {
	clear(counts)
	a.Each(string(text), func(word string) bool {
		i := sort.Search(len(w.List), func(i int) bool { return string(w.List[i]) >= word })
		if length++; i < len(w.List) && string(w.List[i]) == word {
			counts[i]++
		}
		return true
	})
	return length
}

// Statistics describe the texts of a column. They have fractions if a coordinator has estimated them from several replicas.
type Statistics struct {
	// Texts counts the texts that have any word, and Length adds up their words.
	Texts, Length float64
	// Having counts the texts that have each word of Words.List.
	Having []float64
}

func (s *Statistics) numbers() []*float64 {
	list := []*float64{&s.Texts, &s.Length}
	for i := range s.Having {
		list = append(list, &s.Having[i])
	}
	return list
}

// Append appends the statistics to a replica's reply, each number as a float of 8 bytes.
func (s *Statistics) Append(reply []byte) []byte {
	for _, n := range s.numbers() {
		reply = binary.LittleEndian.AppendUint64(reply, math.Float64bits(*n))
	}
	return reply
}

// Take adds the statistics at the end of a replica's reply to s, multiplied by a weight. It returns the rest of the reply.
func (s *Statistics) Take(reply []byte, weight float64) ([]byte, error) {
	numbers := s.numbers()
	at := len(reply) - 8*len(numbers)
	if at < 0 {
		return nil, row.ErrEncoding
	}
	for i, n := range numbers {
		*n += weight * math.Float64frombits(binary.LittleEndian.Uint64(reply[at+8*i:]))
	}
	return reply[:at], nil
}

// Points are a score in fixed point. Their sum does not depend on the order of the words, so an index and a row that has been read give
// exactly the same score. A search relies on that to break ties.
type Points int64

// onePoint leaves room for the sum of schema.MaxRankedTerms weights.
const onePoint = 1 << 44

// Score returns the score that clients see, and by which rows are ordered.
func (p Points) Score() float32 { return float32(p) / onePoint }

// Scorer computes BM25 with Lucene's constants. It is for one goroutine.
type Scorer struct {
	words    *Words
	analysis *schema.Analysis
	counts   []uint32
	brief    []byte
	// Weights has an element for each word.
	Weights []Weight
}

// Weight scores one word.
type Weight struct{ rarity, perLength float64 }

// saturation and lengthShare are the constants k1 and b of BM25.
const saturation, lengthShare = 1.2, 0.75

// Scorer returns the scorer for the reported statistics, and for texts that have the given analysis.
func (w *Words) Scorer(a *schema.Analysis) *Scorer {
	s, mean := w.Statistics(), 1.0
	if s.Texts > 0 {
		mean = s.Length / s.Texts
	}
	return &Scorer{w, a, make([]uint32, len(w.List)), nil, sliceutil.Map(s.Having, func(n float64) Weight {
		return Weight{onePoint * math.Log1p((s.Texts-n+0.5)/(n+0.5)), saturation * lengthShare / mean}
	})}
}

// Points returns what a word adds to a text of the given length that has it "count" times. The result is positive.
func (w Weight) Points(count, length uint32) Points {
	// The inner conversion keeps the compiler from fusing two operations in some callers only.
	f := float64(count)
	return 1 + Points(w.rarity*f/(f+saturation*(1-lengthShare)+float64(w.perLength*float64(length))))
}

// AppendBrief appends all that the score of a text depends on, as uvarints: its length, and how often it has each word of the query.
func AppendBrief(dst []byte, length uint32, counts []uint32) []byte {
	dst = binary.AppendUvarint(dst, uint64(length))
	for _, n := range counts {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	return dst
}

// Brief analyzes a text. The result is valid until the next call.
func (s *Scorer) Brief(text []byte) []byte {
	s.brief = AppendBrief(s.brief[:0], s.words.Count(s.analysis, text, s.counts), s.counts)
	return s.brief
}

// Score returns the score of a text by its brief. It is 0 unless the text matches.
func (s *Scorer) Score(brief []byte) float32 {
	var sum Points
	in := row.Reader{B: brief}
	length := uint32(in.Uvarint())
	for _, w := range s.Weights {
		if n := uint32(in.Uvarint()); n > 0 {
			sum += w.Points(n, length)
		} else if s.words.All {
			return 0
		}
	}
	return sum.Score()
}
