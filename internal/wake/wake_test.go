package wake

import "testing"

func TestUpDoesNotWait(t *testing.T) {
	c := make(chan struct{}, 1)
	Up(c)
	Up(c)
	Up(nil)
	if len(c) != 1 {
		t.Error("the channel is empty")
	}
}
