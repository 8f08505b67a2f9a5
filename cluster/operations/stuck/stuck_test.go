package stuck

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// TestList checks that a write is logged once and leaves the list when it succeeds or is given up, and that a flood fills neither
// the list nor the log.
func TestList(t *testing.T) {
	var log bytes.Buffer
	now, cause := time.Unix(1, 0), errors.New("the disk is full")
	l := New(func() time.Time { return now }, slog.New(slog.NewTextHandler(&log, nil)))
	table := &schema.Table{Keyspace: "ks", Name: "t", PartitionKey: []*schema.Column{{Type: types.TText}}}
	for range 3 {
		l.Note(Hint, table, []byte("ada"), cause)
	}
	if got := fmt.Sprint(l.Writes()); got != "[a hint in ks.t, key ada: the disk is full]" || strings.Count(log.String(), `table=ks.t key=ada reason="the disk is full"`) != 1 {
		t.Errorf("the list is %s, and the log %s", got, &log)
	}
	if l.Clear(Hint, table.ID, []byte("ada")); len(l.Writes()) > 0 {
		t.Error("a write that has succeeded stays")
	}
	for i := range 1000 {
		key := []byte(strings.Repeat("ä", 1000) + fmt.Sprint(i))
		if l.Note(Hint, table, key, cause); i < 500 {
			l.Clear(Hint, table.ID, key)
		}
	}
	if writes, lines := l.Writes(), strings.Count(log.String(), "\n"); len(writes) != MaxWrites || lines != MaxWrites || len(writes[0].Key) > 2*maxKeyText {
		t.Errorf("%d writes are listed and %d logged", len(writes), lines)
	}
	if now = now.Add(2 * kept); len(l.Writes()) > 0 {
		t.Error("writes that nobody tries again stay")
	}
}
