package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/unicode/norm"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// Attached holds the properties of a storage-attached index. Source:
// org.apache.cassandra.index.sai.StorageAttachedIndex.
type Attached struct {
	// Similarity is the name of the similarity function for vectors, "" for other types.
	Similarity string
	// Differences to ignore when a text is looked up. Source: NonTokenizingOptions.
	anyCase, normalize, ascii bool
}

// isAttached reports whether a class name means a storage-attached index. Only the short names ignore case.
func isAttached(class string) bool {
	return strings.EqualFold(class, "sai") || strings.EqualFold(class, "StorageAttachedIndex") ||
		class == "org.apache.cassandra.index.sai.StorageAttachedIndex"
}

// attached returns the properties that follow from the options, which were validated when the index was created; nil
// for other indexes.
func (x *Index) attached() *Attached {
	if x.Kind != "CUSTOM" || !isAttached(x.Options["class_name"]) {
		return nil
	}
	a := &Attached{
		anyCase: x.Options["case_sensitive"] == "false", normalize: x.Options["normalize"] == "true", ascii: x.Options["ascii"] == "true",
	}
	if x.Column.Type.Kind == types.Vector {
		a.Similarity = "cosine"
		if f := x.Options["similarity_function"]; f != "" {
			a.Similarity = strings.ToLower(f)
		}
	}
	return a
}

// Analyzes reports whether texts are normalised before they are compared.
func (a *Attached) Analyzes() bool { return a != nil && (a.anyCase || a.normalize || a.ascii) }

// Analyzer describes the analyzer of a storage-attached index, as system_views.sai_column_indexes does.
func (x *Index) Analyzer() string {
	if a := x.Attached; a.Analyzes() {
		return fmt.Sprintf("NonTokenizingAnalyzer{caseSensitive=%t, normalized=%t, ascii=%t}", !a.anyCase, a.normalize, a.ascii)
	}
	return "NoOpAnalyzer"
}

// IsLiteral reports whether Cassandra would index the values as strings rather than as numbers.
func (x *Index) IsLiteral() bool {
	t := x.Column.Type
	switch x.Target {
	case TargetKeys:
		t = t.Elems[0]
	case TargetValues:
		t = t.Elems[len(t.Elems)-1]
	}
	return t.Kind == types.Text || t.Kind == types.Ascii || t.Kind == types.Boolean || len(t.Elems) > 0 && t.Kind != types.Vector
}

// Term returns the normalised form of a text.
func (a *Attached) Term(v []byte) []byte {
	s := string(v)
	if a.anyCase && strings.ContainsAny(s, "Σİ") { // Java's lower case differs from Go's for these two
		s = cases.Lower(language.Und).String(s)
	} else if a.anyCase {
		s = strings.ToLower(s)
	}
	if a.normalize {
		s = norm.NFC.String(s)
	}
	if a.ascii {
		s = foldASCII(s)
	}
	return []byte(s)
}

// letters maps letters that are not ASCII letters with a diacritic to their ASCII equivalents. Source:
// org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter.
var letters = map[rune]string{
	'ß': "ss", 'æ': "ae", 'Æ': "AE", 'œ': "oe", 'Œ': "OE", 'ø': "o", 'Ø': "O", 'ł': "l", 'Ł': "L", 'đ': "d", 'Đ': "D", 'ð': "d", 'Ð': "D",
	'þ': "th", 'Þ': "TH", 'ı': "i", 'ŋ': "n", 'Ŋ': "N", 'ħ': "h", 'Ħ': "H", 'ŧ': "t", 'Ŧ': "T", 'ẞ': "SS",
	'‘': "'", '’': "'", '“': `"`, '”': `"`, '«': `"`, '»': `"`, '–': "-", '—': "-",
}

// foldASCII replaces letters by their ASCII equivalents.
func foldASCII(s string) string {
	var b strings.Builder
	for _, r := range s {
		if r < utf8.RuneSelf {
			b.WriteRune(r)
			continue
		}
		plain, ok := letters[r]
		if !ok {
			plain = strings.Map(func(r rune) rune {
				if unicode.Is(unicode.Mn, r) {
					return -1
				}
				return r
			}, norm.NFKD.String(string(r)))
		}
		if strings.ContainsFunc(plain, func(r rune) bool { return r >= utf8.RuneSelf }) {
			plain = string(r)
		}
		b.WriteString(plain)
	}
	return b.String()
}

// AttachedOn returns the storage-attached index on a column with the given target, or nil.
func (t *Table) AttachedOn(c *Column, target IndexTarget) *Index {
	for _, x := range t.Indexes {
		if x.Attached != nil && x.Column == c && x.Target == target {
			return x
		}
	}
	return nil
}

// exact lists the types whose values are equal exactly if their bytes are.
var exact = []types.Kind{
	types.Ascii, types.Text, types.Int, types.Bigint, types.Smallint, types.Tinyint, types.UUID, types.Timeuuid, types.Boolean, types.Inet,
	types.Date, types.Time, types.Timestamp,
}

// HasEntries reports whether the index has entries. A storage-attached index without entries is emulated by scanning
// the rows.
func (x *Index) HasEntries() bool {
	t := x.Column.Type
	return x.Attached == nil || !x.Attached.Analyzes() && (slices.Contains(exact, t.Kind) || t.IsCollection() && !t.Frozen &&
		!slices.ContainsFunc(t.Elems, func(e *types.Type) bool { return !slices.Contains(exact, e.Kind) }))
}

