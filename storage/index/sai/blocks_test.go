package sai

import "github.com/helenusdb/helenus/storage/row"

// BlocksOf returns the blob of blocks that versions up to 0.5.0 have written for a blob of terms.
func BlocksOf(terms []byte) []byte {
	var blocks []uint32
	in, entries := row.Reader{B: terms}, uint32(0)
	for n := 0; len(in.B) > 0; n++ {
		if n%blockTerms == 0 {
			blocks = append(blocks, uint32(len(terms)-len(in.B)), entries)
		}
		head := in.Byte()
		if head>>4 == 15 {
			in.Byte()
		}
		own := head & 15
		if own == 15 {
			own = in.Byte()
		}
		in.B = in.B[own:]
		if rows := in.Uvarint(); rows%2 == 0 {
			entries++
		} else {
			entries += uint32(rows / 2)
			size := in.Uvarint()
			in.B = in.B[size:]
		}
	}
	return bytesOf(append(blocks, uint32(len(terms)), entries))
}
