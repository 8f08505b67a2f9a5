package sliceutil

import (
	"reflect"
	"strconv"
	"testing"
)

// TestLists also pins down which empty results are nil: JSON shows the difference.
func TestLists(t *testing.T) {
	odd := func(n int) bool { return n%2 == 1 }
	some, pointers := []int{1, 2, 3}, []*int{new(2), new(3), new(5)}
	for name, c := range map[string]struct{ got, want any }{
		"Map":            {Map(some, strconv.Itoa), []string{"1", "2", "3"}},
		"Map of none":    {Map(nil, strconv.Itoa), []string{}},
		"Append":         {Append([]string{"0"}, some, strconv.Itoa), []string{"0", "1", "2", "3"}},
		"Append of none": {Append(nil, []int{}, strconv.Itoa), []string(nil)},
		"Filter":         {Filter(some, odd), []int{1, 3}},
		"Filter to none": {Filter(some[1:2], odd), []int(nil)},
		"Find":           {Find(pointers, func(n *int) bool { return odd(*n) }), pointers[1]},
		"Find none":      {Find(pointers[:1], func(n *int) bool { return odd(*n) }), (*int)(nil)},
		"All":            {[]bool{All(some, odd), All(some[:1], odd), All(nil, odd)}, []bool{false, true, true}},
		"Count":          {Count(some, odd), 2},
		"Sum":            {Sum(some, func(n int) int { return n * n }), 14},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: %#v, want %#v", name, c.got, c.want)
		}
	}
}
