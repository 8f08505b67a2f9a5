package keysource

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

// warnBefore is how long before the end of a token the operator is warned.
const warnBefore = 14 * 24 * time.Hour

// tokenData is what Vault tells about a token, in seconds. A limit of 0 stands for none.
type tokenData struct {
	Created  int64 `json:"creation_time"`
	Left     int64 `json:"ttl"`
	Lease    int64 `json:"creation_ttl"`
	Lifetime int64 `json:"explicit_max_ttl"`
}

// Endings describes the tokens for Vault that end soon in spite of the node's renewals, and those whose end Vault does not tell. The node has
// run since "started".
func Endings(ctx context.Context, sources []Source, started time.Time) (soon, unknown []string) {
	for _, s := range sources {
		if s.Vault == nil {
			continue
		}
		if text, err := s.Vault.ending(ctx, started); err != nil {
			unknown = append(unknown, fmt.Sprintf("the end of the token for Vault in %s is not known: %v", s.Vault.TokenFile, err))
		} else if text != "" {
			soon = append(soon, fmt.Sprintf("the token for Vault in %s %s", s.Vault.TokenFile, text))
		}
	}
	return slices.Compact(soon), slices.Compact(unknown) // several keys may share a token
}

// ending says when and why the token ends, or returns "" if that is not soon.
func (v *Vault) ending(ctx context.Context, started time.Time) (string, error) {
	found, hidden := v.askAboutToken(ctx, http.MethodGet, nil, "lookup-self")
	token, why := found.Data.tokenData, "it reaches its maximum lifetime"
	renewed, refusal := v.renew(ctx, max(token.Lease, token.Left)) // Vault warns if it grants less than a whole lease
	var seconds int64
	switch {
	case hidden == nil && token.Left == 0: // the token never ends
		return "", nil
	case refusal != nil && hidden != nil:
		return "", fmt.Errorf("renew-self: %w; lookup-self: %w", refusal, hidden)
	case renewed.status == http.StatusBadRequest || renewed.status == http.StatusForbidden:
		seconds, why = token.Left, fmt.Sprintf("Vault refuses renew-self (%v)", refusal)
	case refusal != nil:
		return "", fmt.Errorf("renew-self: %w", refusal)
	case strings.Contains(strings.Join(renewed.Warnings, " "), "TTL value is capped"):
		seconds = int64(renewed.Auth.Seconds)
	case token.Lifetime > 0:
		seconds = max(token.Created+token.Lifetime-time.Now().Unix(), token.Left)
	default:
		return "", nil
	}
	left, margin := time.Duration(seconds)*time.Second, warnBefore
	// A file that has changed under the running node is probably kept by an agent, which replaces each token only near its end.
	if info, err := os.Stat(v.TokenFile); err == nil && info.ModTime().After(started) && token.Lease > 0 {
		margin = min(margin, time.Duration(token.Lease)*time.Second/10)
	}
	if left > margin {
		return "", nil
	}
	return fmt.Sprintf("ends in %v, because %s", left, why), nil
}
