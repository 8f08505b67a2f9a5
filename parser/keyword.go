package parser

// wordClass says where a keyword can be used as a name. Source: Parser.g, unreserved_keyword and its parts.
type wordClass uint8

const (
	// reservedWord cannot be a name.
	reservedWord wordClass = iota
	// basicWord can name anything, even a type or a function.
	basicWord
	// nativeWord is a native type. It can be the name of a column, table or function, but not of a user type.
	nativeWord
	// columnWord is the class of keywords that can name a column or a table, but not a function or a user type. As an exception, the
	// keyword KEY can also name a type.
	columnWord
)

// This type describes one keyword. The word is stored in upper case, and error messages show it with the prefix K_.
type keyword struct {
	word  string
	class wordClass
}

// These are the keywords that the hand-written rules refer to. They must be in the same order as in the variable keywords.
const (
	wordCount = firstKeyword + iota
	wordWritetime
	wordMaxWritetime
	wordTTL
	wordCast
	wordJSON
	wordDistinct
	wordKey
	wordToken
	wordNull
	wordMap
	wordList
	wordSet
	wordTuple
	wordVector
	wordFrozen
	wordAs
	wordIn
	wordContains
	wordLike
	wordIs
	wordNot
	wordAnd
	wordFrom
	wordWhere
	wordOr
)

// keywords lists all keywords. The Kind of a keyword is firstKeyword plus its index, so the first ones must have the
// order of the constants above. Source: Lexer.g of 5.0.
var keywords = []keyword{
	{"COUNT", columnWord},
	{"WRITETIME", columnWord},
	{"MAXWRITETIME", columnWord},
	{"TTL", columnWord},
	{"CAST", columnWord},
	{"JSON", columnWord},
	{"DISTINCT", columnWord},
	{"KEY", columnWord},
	{"TOKEN", reservedWord},
	{"NULL", reservedWord},
	{"MAP", basicWord},
	{"LIST", basicWord},
	{"SET", reservedWord},
	{"TUPLE", basicWord},
	{"VECTOR", basicWord},
	{"FROZEN", basicWord},
	{"AS", basicWord},
	{"IN", reservedWord},
	{"CONTAINS", basicWord},
	{"LIKE", basicWord},
	{"IS", reservedWord},
	{"NOT", reservedWord},
	{"AND", reservedWord},
	{"FROM", reservedWord},
	{"WHERE", reservedWord},
	{"OR", reservedWord},

	{"SELECT", reservedWord},
	{"ORDER", reservedWord},
	{"PER", basicWord},
	{"LIMIT", reservedWord},
	{"ALLOW", reservedWord},

	{"KEYS", basicWord},
	{"ENTRIES", reservedWord},
	{"FULL", reservedWord},
	{"INSERT", reservedWord},
	{"UPDATE", reservedWord},
	{"WITH", reservedWord},
	{"PARTITION", basicWord},
	{"USING", reservedWord},
	{"USE", reservedWord},
	{"BEGIN", reservedWord},
	{"UNLOGGED", reservedWord},
	{"BATCH", reservedWord},
	{"APPLY", reservedWord},
	{"TRUNCATE", reservedWord},
	{"DELETE", reservedWord},
	{"CREATE", reservedWord},
	{"SCHEMA", reservedWord},
	{"KEYSPACE", reservedWord},
	{"KEYSPACES", basicWord},
	{"COLUMNFAMILY", reservedWord},
	{"TABLES", basicWord},
	{"MATERIALIZED", reservedWord},
	{"VIEW", reservedWord},
	{"INDEX", reservedWord},
	{"CUSTOM", basicWord},
	{"ON", reservedWord},
	{"TO", reservedWord},
	{"DROP", reservedWord},
	{"PRIMARY", reservedWord},
	{"INTO", reservedWord},
	{"VALUES", basicWord},
	{"TIMESTAMP", nativeWord},
	{"ALTER", reservedWord},
	{"RENAME", reservedWord},
	{"ADD", reservedWord},
	{"TYPE", basicWord},
	{"TYPES", basicWord},
	{"COMPACT", basicWord},
	{"STORAGE", basicWord},
	{"BY", reservedWord},
	{"ASC", reservedWord},
	{"DESC", reservedWord},
	{"FILTERING", basicWord},
	{"IF", reservedWord},
	{"GROUP", basicWord},
	{"CLUSTER", basicWord},
	{"INTERNALS", basicWord},
	{"ONLY", basicWord},
	{"GRANT", reservedWord},
	{"ALL", basicWord},
	{"PERMISSION", basicWord},
	{"PERMISSIONS", basicWord},
	{"OF", reservedWord},
	{"REVOKE", reservedWord},
	{"MODIFY", reservedWord},
	{"AUTHORIZE", reservedWord},
	{"DESCRIBE", reservedWord},
	{"EXECUTE", reservedWord},
	{"NORECURSIVE", reservedWord},
	{"MBEAN", basicWord},
	{"MBEANS", basicWord},
	{"USER", basicWord},
	{"USERS", basicWord},
	{"ROLE", basicWord},
	{"ROLES", basicWord},
	{"SUPERUSER", basicWord},
	{"NOSUPERUSER", basicWord},
	{"PASSWORD", basicWord},
	{"HASHED", basicWord},
	{"LOGIN", basicWord},
	{"NOLOGIN", basicWord},
	{"OPTIONS", basicWord},
	{"ACCESS", basicWord},
	{"DATACENTERS", basicWord},
	{"CIDRS", basicWord},
	{"IDENTITY", basicWord},
	{"CLUSTERING", basicWord},
	{"ASCII", nativeWord},
	{"BIGINT", nativeWord},
	{"BLOB", nativeWord},
	{"BOOLEAN", nativeWord},
	{"COUNTER", nativeWord},
	{"DECIMAL", nativeWord},
	{"DOUBLE", nativeWord},
	{"DURATION", nativeWord},
	{"FLOAT", nativeWord},
	{"INET", nativeWord},
	{"INT", nativeWord},
	{"SMALLINT", nativeWord},
	{"TINYINT", nativeWord},
	{"TEXT", nativeWord},
	{"UUID", nativeWord},
	{"VARCHAR", nativeWord},
	{"VARINT", nativeWord},
	{"TIMEUUID", nativeWord},
	{"DATE", nativeWord},
	{"TIME", nativeWord},
	{"EXISTS", basicWord},
	{"TRIGGER", basicWord},
	{"STATIC", basicWord},
	{"FUNCTION", basicWord},
	{"FUNCTIONS", basicWord},
	{"AGGREGATE", basicWord},
	{"AGGREGATES", basicWord},
	{"SFUNC", basicWord},
	{"STYPE", basicWord},
	{"FINALFUNC", basicWord},
	{"INITCOND", basicWord},
	{"RETURNS", basicWord},
	{"CALLED", basicWord},
	{"INPUT", basicWord},
	{"LANGUAGE", basicWord},
	{"REPLACE", basicWord},
	{"DEFAULT", basicWord},
	{"UNSET", basicWord},
	{"MASKED", basicWord},
	{"UNMASK", basicWord},
	{"SELECT_MASKED", basicWord},
	{"ANN", basicWord},
}

