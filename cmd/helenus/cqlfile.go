package main

import "strings"

// cqlStatement is one statement of a file, without its semicolon. line is where it begins, from 1.
type cqlStatement struct {
	text string
	line int
}

// splitCQL splits text into statements, as cqlsh does. It ignores semicolons inside strings, quoted names, comments and
// batches. rest is an unterminated last statement; its text is empty if there is none.
func splitCQL(text string) (list []cqlStatement, rest cqlStatement) {
	var words [3]string // the first word of the statement and the last two, in upper case
	start, line, counted := -1, 1, 0
	for i := 0; i < len(text); {
		end, word := tokenEnd(text, i)
		if word == "" { // blank or comment
			i = end
			continue
		}
		if word == ";" && start < 0 { // an empty statement
			i = end
			continue
		}
		if start < 0 {
			line += strings.Count(text[counted:i], "\n")
			start, counted = i, i
			words = [3]string{strings.ToUpper(word)}
		}
		if word != ";" {
			words[1], words[2] = words[2], strings.ToUpper(word)
		} else if words[0] != "BEGIN" || words[1] == "APPLY" && words[2] == "BATCH" {
			list = append(list, cqlStatement{text[start:i], line})
			start = -1
		}
		i = end
	}
	if start >= 0 {
		rest = cqlStatement{text[start:], line}
	}
	return list, rest
}

// tokenEnd returns the token that starts at i and its end. The token is "" for white space and comments. An unclosed
// token extends to the end of text.
func tokenEnd(text string, i int) (end int, word string) {
	upTo := func(from int, close string) int {
		if n := strings.Index(text[from:], close); n >= 0 {
			return from + n + len(close)
		}
		return len(text)
	}
	switch c, tail := text[i], text[i:]; {
	case strings.HasPrefix(tail, "--"), strings.HasPrefix(tail, "//"):
		return upTo(i, "\n"), ""
	case strings.HasPrefix(tail, "/*"):
		return upTo(i+2, "*/"), ""
	case strings.HasPrefix(tail, "$$"):
		end = upTo(i+2, "$$")
	case c == '\'' || c == '"': // a doubled quote begins the next piece, which does no harm
		end = upTo(i+1, string(c))
	case isWordByte(c):
		for end = i; end < len(text) && isWordByte(text[end]); end++ {
		}
	case c == ' ' || c == '\t' || c == '\r' || c == '\n':
		return i + 1, ""
	default:
		end = i + 1
	}
	return end, text[i:end]
}

func isWordByte(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0x80
}
