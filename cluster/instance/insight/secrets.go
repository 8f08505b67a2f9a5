package insight

import (
	"strings"

	"github.com/helenusdb/helenus/internal/redact"
)

// settings returns the settings in force. system_views.settings has no passwords, but a command line or a URL may hold one.
func (s *Service) settings() map[string]string {
	all := s.o.Node.Inspector.Settings()
	for name, value := range all {
		for _, word := range [...]string{"password", "secret", "command", "://"} {
			if strings.Contains(name, word) || strings.Contains(value, word) {
				all[name] = redact.Hidden
			}
		}
	}
	return all
}
