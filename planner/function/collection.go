package function

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/types"
)

// collectionFactories returns the functions on whole collections. Source: CollectionFcts.
func collectionFactories() map[string]*factory {
	isMap := func(t *types.Type) bool { return t.Kind == types.Map }
	isSetOrList := func(t *types.Type) bool { return t.Kind == types.Set || t.Kind == types.List }
	isNumeric := func(t *types.Type) bool { return isSetOrList(t) && t.Elems[0].IsNumeric() }
	mapParam := param{name: "map", want: "a map argument", sameAs: -1, accepts: isMap}
	anyCollection := param{name: "collection", want: "a collection argument", sameAs: -1, accepts: (*types.Type).IsCollection}
	setOrList := param{name: "numeric_set_or_list", want: "a set or list argument", sameAs: -1, accepts: isSetOrList}
	numeric := param{name: "numeric_set_or_list", want: "a numeric set/list argument", sameAs: -1, accepts: isNumeric}

	of := func(p param, ret func(t *types.Type) *types.Type, f func(t *types.Type, elems [][]byte) ([]byte, error)) *factory {
		return &factory{params: []param{p}, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
			call := func(_ *Env, values [][]byte) ([]byte, error) {
				if isNull(args[0], values[0]) {
					return nil, nil
				}
				elems, err := validElements(args[0], values[0])
				if err != nil {
					return nil, err
				}
				return f(args[0], elems)
			}
			return &Function{Name: name, Args: args, Return: ret(args[0]), Call: call, Pure: true}, nil
		}}
	}
	elementType := func(t *types.Type) *types.Type { return t.Elems[0] }
	return map[string]*factory{
		"map_keys":         of(mapParam, func(t *types.Type) *types.Type { return types.SetOf(t.Elems[0], true) }, mapKeys),
		"map_values":       of(mapParam, func(t *types.Type) *types.Type { return types.ListOf(t.Elems[1], true) }, mapValues),
		"collection_count": of(anyCollection, func(*types.Type) *types.Type { return types.TInt }, countElements),
		"collection_min":   of(setOrList, elementType, leastElement),
		"collection_max":   of(setOrList, elementType, greatestElement),
		"collection_sum":   of(numeric, elementType, sumElements),
		"collection_avg":   of(numeric, elementType, averageElements),
	}
}

// validElements validates a collection and returns its elements, or its keys and values in turns. A list may hold nulls, as that of ttl(m)
// does for the entries that never expire.
func validElements(t *types.Type, v []byte) ([][]byte, error) {
	elems, err := types.AllElements(v, len(t.Elems))
	if err != nil || t.Kind != types.List || !slices.ContainsFunc(elems, func(e []byte) bool { return e == nil }) {
		return elems, cmp.Or(t.Validate(v), err)
	}
	for _, e := range elems {
		if e != nil {
			err = cmp.Or(err, t.Elems[0].Validate(e))
		}
	}
	return elems, err
}

// mapKeys implements map_keys, which returns the keys as a frozen set.
func mapKeys(t *types.Type, elems [][]byte) ([]byte, error) {
	var keys [][]byte
	for i := 0; i < len(elems); i += 2 {
		keys = append(keys, elems[i])
	}
	return types.SetOf(t.Elems[0], true).AppendCollection(nil, keys), nil
}

// mapValues implements map_values, which returns the values as a frozen list in the order of their keys.
func mapValues(t *types.Type, elems [][]byte) ([]byte, error) {
	var values [][]byte
	for i := 1; i < len(elems); i += 2 {
		values = append(values, elems[i])
	}
	return types.ListOf(t.Elems[1], true).AppendCollection(nil, values), nil
}

// countElements implements collection_count.
func countElements(t *types.Type, elems [][]byte) ([]byte, error) {
	return types.AppendInt32(nil, int32(len(elems)/len(t.Elems))), nil
}

// leastElement implements collection_min.
func leastElement(t *types.Type, elems [][]byte) ([]byte, error) { return extremeOf(t, elems, -1), nil }

// greatestElement implements collection_max.
func greatestElement(t *types.Type, elems [][]byte) ([]byte, error) {
	return extremeOf(t, elems, 1), nil
}

// sumElements implements collection_sum. The result has the type of the elements.
func sumElements(t *types.Type, elems [][]byte) ([]byte, error) {
	return accumulate(newSum(t.Elems[0]), elems)
}

// averageElements implements collection_avg. The result has the type of the elements.
func averageElements(t *types.Type, elems [][]byte) ([]byte, error) {
	return accumulate(newAverage(t.Elems[0]), elems)
}

// extremeOf returns the lowest element if the sign is -1, and the greatest element if it is 1. It passes over nulls.
func extremeOf(t *types.Type, elems [][]byte, sign int) []byte {
	var best []byte
	for _, e := range elems {
		if e != nil && (best == nil || t.Elems[0].Compare(e, best)*sign > 0) {
			best = e
		}
	}
	return best
}

// accumulate passes elems to an aggregate and returns its result.
func accumulate(a Accumulator, elems [][]byte) ([]byte, error) {
	for _, e := range elems {
		if err := a.Add([][]byte{e}); err != nil {
			return nil, err
		}
	}
	return a.Result()
}
