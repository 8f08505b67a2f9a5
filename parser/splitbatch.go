package parser

// SplitBatch splits the text of a batch into pieces, so that the plan of each piece can be cached separately. The result "empty" is the
// text of the batch without its statements, and "statements" holds the text of each statement. The input must look like a batch with at
// least two statements, and must have no ? marker. Otherwise no statements are returned. SplitBatch does not check the syntax: the batch
// is valid only if all pieces parse.
func SplitBatch(text string) (empty string, statements []string) {
	s, err := newScanner(text)
	if err != nil {
		return "", nil
	}
	if kind, _ := s.next(); kind != wordKind("BEGIN") {
		return "", nil
	}
	insert, update, remove, apply := wordKind("INSERT"), wordKind("UPDATE"), wordKind("DELETE"), wordKind("APPLY")
	head, from := "", 0 // from is where the current statement begins
	for {
		before := s.last
		switch kind, start := s.next(); kind {
		case kindEOF, kindMarker:
			return "", nil
		case kindSemicolon:
			if from == 0 || before == kindSemicolon {
				return "", nil
			}
		case insert, update, remove, apply:
			if from == 0 {
				head = text[:start]
			} else {
				statements = append(statements, text[from:start])
			}
			if from = start; kind != apply {
				continue
			}
			if len(statements) < 2 {
				return "", nil
			}
			return head + text[start:], statements
		}
	}
}
