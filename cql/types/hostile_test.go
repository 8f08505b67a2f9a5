package types

import (
	"math/big"
	"strings"
	"testing"
)

// TestHostileNumbers checks that very long numbers are refused as text, because parsing them would take too much processor time.
func TestHostileNumbers(t *testing.T) {
	digits := strings.Repeat("9", 1<<20)
	for _, typ := range []*Type{TVarint, TDecimal} {
		if _, err := typ.FromString(digits); err == nil {
			t.Errorf("%s of a million digits is read", typ)
		}
		if _, err := typ.FromJSON(digits); err == nil {
			t.Errorf("%s of a million digits is read from JSON", typ)
		}
	}
}

// TestLongStoredNumbers checks that numbers which are too long for a literal are still printed and ordered correctly.
func TestLongStoredNumbers(t *testing.T) {
	const digits = 2 * maxNumberDigits
	nines := shiftDigits(big.NewInt(1), digits)
	nines.Sub(nines, big.NewInt(1))
	for _, c := range []struct {
		typ   *Type
		value []byte
		text  string
	}{
		{TVarint, AppendVarint(nil, nines), strings.Repeat("9", digits)},
		{TDecimal, AppendDecimal(nil, BigDecimal{nines, 2}), strings.Repeat("9", digits-2) + ".99"},
	} {
		for _, got := range [][]byte{c.typ.AppendText(nil, c.value), c.typ.AppendJSON(nil, c.value), c.typ.AppendCQL(nil, c.value)} {
			if string(got) != c.text {
				t.Errorf("a %s is printed as %.20s", c.typ, got)
			}
		}
	}
	almostOne := AppendDecimal(nil, BigDecimal{nines, digits})
	for text, want := range map[string]int{"0.6": 1, "0.9": 1, "0.99": 1, "1": -1, "1.1": -1} {
		other, err := TDecimal.FromString(text)
		if got := TDecimal.Compare(almostOne, other); err != nil || got != want || TDecimal.Compare(other, almostOne) != -want {
			t.Errorf("0.999... compares with %s as %d: %v", text, got, err)
		}
	}
}

// TestNestedJSON checks that deeply nested JSON is refused.
func TestNestedJSON(t *testing.T) {
	_, err := DecodeJSON(strings.Repeat("[", 100000))
	if err == nil || !strings.HasPrefix(err.Error(), "Document nesting depth (1001) exceeds the maximum allowed (1000") {
		t.Errorf("error is %v", err)
	}
}
