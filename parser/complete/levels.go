package complete

import (
	"slices"
	"strings"
)

// levelForms spells out the statements about service levels, because most of their words are no keywords of the lexer. A star stands for
// a name or a value.
var levelForms = func() []string {
	forms := []string{
		"DROP SERVICE LEVEL *", "DROP SERVICE LEVEL IF EXISTS *", "ATTACH SERVICE LEVEL * TO *", "DETACH SERVICE LEVEL FROM *",
		"LIST SERVICE LEVEL *", "LIST ALL SERVICE LEVELS", "LIST ALL ATTACHED SERVICE LEVELS",
		"LIST ATTACHED SERVICE LEVEL OF *", "LIST EFFECTIVE SERVICE LEVEL OF *",
	}
	for _, head := range []string{"CREATE SERVICE LEVEL", "CREATE SERVICE LEVEL IF NOT EXISTS", "ALTER SERVICE LEVEL", "ALTER SERVICE LEVEL IF EXISTS"} {
		forms = append(forms, head+" * WITH SHARES = * AND TIMEOUT = *", head+" * WITH TIMEOUT = * AND SHARES = *")
	}
	return forms
}()

// levelKeywords returns the words that may follow the typed words in a statement about service levels. All words are in upper case. It
// offers SERVICE_LEVEL only if the partial word has the underscore, so that a shorter prefix has one completion.
func levelKeywords(typed []string, partial string) (next []string) {
	fits := func(want, got string) bool { return want == got || want == "*" && got != "IF" }
	for _, form := range levelForms {
		for _, spelling := range []string{form, strings.Replace(form, "SERVICE ", "SERVICE_", 1)} {
			words, n := strings.Fields(spelling), len(typed)
			if n >= len(words) || !slices.EqualFunc(words[:n], typed, fits) {
				continue
			}
			if w := words[n]; w != "*" && w != "=" && strings.Contains(w, "_") == strings.Contains(partial, "_") {
				next = append(next, w)
			}
		}
	}
	return next
}
