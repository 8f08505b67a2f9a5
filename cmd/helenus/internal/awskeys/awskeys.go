// Package awskeys gets the credentials of AWS for backups and for Amazon's Kafka. AWS's own package "config" chooses their source. The package
// lies below cmd, so that a program which embeds a node links no SDK.
package awskeys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
)

const (
	// rereadAfter is how long credentials without an expiry are used. Another program may keep temporary keys fresh in a profile.
	rereadAfter = time.Minute
	// retryAfter is the pause after a renewal that has failed while the former credentials are still valid.
	retryAfter = 10 * time.Second
	// patience limits one search for credentials, with the SDK's repeated requests.
	patience = 2 * time.Minute
)

// Source gives out credentials, and renews them before they expire. It is safe for concurrent use.
type Source struct {
	region string

	mu      sync.Mutex // guards the rest, and is held during a renewal so that only one runs
	keys    aws.Credentials
	renewAt time.Time
}

// Open checks the variables and the profile, but sends no request. The token service is called in the given region, which may be "", unless
// they name another one.
func Open(ctx context.Context, region string) (*Source, error) {
	if (os.Getenv("AWS_ACCESS_KEY_ID") == "") != (os.Getenv("AWS_SECRET_ACCESS_KEY") == "") { // the SDK would go on to another identity
		return nil, errors.New("a login at AWS needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY together, or neither")
	}
	if _, err := provider(ctx, region); err != nil {
		return nil, err
	}
	return &Source{region: region}, nil
}

// Keys returns the present credentials.
func (s *Source) Keys(ctx context.Context) (aws.Credentials, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.renewAt) && !s.keys.Expired() {
		return s.keys, nil
	}
	switch keys, err := s.fetch(ctx); {
	case err == nil && keys.CanExpire:
		s.keys, s.renewAt = keys, time.Now().Add(time.Until(keys.Expires)/5*4)
	case err == nil:
		s.keys, s.renewAt = keys, time.Now().Add(rereadAfter)
	case s.keys.HasKeys() && !s.keys.Expired():
		s.renewAt = time.Now().Add(retryAfter)
	default:
		return aws.Credentials{}, fmt.Errorf("getting credentials of AWS: %w", err)
	}
	return s.keys, nil
}

// fetch gets new credentials. It makes a new provider each time, because a provider never reads its profile again.
func (s *Source) fetch(ctx context.Context) (aws.Credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	p, err := provider(ctx, s.region)
	if err != nil {
		return aws.Credentials{}, err
	}
	keys, err := p.Retrieve(ctx)
	switch {
	case err != nil && strings.Contains(err.Error(), "parse failed of process output"): // this error quotes the output with its secrets
		return keys, errors.New("the output of the profile's credential_process cannot be parsed")
	case err != nil || !keys.HasKeys():
		return keys, cmp.Or(err, errors.New("their source has given no key"))
	case s.keys.HasKeys() && keys.Source != s.keys.Source: // a profile that is being rewritten must not lead to the machine's identity
		return keys, fmt.Errorf("their source has changed from %s to %s", s.keys.Source, keys.Source)
	}
	return keys, nil
}
