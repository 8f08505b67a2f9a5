package token

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"slices"
)

// Ranges is a part of the ring. Its ranges are sorted, do not wrap around, and neither overlap nor touch.
type Ranges []Range

// Union returns the part of the ring that the given ranges cover.
func Union(p Partitioner, ranges ...Range) Ranges {
	var list, out Ranges
	for _, r := range ranges {
		if r.Start.Less(r.End) {
			list = append(list, r)
		} else {
			list = append(list, Range{r.Start, p.Max()}, Range{p.Min(), r.End})
		}
	}
	slices.SortFunc(list, func(a, b Range) int { return a.Start.Compare(b.Start) })
	for _, r := range list {
		switch last := len(out) - 1; {
		case !r.Start.Less(r.End):
		case last < 0 || out[last].End.Less(r.Start):
			out = append(out, r)
		case out[last].End.Less(r.End):
			out[last].End = r.End
		}
	}
	return out
}

// Without returns the part of rs that lies outside the given ranges.
func (rs Ranges) Without(others Ranges) (out Ranges) {
	for _, r := range rs {
		for _, o := range others {
			if !r.Start.Less(o.End) || !o.Start.Less(r.End) {
				continue
			}
			if r.Start.Less(o.Start) {
				out = append(out, Range{r.Start, o.Start})
			}
			r.Start = o.End
		}
		if r.Start.Less(r.End) {
			out = append(out, r)
		}
	}
	return out
}

// Within returns the intersection of rs and the given ranges.
func (rs Ranges) Within(others Ranges) Ranges { return rs.Without(rs.Without(others)) }

// Contains reports whether a token lies in one of the ranges.
func (rs Ranges) Contains(t Token) bool {
	i, _ := slices.BinarySearchFunc(rs, t, func(r Range, t Token) int { return r.End.Compare(t) })
	return i < len(rs) && rs[i].Start.Less(t)
}

// MarshalText encodes a token of any partitioner for messages between nodes. Tokens that are shown to users are printed with
// Partitioner.Format instead.
func (a Token) MarshalText() ([]byte, error) {
	return hex.AppendEncode(nil, append(binary.BigEndian.AppendUint64(nil, a.Prefix), a.Rest...)), nil
}

// UnmarshalText decodes what MarshalText returns.
func (a *Token) UnmarshalText(text []byte) error {
	b, err := hex.AppendDecode(nil, text)
	if err != nil || len(b) < 8 {
		return errors.New("malformed token")
	}
	*a = Token{binary.BigEndian.Uint64(b), string(b[8:])}
	return nil
}
