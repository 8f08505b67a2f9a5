package system

import (
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cql/types"
)

// text returns a text value; an empty one is null.
func text(s string) []byte {
	if s == "" {
		return nil
	}
	return []byte(s)
}

func integer(n int32) []byte  { return types.AppendInt32(nil, n) }
func long(n int64) []byte     { return types.AppendInt64(nil, n) }
func double(f float64) []byte { return types.AppendFloat64(nil, f) }

// inet returns the IP address of a as a CQL inet value, or null if a is not valid.
func inet(a netip.AddrPort) []byte {
	if !a.IsValid() {
		return nil
	}
	return a.Addr().Unmap().AsSlice()
}

// port returns the port number of a as a CQL int value, or null if a is not valid.
func port(a netip.AddrPort) []byte {
	if !a.IsValid() {
		return nil
	}
	return integer(int32(a.Port()))
}

// textSet returns a set<text>; an empty one is null.
func textSet(items []string) []byte {
	if len(items) == 0 {
		return nil
	}
	return types.AppendTexts(nil, slices.Compact(slices.Sorted(slices.Values(items))))
}
