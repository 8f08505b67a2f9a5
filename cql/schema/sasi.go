package schema

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/internal/lexicon"
)

const (
	sasiIndex     = "org.apache.cassandra.index.sasi.SASIIndex"
	sasiAnalyzers = "org.apache.cassandra.index.sasi.analyzer."
	sasiWarning   = "SASI indexes are experimental and are not recommended for production use."
)

// SASI holds the properties of an SSTable-attached secondary index. Source: org.apache.cassandra.index.sasi.conf.IndexMode.
type SASI struct {
	Mode Mode
	// Literal is true if the index treats the values as texts. It then serves LIKE, but no range queries.
	Literal bool
}

// Mode says which operators a SASI index serves.
type Mode string

// The modes.
const (
	ModePrefix   Mode = "PREFIX"
	ModeContains Mode = "CONTAINS"
	ModeSparse   Mode = "SPARSE"
)

// This method returns the value of a boolean index option, or the default "otherwise" if the option is missing. As in Java, only the text
// "true" counts as true, in upper or lower case.
func (x *Index) truth(option string, otherwise bool) bool {
	if v, ok := x.Options[option]; ok {
		return strings.EqualFold(v, "true")
	}
	return otherwise
}

// analyzerClass returns the short name of a SASI index's analyzer.
func (x *Index) analyzerClass() string {
	class, given := x.Options["analyzer_class"]
	switch {
	case !x.truth("analyzed", given) || !x.Column.Type.IsString():
		return "NoOpAnalyzer"
	case !given:
		return "StandardAnalyzer"
	}
	return strings.TrimPrefix(class, sasiAnalyzers)
}

func sasiOf(x *Index) (*SASI, *Analysis) {
	s := &SASI{Mode: Mode(strings.ToUpper(cmp.Or(x.Options["mode"], string(ModePrefix)))), Literal: x.truth("is_literal", x.Column.Type.IsString())}
	switch x.analyzerClass() {
	case "DelimiterAnalyzer":
		return s, &Analysis{delimiter: cmp.Or(x.Options["delimiter"], ",")}
	case "NonTokenizingAnalyzer":
		lower := !x.truth("case_sensitive", true) || x.truth("normalize_lowercase", false)
		return s, &Analysis{lower: lower, upper: x.truth("normalize_uppercase", false), normalize: true}
	case "StandardAnalyzer":
		a := &Analysis{
			words: true, normalize: true, lower: x.truth("tokenization_normalize_lowercase", false), upper: x.truth("tokenization_normalize_uppercase", false),
		}
		locale := strings.ToLower(x.Options["tokenization_locale"]) // Cassandra has no default, although its manual names one
		language := locale[:min(2, len(locale))]
		if x.truth("tokenization_enable_stemming", false) && lexicon.HasStems(language) {
			a.stemmer = language
		}
		if x.truth("tokenization_skip_stop_words", false) {
			a.stop = lexicon.StopWordsOf(language)
		}
		return s, a
	}
	return s, nil
}

// checkSASI validates a new index. Source: SASIIndex.validateOptions.
func checkSASI(x *Index, d *IndexDef) error {
	switch {
	case len(d.Targets) != 1:
		return cql.Configf("failed to retrieve target column for: %s", d.targetNames())
	case x.Column.Type.IsMultiCell():
		return cql.Configf("complex columns are not yet supported by SASI")
	case x.Column.Kind == PartitionKey:
		return cql.Configf("partition key columns are not yet supported by SASI")
	}
	if err := checkAnalyzer(x); err != nil {
		return err
	}
	_, classed := x.Options["analyzer_class"]
	switch s, _ := sasiOf(x); {
	case !slices.Contains([]Mode{ModePrefix, ModeContains, ModeSparse}, s.Mode):
		return cql.Configf("Incorrect index mode: %s", x.Options["mode"])
	case s.Mode == ModeSparse && s.Literal:
		return cql.Configf("SPARSE mode is only supported on non-literal columns.")
	case s.Mode == ModeSparse && x.truth("analyzed", classed):
		return cql.Configf("SPARSE mode doesn't support analyzers.")
	}
	return nil
}

func checkAnalyzer(x *Index) error {
	has := func(option string) bool { _, ok := x.Options[option]; return ok }
	class := x.Options["analyzer_class"]
	short, ours := strings.CutPrefix(class, sasiAnalyzers)
	switch {
	case !has("analyzer_class") || ours && short == "NoOpAnalyzer":
	case !ours || !slices.Contains([]string{"DelimiterAnalyzer", "NonTokenizingAnalyzer", "StandardAnalyzer"}, short):
		return cql.Configf("Invalid analyzer class option specified [%s]", class)
	case !x.Column.Type.IsString():
		return cql.Configf("%s does not support type %s", short, x.Column.Type)
	case short == "NonTokenizingAnalyzer" && has("case_sensitive") && (has("normalize_lowercase") || has("normalize_uppercase")):
		return cql.Configf("case_sensitive option cannot be specified together with either normalize_lowercase or normalize_uppercase")
	}
	switch _, a := sasiOf(x); {
	case a == nil:
	case a.lower && a.upper:
		return cql.Configf("Options to normalize terms cannot be both uppercase and lowercase at the same time")
	case a.delimiter != "" && has("delimiter") && len(utf16.Encode([]rune(x.Options["delimiter"]))) != 1:
		return cql.Configf("Only single character delimiters supported, was %s", x.Options["delimiter"])
	}
	return nil
}

// isNewer reports whether the index needs storage format 5, which added SASI indexes and analyzers that split a text into several terms.
func (x *Index) isNewer() bool { return x.SASI != nil || x.Analysis.Splits() }
