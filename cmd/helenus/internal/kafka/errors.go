package kafka

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

var (
	errAnswer   = errors.New("the broker's answer lacks the topic")
	errCollides = errors.New("another topic has the same name, except for dots and underscores")
)

// during adds an operation and its resource to an error. It returns nil for nil.
func during(err error, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", fmt.Sprintf(format, args...), err)
}

// brokerError returns the error for the code in an answer, or nil. It adds the broker's own words, if there are any.
func brokerError(code int16, words *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || words == nil || *words == "" {
		return err
	}
	return fmt.Errorf("%w The broker says: %.500s", err, *words)
}
