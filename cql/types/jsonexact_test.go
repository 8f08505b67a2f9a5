package types

import (
	"bytes"
	"testing"
)

// TestJSONKeepsTheValue reads back what AppendJSON has written, for values that Cassandra changes on that way.
func TestJSONKeepsTheValue(t *testing.T) {
	for typ, texts := range map[*Type][]string{
		TDecimal:   {"12345678901234567.89", "0.1234567890123456789012", "1.5E+400", "10.5"},
		TTimestamp: {"-70000000000000", "-62135596800001", "-62135596800000"},
	} {
		for _, text := range texts {
			want, err := typ.FromString(text)
			if err != nil {
				t.Fatal(err)
			}
			decoded, err := DecodeJSON(string(typ.AppendJSON(nil, want)))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := typ.FromJSON(decoded); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s comes back as %x, %v; want %x", text, got, err, want)
			}
		}
	}
}
