package wire

import "github.com/helenusdb/helenus/cql"

// PeekExecute returns the statement's id and the flags of an EXECUTE, without decoding its values. Execute.Decode finds any errors.
func PeekExecute(body []byte, v cql.Version) (id []byte, flags QueryFlags) {
	r := NewReader(body)
	id = r.ShortBytes()
	if v >= cql.V5 {
		r.ShortBytes()
	}
	p := QueryParams{Consistency: r.Consistency()}
	p.readFlags(&r, v)
	return id, p.Flags
}