// class returns the word class of k. Kinds that are not keywords count as reserved.
func (k Kind) class() wordClass {
	if k < firstKeyword {
		return reservedWord
	}
	return keywords[k-firstKeyword].class
}

// wordSlots is the size of the hash table, a power of two well above the number of keywords.
const wordSlots = 1024

// longestWord is the length of the longest keyword, COLUMNFAMILIES.
const longestWord = 14

// wordTable is an open-addressed hash table of the keywords and of TRUE, FALSE, NAN and INFINITY, keyed by hashWord.
type wordTable [wordSlots]struct {
	word string
	kind Kind
}

// words finds keywords without allocating.
var words = buildWords()

// buildWords fills the table at program start.
func buildWords() *wordTable {
	t := new(wordTable)
	add := func(word string, kind Kind) {
		i := hashWord(word)
		for t[i].word != "" {
			i = (i + 1) % wordSlots
		}
		t[i].word, t[i].kind = word, kind
	}
	for i, w := range keywords {
		add(w.word, firstKeyword+Kind(i))
	}
	// Two keywords have a synonym.
	add("TABLE", t.kind("COLUMNFAMILY"))
	add("COLUMNFAMILIES", t.kind("TABLES"))
	add("TRUE", kindBoolean)
	add("FALSE", kindBoolean)
	add("NAN", kindFloat)
	add("INFINITY", kindFloat)
	return t
}

// hashWord hashes word, ignoring ASCII case.
func hashWord(word string) uint32 {
	h := uint32(len(word))
	for i := 0; i < len(word); i++ {
		h = h*31 + uint32(word[i]|0x20)
	}
	h ^= h >> 15
	return h % wordSlots
}

// wordKind returns the token kind of an unquoted word. That is the kind of a keyword, or kindBoolean, kindFloat or kindIdent.
func wordKind(word string) Kind { return words.kind(word) }

// kind returns the token kind of an unquoted word, as wordKind does. It also works while the table is still being filled.
func (t *wordTable) kind(word string) Kind {
	if len(word) > longestWord {
		return kindIdent
	}
	for i := hashWord(word); t[i].word != ""; i = (i + 1) % wordSlots {
		if w := t[i].word; len(w) == len(word) && equalUpper(word, w) {
			return t[i].kind
		}
	}
	return kindIdent
}

// equalUpper reports whether "word" equals "upper", ignoring case. The string "word" must consist of letters, digits and underscores, and
// "upper" must be in upper case. Both strings must have the same length.
func equalUpper(word, upper string) bool {
	for i := 0; i < len(word); i++ {
		c := word[i]
		if c >= 'a' && c <= 'z' {
			c -= 'a' - 'A'
		}
		if c != upper[i] {
			return false
		}
	}
	return true
}
