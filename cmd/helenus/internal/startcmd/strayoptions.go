package startcmd

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
)

// dropStrayOptions removes the options that Cassandra's start script would drop with a message, such as Docker's -d behind the name of an
// image. It returns the other arguments, and the names of the dropped options. An option that looks like a flag or a setting of Helenus
// stays, so that a slip cannot start a node without a protection.
func dropStrayOptions(flags *pflag.FlagSet, args []string) (kept, dropped []string) {
	for i := 0; i < len(args); i++ {
		word, takesNext := args[i], false
		switch {
		case word == "--":
			return append(kept, args[i:]...), dropped
		case strings.HasPrefix(word, "--"):
			name, _, hasValue := strings.Cut(word[2:], "=")
			flag := flags.Lookup(name)
			if flag == nil && !seemsMeant(flags, name) {
				dropped = append(dropped, "--"+name)
				continue
			}
			takesNext = flag != nil && flag.NoOptDefVal == "" && !hasValue
		case strings.HasPrefix(word, "-") && word != "-":
			var stray []string
			word, stray, takesNext = dropStrayLetters(flags, word)
			dropped = append(dropped, stray...)
			if word == "-" {
				continue
			}
		}
		kept = append(kept, word)
		if takesNext && i+1 < len(args) {
			i++
			kept = append(kept, args[i])
		}
	}
	return kept, dropped
}

// securityWords are parts of the names of options that would protect a node.
var securityWords = []string{"auth", "password", "secret", "token", "encrypt", "ssl", "tls", "audit"}

// seemsMeant reports whether an unknown long option is probably meant for Helenus.
func seemsMeant(flags *pflag.FlagSet, name string) bool {
	const slip = 2 // letters
	near := false
	flags.VisitAll(func(f *pflag.Flag) {
		near = near || (len(name) > 2*slip && cql.EditDistance(name, f.Name, slip+1) <= slip)
	})
	protects := slices.ContainsFunc(securityWords, func(word string) bool { return strings.Contains(name, word) })
	return near || protects || config.Honoured(strings.ReplaceAll(name, "-", "_"))
}

// dropStrayLetters removes the unknown letters from a word such as -fd. The result takesNext says that the next argument is a value.
func dropStrayLetters(flags *pflag.FlagSet, word string) (kept string, dropped []string, takesNext bool) {
	kept = "-"
	for i := 1; i < len(word); i++ {
		letter := word[i : i+1]
		switch flag := flags.ShorthandLookup(letter); {
		case flag == nil:
			dropped = append(dropped, "-"+letter)
		case flag.NoOptDefVal == "": // the rest of the word is the value
			return kept + word[i:], dropped, i == len(word)-1
		default:
			kept += letter
		}
	}
	return kept, dropped, false
}
