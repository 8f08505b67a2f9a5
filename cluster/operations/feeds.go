package operations

import (
	"encoding/json"
	"fmt"
	"time"
)

// SavedFeed is the definition of a feed, as a backup keeps it. Each of its tables is a pair of a keyspace and a name.
type SavedFeed struct {
	Name    string            `json:"name"`
	Tables  [][2]string       `json:"tables"`
	Sink    string            `json:"sink,omitempty"`
	Options map[string]string `json:"options"`
}

// FeedStatus is the state of a change feed.
type FeedStatus struct {
	Name   string   `json:"name"`
	Tables []string `json:"tables"`
	// Sink is "" if a consumer pulls the messages.
	Sink string `json:"sink,omitempty"`
	// State is "running", "paused" or "failed". Reason says why the cluster has stopped the feed.
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
	// Runner is the address of the node that runs the feed, or "" if none does.
	Runner string `json:"runner,omitempty"`
	Term   uint64 `json:"term"`
	// LagMS is the age of the newest resolved mark, in milliseconds.
	LagMS int64 `json:"lag_ms"`
	// Scans counts the tables that wait for a scan.
	Scans int `json:"scans"`
	FeedProgress
}

// FeedProgress is what the runner of a feed tells the other nodes. A field must never change its name or meaning.
type FeedProgress struct {
	// Resolved is the time of the newest mark in Unix milliseconds, and Level is its level.
	Resolved int64  `json:"resolved,omitempty"`
	Level    string `json:"level,omitempty"`
	// Sent counts the messages of this term, without the marks.
	Sent int64 `json:"sent"`
	// Backlog is the size of the notices that wait on the nodes, in bytes.
	Backlog     uint64  `json:"backlog_bytes"`
	ScanPercent float64 `json:"scan_percent"`
	// Error says why the feed does not go on at present. LastError stays when the feed goes on again.
	Error     string `json:"error,omitempty"`
	LastError string `json:"last_error,omitempty"`
	Warning   string `json:"warning,omitempty"`
	// Unchecked says what the runner could not find out about the sink.
	Unchecked string `json:"unchecked,omitempty"`
}

// FeedPlace names a message of a feed.
type FeedPlace struct {
	Term uint64 `json:"term"`
	Seq  uint64 `json:"seq"`
}

// FeedPull holds the arguments of feedpull. Ack is the field Last of the batch that the consumer has handled.
type FeedPull struct {
	Feed string    `json:"feed"`
	Ack  FeedPlace `json:"ack,omitzero"`
}

// FeedBatch is the answer to feedpull. The feed gives the same batch again until it is acknowledged.
type FeedBatch struct {
	Messages []FeedMessage `json:"messages"`
	Last     FeedPlace     `json:"last,omitzero"`
	// Now is the runner's time, by which it makes the resolved marks. It is left out if no runner has answered.
	Now time.Time `json:"now,omitzero"`
	// Paused says why the feed is paused. It is left out while the feed runs.
	Paused string `json:"paused,omitempty"`
}

// FeedMessage is a message of a feed.
type FeedMessage struct {
	Key   json.RawMessage `json:"key"`
	Value json.RawMessage `json:"value"`
}

// Resolved returns the time of a resolved mark. It reports false for any other message.
func (m *FeedMessage) Resolved() (at time.Time, isMark bool) {
	var mark struct{ Resolved time.Time }
	isMark = string(m.Key) == `["resolved"]` && json.Unmarshal(m.Value, &mark) == nil
	return mark.Resolved, isMark
}

// JSON encodes a batch. Unlike json.Marshal, it does not parse the messages again.
func (b *FeedBatch) JSON() []byte {
	out := fmt.Appendf(nil, `{"last":{"term":%d,"seq":%d},"now":%q,"messages":[`, b.Last.Term, b.Last.Seq, b.Now.UTC().Format(time.RFC3339Nano))
	for i, m := range b.Messages {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(append(append(append(append(out, `{"key":`...), m.Key...), `,"value":`...), m.Value...), '}')
	}
	return append(out, "]}"...)
}
