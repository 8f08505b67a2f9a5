package ram

import (
	"cmp"
	"slices"
	"testing"
)

func TestPartsLeaveRoom(t *testing.T) {
	const mib = 1 << 20
	pool := NewPool(100 * mib)
	role := pool.Part(8)
	address := role.Part(4)
	large := new(Ledger).Open(address.Part(2))
	if err := cmp.Or(large.Take(50*mib), large.Take(49*mib)); err != nil {
		t.Errorf("a request that is alone: %v", err)
	}
	large.Close()
	fill := func(conn *Pool) (requests int) {
		for new(Ledger).Open(conn).Take(mib+allowance) == nil {
			requests++
		}
		return requests
	}
	got := []int{fill(address.Part(2)), 0, 0}
	for range 100 {
		got[1] += fill(address.Part(2))
	}
	if err := new(Ledger).Open(address.Part(2)).Take(modestBytes); err != nil {
		t.Errorf("a modest connection from the flood's address: %v", err)
	}
	if got[2] = fill(pool.Part(8).Part(4).Part(2)); !slices.Equal(got, []int{66, 14, 13}) {
		t.Errorf("a connection, 100 more from its address, and another role get %v MiB", got)
	}
}
