package complete

// isAboutFeed reports whether the statement concerns a change feed. Most words of such a statement are no keywords of the lexer.
func (p *place) isAboutFeed() bool {
	return len(p.tokens) > 1 && p.tokens[1].Is("CHANGEFEED") && p.begins("CREATE", "ALTER", "DROP", "DESCRIBE", "DESC")
}

// feedKeywords returns the words that may come next in a statement about a change feed.
func (p *place) feedKeywords() []string {
	switch {
	case p.follows("IF") && p.begins("CREATE"):
		return []string{"NOT"}
	case p.follows("IF", "NOT"):
		return []string{"EXISTS"}
	case p.follows("SET", "WITH", "AND") && p.begins("ALTER"):
		return []string{"COLUMNS", "EXPIRY", "MAX_LAG", "SINK", "TOPIC_PREFIX"}
	case p.follows("WITH", "AND"):
		return []string{"COLUMNS", "DATACENTER", "ENVELOPE", "EXPIRY", "INITIAL_SCAN", "MAX_LAG", "TOPIC_PREFIX"}
	case p.follows("CHANGEFEED", "EXISTS", "FOR", ",", ".", "INTO", "=", "PAUSE", "RESUME", "RESCAN", "RESET", "CLAIM", "ADD") || p.has("DROP") || !p.begins("CREATE", "ALTER"):
		return nil
	case p.has("WITH") || p.has("SET"):
		return []string{"AND"}
	case p.has("ADD"):
		return []string{"WITH"}
	case p.begins("ALTER"):
		return []string{"ADD", "CLAIM", "DROP", "PAUSE", "RESCAN", "RESET", "RESUME", "SET"}
	case p.has("INTO"):
		return []string{"WITH"}
	case p.has("FOR"):
		return []string{"INTO", "WITH"}
	}
	return []string{"FOR"}
}

// feedObjects returns the kinds of objects whose name may come next in a statement about a change feed.
func (p *place) feedObjects() []string {
	if p.follows("FOR", "ADD", "DROP", ",") && !p.has("WITH") && !p.has("SET") {
		return []string{"table"}
	}
	return nil
}
