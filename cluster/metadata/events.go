package metadata

import (
	"bytes"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
)

// eventsBetween computes the schema events for clients by comparing two states. It is needed when a node installs a snapshot, and so never
// sees the commands between the states.
func eventsBetween(old, next *State) []schema.Event {
	if old == nil || next == nil {
		return nil
	}
	var events []schema.Event
	compare := func(target, keyspace string, was, is []string, same func(name string) bool) {
		for _, n := range is {
			if _, found := slices.BinarySearch(was, n); !found {
				events = append(events, schema.Event{Change: "CREATED", Target: target, Keyspace: keyspace, Name: n})
			} else if !same(n) {
				events = append(events, schema.Event{Change: "UPDATED", Target: target, Keyspace: keyspace, Name: n})
			}
		}
		for _, n := range was {
			if _, found := slices.BinarySearch(is, n); !found {
				events = append(events, schema.Event{Change: "DROPPED", Target: target, Keyspace: keyspace, Name: n})
			}
		}
	}
	for _, name := range next.Schema.KeyspaceNames() {
		k, o := next.Schema.Keyspaces.At(name), old.Schema.Keyspaces.At(name)
		if o == nil {
			events = append(events, schema.Event{Change: "CREATED", Target: "KEYSPACE", Keyspace: name})
			o = &schema.Keyspace{}
		} else if k.DurableWrites != o.DurableWrites || !maps.Equal(k.Replication, o.Replication) {
			events = append(events, schema.Event{Change: "UPDATED", Target: "KEYSPACE", Keyspace: name})
		}
		compare("TYPE", name, o.TypeNames(), k.TypeNames(), func(n string) bool {
			return sameChange(&schema.PutType{Type: o.Types[n]}, &schema.PutType{Type: k.Types[n]})
		})
		compare("TABLE", name, o.TableNames(), k.TableNames(), func(n string) bool {
			return o.Tables.At(n) == k.Tables.At(n) || sameChange(&schema.PutTable{Table: o.Tables.At(n)}, &schema.PutTable{Table: k.Tables.At(n)})
		})
		events = append(events, schema.FunctionEvents(o, k)...)
	}
	for _, name := range old.Schema.KeyspaceNames() {
		if next.Schema.Keyspaces.At(name) == nil {
			events = append(events, schema.Event{Change: "DROPPED", Target: "KEYSPACE", Keyspace: name})
		}
	}
	return events
}

func sameChange(a, b schema.Change) bool {
	return bytes.Equal(schema.AppendChange(nil, a), schema.AppendChange(nil, b))
}
