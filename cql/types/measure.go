package types

import "github.com/helenusdb/helenus/internal/ram"

// Measure estimates the memory needed to take a value apart or to print it, so that the memory can be charged in advance. The sizes are
// capped at ram.Huge.
type Measure struct {
	// Parts counts the elements and fields at all depths.
	Parts int
	// JSON is an upper bound on the length of the text that AppendJSON produces.
	JSON int
}

// Measure estimates the memory needed to split or print the value v. It does not allocate. An invalid value is measured like a blob.
func (t *Type) Measure(v []byte) Measure {
	switch {
	case len(t.Elems) > 0 && v != nil:
		m := t.measureParts(v)
		return Measure{min(m.Parts, ram.Huge), min(max(m.JSON, 2*len(v)+4), ram.Huge)}
	case t.IsString():
		n := len(v) + 4
		for _, c := range v {
			if c < ' ' {
				n += 5
			} else if c == '"' || c == '\\' || c >= 0x80 && t.Kind == Ascii {
				n += 2
			}
		}
		return Measure{JSON: n}
	case t.Kind == Blob:
		return Measure{JSON: 2*len(v) + 4}
	}
	return Measure{JSON: 4*len(v) + 16}
}

func (t *Type) measureParts(v []byte) Measure {
	m := Measure{JSON: 2}
	add := func(of *Type, v []byte, times int) {
		x := of.Measure(v)
		m.Parts, m.JSON = m.Parts+x.Parts+1, min(m.JSON+times*x.JSON+4, ram.Huge)
	}
	switch t.Kind {
	case Tuple, UDT:
		for i, e := range t.Elems {
			field, tail, _, _ := NextField(v)
			if add(e, field, 1); t.Kind == UDT {
				m.JSON += TText.Measure([]byte(t.Fields[i])).JSON + 4
			}
			v = tail
		}
	case Vector:
		for range t.Dim {
			item, tail, ok := t.NextItem(v)
			if !ok {
				break
			}
			add(t.Elems[0], item, 1)
			v = tail
		}
	default:
		n, rest, _ := Elements(v)
		for i := 0; i < n*len(t.Elems) && m.JSON < ram.Huge; i++ {
			elem, tail, ok := cutValue(rest)
			if !ok {
				break
			}
			// A map key of a compound type is quoted and escaped a second time in JSON.
			if of := t.Elems[i%len(t.Elems)]; t.Kind == Map && i%2 == 0 && len(of.Elems) > 0 {
				add(of, elem, 2)
			} else {
				add(of, elem, 1)
			}
			rest = tail
		}
	}
	return m
}

// Size estimates how many bytes the description of this type takes in a protocol message, with all user types spelled out.
func (t *Type) Size() int {
	n := 8 + len(t.Keyspace) + len(t.Name) + len(t.Class)
	// A vector type is sent as its Java class name, which is long.
	if t.Kind == Vector {
		return n + 64 + 16*t.Elems[0].Size()
	}
	for i, e := range t.Elems {
		if n = min(n+e.Size(), ram.Huge); t.Kind == UDT {
			n += len(t.Fields[i])
		}
	}
	return n
}
