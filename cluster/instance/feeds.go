package instance

import (
	"fmt"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
)

// feedSinks returns the sinks of the setting feed_sinks. It reads their files once, so that a mistake shows at the start.
func feedSinks(cfg *config.Config, f *Options) (map[string]cluster.FeedSink, error) {
	all := map[string]cluster.FeedSink{}
	for name, s := range cfg.FeedSinks {
		switch _, err := s.Read(); {
		case err != nil:
			return nil, ConfigError{fmt.Errorf("%s: %s: %w", config.FeedSinksName, name, err)}
		case s.Webhook != "":
			all[name] = cluster.FeedSink{Connect: sinks.Webhook(s)}
		case f.Kafka == nil:
			return nil, ConfigError{fmt.Errorf("%s: %s: only a node that helenus start runs can write to Kafka", config.FeedSinksName, name)}
		default:
			all[name] = cluster.FeedSink{Connect: f.Kafka(s), IsKafka: true}
		}
	}
	return all, nil
}
