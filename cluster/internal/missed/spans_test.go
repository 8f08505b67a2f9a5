package missed

import (
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestSpansForgetNothing adds writes with any timestamps. The spans must stay few, and cover each write.
func TestSpansForgetNothing(t *testing.T) {
	for seed := range harness.Seeds(t, 20) {
		random := harness.Rand(seed)
		var spans, writes Spans
		for now := range int64(200) {
			at := int64(random.Uint64()) >> random.IntN(64)
			writes = append(writes, Span{From: at, To: at, Copies: 1 + random.IntN(3), At: now})
			spans = spans.With(writes[now])
		}
		for _, w := range writes {
			if len(spans) > mostSpans || !spans.Covers(w.From, w.Copies, w.At) {
				t.Fatalf("the spans %v are too many, or lack %v", spans, w)
			}
		}
	}
}

// TestSpansKeepOutagesApart checks that the many writes of two outages do not cover the time between them.
func TestSpansKeepOutagesApart(t *testing.T) {
	var spans Spans
	for i := range int64(100) {
		spans = spans.With(Span{From: 2 * i, To: 2 * i, Copies: 1}, Span{From: 9000 + 2*i, To: 9000 + 2*i, Copies: 1}, Span{From: 0, To: 9000, Copies: 2})
	}
	if spans.Covers(5000, 1, 0) || spans.Covers(0, 1, 1) {
		t.Errorf("the spans %v cover too much", spans)
	}
}
