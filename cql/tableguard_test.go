package cql

import "testing"

// FuzzParseTableGuard checks that an accepted guard is read back from its own text, and that no other text gives a guard.
func FuzzParseTableGuard(f *testing.F) {
	f.Add(TableGuard{Table: [16]byte{1, 15: 0xff}, Since: 1798711200407}.String())
	f.Add("00000000000000000000000000000ABC:-1")
	f.Add("00:1:2")
	f.Fuzz(func(t *testing.T, text string) {
		g, err := ParseTableGuard(text)
		if (g == nil) == (err == nil) {
			t.Fatalf("%q gives the guard %v and the error %v", text, g, err)
		}
		if g == nil {
			return
		}
		if again, err := ParseTableGuard(g.String()); err != nil || *again != *g {
			t.Fatalf("%q gives %v, and that gives %v, %v", text, g, again, err)
		}
	})
}
