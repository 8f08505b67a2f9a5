package insight

import (
	"regexp"
	"strings"
	"sync"
)

const hidden = "(hidden)"

// valuePattern matches everything from the first opening quote on, a blob, and a URL, which may hold a login.
var valuePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)(\B'|").*|\b0x[0-9a-fA-F]+|\w+://\S+`) })

// withoutValues removes what looks like a value from a text of the log. Package redact has already replaced the records that are known to
// quote users' data, so this is a second line of defence, for the texts of errors.
func withoutValues(text string) string {
	if !strings.ContainsAny(text, `'"`) && !strings.Contains(text, "0x") && !strings.Contains(text, "://") {
		return text
	}
	return valuePattern().ReplaceAllString(text, hidden)
}

// settings returns the settings in force. system_views.settings has no passwords, but a command line or a URL may hold one.
func (s *Service) settings() map[string]string {
	all := s.o.Node.Inspector.Settings()
	for name, value := range all {
		for _, word := range [...]string{"password", "secret", "command", "://"} {
			if strings.Contains(name, word) || strings.Contains(value, word) {
				all[name] = hidden
			}
		}
	}
	return all
}
