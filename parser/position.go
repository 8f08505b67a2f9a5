package parser

import "unicode/utf8"

// position returns the line and the column of the byte at the given offset. As in ANTLR, lines count from 1, and columns count UTF-16
// units from 0.
func position(text string, offset int) (line, column int) {
	line = 1
	for i := 0; i < offset; {
		r, n := utf8.DecodeRuneInString(text[i:])
		i += n
		switch {
		case r == '\n':
			line, column = line+1, 0
		case r > 0xffff:
			column += 2
		default:
			column++
		}
	}
	return line, column
}
