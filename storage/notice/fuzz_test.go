package notice

import (
	"reflect"
	"testing"
)

// FuzzNotices checks that the notices which Each accepts are the same after they are encoded and decoded again.
func FuzzNotices(f *testing.F) {
	first := (&Notice{Table: 1, Kind: Row, Key: []byte("key"), Part: []byte{1, 2}}).appendTo(nil)
	f.Add((&Notice{Table: 300, Kind: UnlistedRange, Key: []byte{0}}).appendTo(first))
	f.Add(first[:4])
	f.Fuzz(func(t *testing.T, batch []byte) {
		decode := func(b []byte) (all []Notice, encoded []byte, err error) {
			err = Each(b, func(n *Notice) error {
				if n.Table < 0 || n.Kind > UnlistedRange {
					t.Errorf("the notice %+v is accepted", n)
				}
				all, encoded = append(all, *n), n.appendTo(encoded)
				return nil
			})
			return all, encoded, err
		}
		accepted, encoded, _ := decode(batch) // the notices before an error count too
		if again, _, err := decode(encoded); err != nil || !reflect.DeepEqual(again, accepted) {
			t.Errorf("%+v comes back as %+v, %v", accepted, again, err)
		}
	})
}

// FuzzHiddenRows does the same for the lists of deleted rows that a write leaves in the commit log.
func FuzzHiddenRows(f *testing.F) {
	sound := (&Write{hidden: []hiddenRows{{0, []byte{2, 1, 7}}, {200, nil}}}).Logged(nil)[0].Data
	f.Add(sound)
	f.Add(sound[:3])
	f.Fuzz(func(t *testing.T, data []byte) {
		w := decodeWrite(data)
		for _, trailer := range w.Logged(nil) {
			if again := decodeWrite(trailer.Data); !reflect.DeepEqual(again, w) {
				t.Errorf("%+v comes back as %+v", w, again)
			}
		}
	})
}