// vectorWarning is returned by statements that create a vector index, or a table with one. Source:
// StorageAttachedIndex.VECTOR_USAGE_WARNING.
const vectorWarning = "SAI ANN indexes on vector columns are experimental and are not recommended for production use.\n" +
	"They don't yet support SELECT queries with:\n * Consistency level higher than ONE/LOCAL_ONE.\n * Paging.\n * No LIMIT clauses.\n" +
	" * PER PARTITION LIMIT clauses.\n * GROUP BY clauses.\n * Aggregation functions.\n * Filters on columns without a SAI index."

// vectorWarnings returns one warning for each vector index of a table.
func (t *Table) vectorWarnings() (list []string) {
	for _, x := range t.Indexes {
		if x.Attached != nil && x.Attached.Similarity != "" {
			list = append(list, vectorWarning)
		}
	}
	return list
}

// The options of storage-attached indexes.
var (
	analyzerOptions = []string{"case_sensitive", "normalize", "ascii"}
	vectorOptions   = []string{"similarity_function", "optimize_for", "maximum_node_connections", "construction_beam_width"}
)

// attach validates and completes a storage-attached index. Source: StorageAttachedIndex.validateOptions.
func attach(t *Table, x *Index, d *IndexDef) error {
	if len(d.Targets) != 1 {
		var names []string
		for _, target := range d.Targets {
			names = append(names, types.QuoteIdent(target.Column))
		}
		if len(names) > 1 {
			return cql.Invalidf("A storage-attached index cannot be created over multiple columns: %s", strings.Join(names, ", "))
		}
		return cql.Invalidf("Failed to retrieve target column for: ")
	}
	if t.AttachedOn(x.Column, x.Target) != nil {
		return cql.Invalidf("Cannot create more than one storage-attached index on the same column: %s", x.Column.Name)
	}
	given := func(known []string) map[string]string {
		m := map[string]string{}
		for _, name := range known {
			if v, ok := d.Options[name]; ok {
				m[name] = v
			}
		}
		return m
	}
	analysis, vector := given(analyzerOptions), given(vectorOptions)
	if x.Column.IsPrimaryKey() && len(analysis) > 0 {
		var list []string
		for _, name := range slices.Sorted(maps.Keys(analysis)) {
			list = append(list, fmt.Sprintf("'%s': '%s'", name, analysis[name]))
		}
		return cql.Invalidf("Analysis options are not supported on primary key columns, but found {%s}", strings.Join(list, ", "))
	}
	if err := checkAttached(x, analysis, vector); err != nil {
		return err
	}
	var unknown []string
	for name := range d.Options {
		if !slices.Contains(analyzerOptions, name) && !slices.Contains(vectorOptions, name) {
			unknown = append(unknown, name)
		}
	}
	if slices.Sort(unknown); len(unknown) > 0 {
		return cql.Configf("Properties specified [%s] are not understood by StorageAttachedIndex", strings.Join(unknown, ", "))
	}
	return nil
}

var errNoFloats = cql.Invalidf("SAI ANN indexes are only allowed on vector columns with float elements")

// checkAttached checks that the options are allowed for the indexed type.
func checkAttached(x *Index, analysis, vector map[string]string) error {
	t := x.Column.Type
	indexed := []*types.Type{t}
	if t.IsCollection() && !t.Frozen {
		indexed = t.Elems
		if t.Kind == types.Map && x.Target != TargetEntries {
			indexed = t.Elems[map[IndexTarget]int{TargetKeys: 0, TargetValues: 1}[x.Target]:][:1]
		}
	}
	for _, e := range indexed {
		if e.Kind == types.Blob {
			return cql.Invalidf("Unsupported type: %s", e)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(analysis)) {
		switch v := analysis[name]; {
		case indexed[0].Kind != types.Text && indexed[0].Kind != types.Ascii:
			return cql.Invalidf("CQL type %s cannot be analyzed.", indexed[0])
		case !strings.EqualFold(v, "true") && !strings.EqualFold(v, "false"):
			return cql.Invalidf("Illegal value for boolean option '%s': %s", name, v)
		}
	}
	if t.Kind != types.Vector {
		if len(vector) > 0 {
			return cql.Invalidf("CQL type %s cannot have vector options", t)
		}
		if e := indexed[0]; len(indexed) == 1 && e.Kind == types.Vector && e.Elems[0].Kind != types.Float {
			return errNoFloats
		}
		return nil
	}
	similarity, optimize := strings.ToUpper(vector["similarity_function"]), strings.ToUpper(vector["optimize_for"])
	switch {
	case vector["maximum_node_connections"] != "":
		return cql.Invalidf("Maximum node connections cannot be set without enabling SAI_VECTOR_ALLOW_CUSTOM_PARAMETERS")
	case vector["construction_beam_width"] != "":
		return cql.Invalidf("Construction beam width cannot be set without enabling SAI_VECTOR_ALLOW_CUSTOM_PARAMETERS")
	case !slices.Contains([]string{"", "EUCLIDEAN", "DOT_PRODUCT", "COSINE"}, similarity):
		return cql.Invalidf("Similarity function %s was not recognized for index null. Valid values are: EUCLIDEAN, DOT_PRODUCT, COSINE", similarity)
	case !slices.Contains([]string{"", "LATENCY", "RECALL"}, optimize):
		return cql.Invalidf("optimize_for '%s' was not recognized for index null. Valid values are: LATENCY, RECALL", optimize)
	case t.Elems[0].Kind != types.Float:
		return errNoFloats
	case t.Dim == 1 && (similarity == "" || similarity == "COSINE"):
		return cql.Invalidf("Cosine similarity is not supported for single-dimension vectors")
	}
	return nil
}
