package instance

import (
	"fmt"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/cluster/metrics"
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

// addFeeds adds the figures of the change feeds. The samples of a metric must follow each other.
func addFeeds(figures *metrics.Node, feeds []admin.FeedStatus) {
	for _, m := range []struct {
		name, help string
		of         func(*admin.FeedStatus) int64
	}{
		{"feed_running", "1 if the change feed is neither paused nor failed, has a runner, and meets no error.", func(f *admin.FeedStatus) int64 {
			return map[bool]int64{true: 1}[f.Runner != "" && f.Error == ""]
		}},
		{"feed_lag_milliseconds", "The age of the feed's newest resolved mark.", func(f *admin.FeedStatus) int64 { return f.LagMS }},
		{"feed_backlog_bytes", "The size of the feed's notices that wait on the nodes.", func(f *admin.FeedStatus) int64 { return int64(f.Backlog) }}, //nolint:gosec // it is small
		{"feed_scans", "The tables that the feed must still scan.", func(f *admin.FeedStatus) int64 { return int64(f.Scans) }},
		{"feed_scan_percent", "The finished part of the feed's scans.", func(f *admin.FeedStatus) int64 { return int64(f.ScanPercent) }},
		{"feed_messages_total", "The messages that the feed's present runner has sent.", func(f *admin.FeedStatus) int64 { return f.Sent }},
	} {
		for i := range feeds {
			figures.Own(fmt.Sprintf("%s{feed=%q}", m.name, feeds[i].Name), m.help, m.of(&feeds[i]))
		}
	}
}
