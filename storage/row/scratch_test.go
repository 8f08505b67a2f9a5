package row

import "testing"

func TestScratch(t *testing.T) {
	var s Scratch
	first, other := New[int](&s), New[string](&s)
	*first, *other = 1, "x"
	if second := New[int](&s); second == first || *second != 0 {
		t.Error("a value was given out twice")
	}
	if s.Reset(); *first != 0 || *other != "" {
		t.Error("the values were not cleared")
	}
	if New[string](&s) != other || New[int](&s) != first {
		t.Error("the values are not reused")
	}
}
