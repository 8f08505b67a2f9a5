package feed

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/storage/notice"
)

// FuzzFetched checks that an answer to a fetch which is accepted is the same after it is encoded and decoded again.
func FuzzFetched(f *testing.F) {
	sound := (&fetched{Life: 7, Orders: make([]notice.Order, 1), notices: []byte{0, 0, 1, 'k', 0}}).encode()
	f.Add(sound)
	f.Add(sound[:9])
	f.Fuzz(func(t *testing.T, answer []byte) {
		x, err := decodeFetched(answer)
		if err != nil {
			return
		}
		if again, err := decodeFetched(x.encode()); err != nil || !bytes.Equal(again.encode(), x.encode()) || !bytes.HasSuffix(answer, again.notices) {
			t.Errorf("%+v comes back as %+v, %v", x, again, err)
		}
	})
}

// FuzzRequests does the same for the requests between nodes. The function encode relies on it, because it ignores errors.
func FuzzRequests(f *testing.F) {
	f.Add(encode(fetch{Feed: "f", Term: 2, Life: 3}))
	f.Add(encode(beat{Feed: "f", Term: 2}))
	f.Add(encode(operations.FeedPull{Feed: "f"}))
	f.Fuzz(func(t *testing.T, body []byte) {
		comesBack[fetch](t, body)
		comesBack[beat](t, body)
		comesBack[operations.FeedPull](t, body)
	})
}

func comesBack[Request any](t *testing.T, body []byte) {
	var first, again Request
	if json.Unmarshal(body, &first) != nil {
		return
	}
	if err := json.Unmarshal(encode(first), &again); err != nil || !bytes.Equal(encode(again), encode(first)) {
		t.Errorf("%+v comes back as %+v, %v", first, again, err)
	}
}
