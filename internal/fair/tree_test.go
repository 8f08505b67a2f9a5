package fair

import "testing"

// grants keeps so many waiters of each party in a tree, and counts who gets the next 1,000 slots.
func grants(depths map[Party]int) map[Party]int {
	root, got := new(node), map[Party]int{}
	for p, depth := range depths {
		for range depth {
			root.add(&waiter{tag: Tag{Party: p}, cost: quantum})
		}
	}
	for range 1000 {
		w := root.next()
		got[w.tag.Party]++
		root.add(w)
	}
	return got
}

func TestShares(t *testing.T) {
	one := Party{Role: 1, Address: 1, Conn: 1}
	for name, c := range map[string]struct {
		rival func(i uint32) Party
		want  int
	}{
		"a role with many addresses":          {func(i uint32) Party { return Party{Role: 2, Address: i, Conn: i} }, 500},
		"an address with many connections":    {func(i uint32) Party { return Party{Role: 1, Address: 2, Conn: i} }, 500},
		"a connection with many requests":     {func(uint32) Party { return Party{Role: 1, Address: 1, Conn: 2} }, 500},
		"a role with a quarter of the shares": {func(i uint32) Party { return Party{Role: 2, Conn: i, Shares: 250} }, 800},
	} {
		depths := map[Party]int{one: 1}
		for i := range uint32(300) {
			depths[c.rival(i+2)]++
		}
		if got := grants(depths)[one]; got < c.want-2 || got > c.want+2 {
			t.Errorf("beside %s, a client gets %d of 1,000 turns, want %d", name, got, c.want)
		}
	}
}

// TestLightGoesFirst also checks that the tree forgets connections that have gone.
func TestLightGoesFirst(t *testing.T) {
	for _, depth := range []int{10, 1000} {
		root, flood := new(node), Tag{Party: Party{Conn: 1}}
		for range depth {
			root.add(&waiter{tag: flood, cost: quantum, place: last})
		}
		for conn := range uint32(1000) { // the first light request shares the flood's connection
			root.add(root.next())
			light, ahead := &waiter{tag: Tag{Party: Party{Conn: conn + 1}}, cost: quantum}, 0
			root.add(light)
			for w := root.next(); w != light; w = root.next() {
				ahead++
				root.add(w)
			}
			if ahead > 1 {
				t.Fatalf("at a depth of %d, a light request waits for %d turns", depth, ahead)
			}
		}
		if n := len(root.find(0, 0).children); n > 2*fewNodes {
			t.Errorf("%d connections are remembered", n)
		}
	}
}
