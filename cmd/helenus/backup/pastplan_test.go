package backup

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/undo"
)

func TestPastNeedsHalfOfEachDataCenter(t *testing.T) {
	by := token.Murmur3{}
	whole := token.Union(by, token.Range{})
	low := token.Union(by, token.Range{Start: by.Min(), End: by.Token([]byte("a"))})
	node := func(dc string, then, now token.Ranges) admin.Past {
		share := &undo.Share{Ranges: then, Group: dc, Replicas: map[string]int{"east": 3, "west": 2}}
		return admin.Past{Ranges: now, Eras: []undo.Era{{Share: share, Periods: []undo.Period{{From: 1e6, Until: 9e6}}}}}
	}
	east, west := node("east", whole, whole), node("west", whole, whole)
	namesake := node("east", whole, whole)
	namesake.Eras[0].ID = schema.UUID{1}
	for name, c := range map[string]struct {
		nodes []admin.Past
		works bool
	}{
		"half of each":             {[]admin.Past{east, east, west}, true},
		"two parts make a replica": {[]admin.Past{east, node("east", low, whole), node("east", whole, whole.Without(low)), west}, true},
		"most nodes, but no west":  {[]admin.Past{east, east, east}, false},
		"one of three in the east": {[]admin.Past{east, west, west}, false},
		"a gap then":               {[]admin.Past{east, node("east", low, whole), west}, false},
		"a range given up since":   {[]admin.Past{east, node("east", whole, low), west}, false},
		"another table":            {[]admin.Past{east, namesake, west}, false},
	} {
		if _, err := (&pasts{by, c.nodes}).choose("ks.t", time.Unix(5, 0)); (err == nil) != c.works {
			t.Errorf("%s: %v", name, err)
		}
	}
}
