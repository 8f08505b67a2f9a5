package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/cmd/helenus/internal/awskeys"
)

// loginTime is how long a service may take to give out a token or credentials. It is shorter than a sink's time to connect, so that the
// error names that service.
const loginTime = 15 * time.Second

// login returns the mechanism of a sink that has the option "sasl". The client asks it for secrets whenever it logs in at a broker.
func login(ctx context.Context, s *sinks.Settings, files *sinks.Files) (sasl.Mechanism, error) {
	user := func(context.Context) (scram.Auth, error) {
		return scram.Auth{User: s.Username, Pass: files.Read().Secret}, nil
	}
	switch s.SASL {
	case sinks.SCRAM256:
		return scram.Sha256(user), nil
	case sinks.SCRAM512:
		return scram.Sha512(user), nil
	case sinks.OAuth:
		return oauth.Oauth((&tokens{settings: s, files: files}).auth), nil
	case sinks.IAM:
		source, err := awskeys.Open(ctx, "")
		return aws.ManagedStreamingIAM(func(ctx context.Context) (aws.Auth, error) {
			ctx, cancel := context.WithTimeout(ctx, loginTime)
			defer cancel()
			keys, err := source.Keys(ctx)
			return aws.Auth{AccessKey: keys.AccessKeyID, SecretKey: keys.SecretAccessKey, SessionToken: keys.SessionToken, UserAgent: "helenus"}, err
		}), err
	}
	return plain.Plain(func(context.Context) (plain.Auth, error) {
		return plain.Auth{User: s.Username, Pass: files.Read().Secret}, nil
	}), nil
}

// tokens gets the tokens of one connection by OAuth's grant of client credentials.
type tokens struct {
	settings *sinks.Settings
	files    *sinks.Files

	mu      sync.Mutex // guards the rest, and is held during a request so that the logins at all brokers share one token
	token   *oauth2.Token
	renewAt time.Time
}

// auth returns a token. It uses each one for half of its lifetime, because a broker may end a session together with the session's token.
func (t *tokens) auth(ctx context.Context) (oauth.Auth, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Now().After(t.renewAt) {
		if token, err := t.fetch(ctx); err == nil {
			t.token, t.renewAt = token, time.Now().Add(max(time.Until(token.Expiry)/2, 0))
		} else if !t.token.Valid() {
			return oauth.Auth{}, fmt.Errorf("getting a token for the client %s from %s: %w", t.settings.ClientID, t.settings.TokenURL, err)
		}
	}
	return oauth.Auth{Token: t.token.AccessToken, Extensions: t.settings.Extensions}, nil
}

func (t *tokens) fetch(ctx context.Context) (*oauth2.Token, error) {
	s, a := t.settings, t.files.Read()
	client := sinks.HTTPClient(a.TokenTLS)
	defer client.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(context.WithValue(ctx, oauth2.HTTPClient, client), loginTime)
	defer cancel()
	token, err := (&clientcredentials.Config{ClientID: s.ClientID, ClientSecret: a.Secret, TokenURL: s.TokenURL, Scopes: strings.Fields(s.Scope)}).Token(ctx)
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return nil, fmt.Errorf("%s: %s", refusal.Response.Status, sinks.Quote(refusal.Body, a.Secret))
	}
	return token, err
}
