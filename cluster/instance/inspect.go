package instance

import (
	"context"
	"log/slog"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
)

// Inspect returns the error with which Launch would refuse the settings for clients, or the node's folders. It opens no port and changes
// no file.
func Inspect(ctx context.Context, cfg *config.Config, f *Options) error {
	quiet := slog.New(slog.DiscardHandler)
	b, err := Divide(cfg)
	if err != nil {
		return ConfigError{err}
	}
	t, err := newTransport(cfg, f, quiet)
	if err != nil {
		return err
	}
	o, err := startOptions(cfg, f, &b, t.address, quiet)
	if err != nil || o.Dir == "" {
		return err
	}
	if len(cfg.Seeds) > 0 {
		o.Peers = &node.PeerOptions{StableName: cfg.StableName, Hints: hintOptions(&cfg.Internode.Hints, cfg.Tuning)}
	}
	return node.Inspect(ctx, *o)
}
