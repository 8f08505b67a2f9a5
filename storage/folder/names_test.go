package folder

import (
	"fmt"
	"testing"
)

// TestParseTableDir parses names of table folders and others.
func TestParseTableDir(t *testing.T) {
	table, id, ok := ParseTableDir("t-32f528a0e8dd11f1946a6bd2e6c0886e")
	if !ok || table != "t" || fmt.Sprintf("%x", id[:]) != "32f528a0e8dd11f1946a6bd2e6c0886e" {
		t.Errorf("%s %x %t", table, id, ok)
	}
	for _, name := range []string{"", "t", "-32f528a0e8dd11f1946a6bd2e6c0886e", "t-32f528a0e8dd11f1946a6bd2e6c0886", "t-32f528a0e8dd11f1946a6bd2e6c088zz",
		"t-+2f528a0e8dd11f1946a6bd2e6c0886e"} {
		if _, _, ok := ParseTableDir(name); ok {
			t.Errorf("%q was accepted", name)
		}
	}
}
