package function

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestShortMatchSeesDeadline stands for a batch of many values, of which none takes long.
func TestShortMatchSeesDeadline(t *testing.T) {
	late := errors.New("late")
	if _, err := Matches([]byte("a"), []byte("a"), nil, func() error { return late }); !errors.Is(err, late) {
		t.Errorf("a request whose time is over gets %v", err)
	}
}

// TestMatchDoesNotDependOnLoad makes each pause of a valid match long, as a busy node does.
func TestMatchDoesNotDependOnLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		found, err := Matches([]byte(strings.Repeat("ab", 100_000)), []byte("[ab]*"), nil, func() error { time.Sleep(time.Minute); return nil })
		if !found || err != nil || time.Since(began) < 5*time.Minute {
			t.Errorf("%v, %v after %v", found, err, time.Since(began))
		}
	})
}
