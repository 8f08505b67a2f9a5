package instance

import (
	"log/slog"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
)

// warnOfStemming logs a warning for each SASI index that enables stemming without a locale. Like Cassandra, Helenus then does no stemming.
// Versions of Helenus that wrote format 5 or older assumed English, so their searches found more rows.
func warnOfStemming(s *schema.Snapshot, log *slog.Logger) {
	for t := range s.ByID.Values() {
		for _, x := range t.Indexes {
			if x.SASI != nil && strings.EqualFold(x.Options["tokenization_enable_stemming"], "true") && x.Options["tokenization_locale"] == "" {
				log.Warn("A SASI index asks for stemming without a locale, so it finds only words in the form that was written. "+
					"Create it again with 'tokenization_locale': 'en'", slog.String("keyspace", t.Keyspace), slog.String("index", x.Name))
			}
		}
	}
}
