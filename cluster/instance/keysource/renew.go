package keysource

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

// longestRenewal is the longest time between two attempts to renew a token, whose file may get another token at any time.
const longestRenewal = 10 * time.Minute

// Renewer renews the tokens for Vault. A running node does not use its token, which would otherwise expire before the next start. The zero
// value renews nothing. It is safe for concurrent use.
type Renewer struct {
	mu      sync.Mutex // guards stop, and is held while the goroutines are replaced
	stop    context.CancelFunc
	running sync.WaitGroup
}

// Follow renews the tokens of the given sources in place of all earlier ones, until ctx ends. With no sources, it returns when all renewals
// have ended.
func (r *Renewer) Follow(ctx context.Context, sources []Source, log *slog.Logger) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stop != nil {
		r.stop()
		r.running.Wait()
	}
	ctx, r.stop = context.WithCancel(ctx)
	for _, s := range sources {
		if s.Vault != nil {
			r.running.Go(func() { s.Vault.keepToken(ctx, log) })
		}
	}
}

// keepToken renews the token whenever a third of its time has passed.
func (v *Vault) keepToken(ctx context.Context, log *slog.Logger) {
	retry, failing := backoff.Pause{First: time.Second, Most: longestRenewal}, false
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) == nil; {
		answer, err := v.renew(ctx, 0)
		lease := time.Duration(answer.Auth.Seconds) * time.Second
		// Many tokens need no renewal or allow none, so a refusal is no warning.
		if err != nil && !failing && ctx.Err() == nil {
			log.Info("Vault does not renew the token. nodetool checkup warns before it ends", slog.Any("reason", err))
		}
		if failing = err != nil; failing || lease <= 0 {
			pause = retry.Next()
			continue
		}
		retry.Reset()
		pause = min(lease/3, longestRenewal)
	}
}

// renew renews the token for so many seconds. With 0, Vault grants as many as it has last granted.
func (v *Vault) renew(ctx context.Context, seconds int64) (vaultAnswer, error) {
	return v.askAboutToken(ctx, http.MethodPost, map[string]int64{"increment": seconds}, "renew-self")
}

func (v *Vault) askAboutToken(ctx context.Context, method string, data any, operation string) (vaultAnswer, error) {
	k, err := v.connect()
	if err != nil {
		return vaultAnswer{}, err
	}
	return k.ask(ctx, method, data, "auth/token", operation)
}
