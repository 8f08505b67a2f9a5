package session

import (
	"crypto/md5"
	"fmt"
	"testing"
)

// TestHistoriesAreBounded checks that a flood of statements takes bounded memory, and spares the history of a statement that is in use.
func TestHistoriesAreBounded(t *testing.T) {
	var histories typeHistories
	used := histories.keep([16]byte{}, new(typeHistory))
	for i := range 5 * maxHistories {
		histories.keep(md5.Sum(fmt.Append(nil, i)), new(typeHistory))
		if i%(maxHistories-1) == 0 && histories.keep([16]byte{}, new(typeHistory)) != used {
			t.Fatalf("the history is lost after %d other statements", i)
		}
	}
	if n := len(histories.recent) + len(histories.older); n > 2*maxHistories {
		t.Errorf("%d histories are kept", n)
	}
}
