package planner

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
)

// maxCombinations is the maximum number of value combinations if several columns have IN restrictions. Cassandra has no such limit, apart
// from its memory.
const maxCombinations = 1 << 20

// maxKeyBytes is the maximum length of a partition key. Source:
// org.apache.cassandra.utils.FBUtilities.MAX_UNSIGNED_SHORT.
const maxKeyBytes = 1<<16 - 1

// AppendKeys appends the partition keys that the statement specifies, sorted by value and without duplicates. The caller must still
// validate the keys with CheckKeys. A key may share memory with env. Do not call this method if r.KeyRange is set.
func (r *Restrictions) AppendKeys(dst [][]byte, env *Env) ([][]byte, error) {
	start := len(dst)
	if !r.KeyIN() {
		key, err := r.singleKey(env)
		if err != nil {
			return dst, err
		}
		dst = append(dst, key)
	} else {
		var err error
		if dst, err = r.manyKeys(dst, env); err != nil {
			return dst, err
		}
	}
	if r.Table.HasOneForm() {
		for i := start; i < len(dst); i++ {
			dst[i] = storedViewKey(r.Table, dst[i])
		}
	}
	if r.token == nil {
		return dst, nil
	}
	rng, err := r.tokenBounds(env, false)
	if err != nil {
		return dst, err
	}
	kept := dst[:start]
	for _, k := range dst[start:] {
		if inRange(&rng, env.Partitioner.Token(k)) {
			kept = append(kept, k)
		}
	}
	return kept, nil
}

// storedViewKey returns a partition key in the form in which a view stores it.
func storedViewKey(t *schema.Table, key []byte) []byte {
	values := make([][]byte, len(t.PartitionKey))
	for i, c := range t.PartitionKey {
		values[i] = t.InKey(c, request.KeyComponent(t, key, i))
	}
	return request.JoinKey(values)
}

// CheckKeys returns an error for partition keys that cannot be stored. It is not called if the other restrictions leave
// no rows to read. Source: org.apache.cassandra.cql3.QueryProcessor.validateKey.
func CheckKeys(keys [][]byte) error {
	empty := false
	for _, k := range keys {
		if len(k) > maxKeyBytes {
			return longKey(len(k))
		}
		empty = empty || len(k) == 0
	}
	if empty {
		return cql.Invalidf("Key may not be empty")
	}
	return nil
}

// singleKey returns the partition key if each component has a single value.
func (r *Restrictions) singleKey(env *Env) ([]byte, error) {
	if len(r.partition) == 1 {
		return r.partition[0].keyValue(env)
	}
	var few [4][]byte
	values := few[:0]
	for _, x := range r.partition {
		v, err := x.keyValue(env)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return compositeKey(values)
}

// longKey returns the error for a partition key that is too long.
func longKey(n int) error {
	return cql.Invalidf("Key length of %d is longer than maximum of %d", n, maxKeyBytes)
}

// compositeKey encodes a partition key of several columns. Each column becomes a uint16 length, the value and a zero byte. The total
// length of the values must not exceed the maximum key length. Source: org.apache.cassandra.db.marshal.CompositeType.
func compositeKey(values [][]byte) ([]byte, error) {
	n := 0
	for _, v := range values {
		n += len(v)
	}
	if n > maxKeyBytes {
		return nil, longKey(n)
	}
	return request.JoinKey(values), nil
}

// keyValue returns the single value of a primary key column.
func (x *restriction) keyValue(env *Env) ([]byte, error) {
	c := x.columns[0]
	v, unset, err := x.values[0].items[0].Eval(env)
	if err != nil {
		return nil, err
	}
	return v, checkKeyValue(c, v, unset)
}

// checkKeyValue returns an error for null and unset values.
func checkKeyValue(c *schema.Column, v []byte, unset bool) error {
	switch {
	case unset:
		return cql.Invalidf("Invalid unset value for column %s", c.Name)
	case v == nil:
		return cql.Invalidf("Invalid null value in condition for column %s", c.Name)
	}
	return nil
}

// manyKeys appends all combinations of the components' values.
func (r *Restrictions) manyKeys(dst [][]byte, env *Env) ([][]byte, error) {
	if env.Guard.On(guardrail.CartesianProduct) {
		if err := guardProduct(r.partition, "partition key", env); err != nil {
			return dst, err
		}
	}
	product := [][][]byte{nil}
	for _, x := range r.partition {
		values, err := x.columnValues(env)
		if err != nil {
			return dst, err
		}
		if len(r.partition) == 1 {
			return append(dst, values...), nil
		}
		if len(values)*len(product) > maxCombinations {
			return dst, tooMany(len(values) * len(product))
		}
		if err := env.chargeProduct(product, singles(values)); err != nil {
			return dst, err
		}
		next := make([][][]byte, 0, len(values)*len(product))
		for _, p := range product {
			for _, v := range values {
				next = append(next, append(slices.Clip(p), v))
			}
		}
		if product = next; len(product) == 0 {
			return dst, nil
		}
	}
	for _, p := range product {
		key, err := compositeKey(p)
		if err != nil {
			return dst, err
		}
		dst = append(dst, key)
	}
	return dst, nil
}

func tooMany(n int) error {
	return cql.Invalidf("The cartesian product of the IN restrictions has %d values, more than %d", n, maxCombinations)
}

// columnValues returns the values of a column with an equality or IN restriction, in stored order and without
// duplicates.
func (x *restriction) columnValues(env *Env) ([][]byte, error) {
	c := x.columns[0]
	var values [][]byte
	if x.marker != nil {
		list, err := x.markerValues(env)
		if err != nil {
			return nil, err
		}
		values = list
	} else {
		values = make([][]byte, 0, len(x.values))
		for i := range x.values {
			v, unset, err := x.values[i].items[0].Eval(env)
			if err != nil {
				return nil, err
			}
			if err := checkKeyValue(c, v, unset); err != nil {
				return nil, err
			}
			values = append(values, v)
		}
	}
	for _, v := range values {
		if err := checkKeyValue(c, v, false); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(values, c.Compare)
	return slices.CompactFunc(values, func(a, b []byte) bool { return c.Compare(a, b) == 0 }), nil
}

// markerValues returns the elements of the list bound to IN ?, which can include nulls.
func (x *restriction) markerValues(env *Env) ([][]byte, error) {
	v, unset, err := x.marker.Eval(env)
	switch {
	case err != nil:
		return nil, err
	case unset && x.multi:
		return nil, cql.Invalidf("Invalid unset value for in(%s)", columnList(x.columns, ","))
	case unset:
		return nil, cql.Invalidf("Invalid unset value for column %s", x.columns[0].Name)
	case v == nil && x.multi:
		return nil, cql.Invalidf("Invalid null value for IN restriction")
	case v == nil:
		return nil, cql.Invalidf("Invalid null value for column %s", x.columns[0].Name)
	}
	return types.AllElements(v, 1)
}

// Range returns the token range to read; ok is false if it is empty. Source:
// StatementRestrictions.getPartitionKeyBoundsForTokenRestrictions.
func (r *Restrictions) Range(env *Env) (rng request.KeyRange, ok bool, err error) {
	if r.token == nil {
		return request.KeyRange{Start: request.KeyBound{Open: true}, End: request.KeyBound{Open: true}}, true, nil
	}
	rng, err = r.tokenBounds(env, true)
	if err != nil || rng.Start.Open || rng.End.Open {
		return rng, err == nil, err
	}
	c := rng.Start.Token.Compare(rng.End.Token)
	return rng, c < 0 || c == 0 && rng.Start.Inclusive && rng.End.Inclusive, nil
}

// tokenBounds evaluates the bounds of a restriction on token(). The parameter "ring" is true for a range scan. In a scan the minimum token
// means "no bound", so as an upper bound it stands for the end of the ring. The parameter "ring" is false if the statement lists complete
// keys. Each key's token is then compared with the bounds, and the minimum token has no special meaning.
func (r *Restrictions) tokenBounds(env *Env, ring bool) (rng request.KeyRange, err error) {
	x := r.token
	start, end := x.start, x.end
	if x.kind == isEQ {
		start = &bound{x.values[0], true}
		end = start
	}
	if rng.Start, err = tokenBound(start, env, ring); err != nil {
		return rng, err
	}
	rng.End, err = tokenBound(end, env, ring)
	return rng, err
}

// tokenBound evaluates one bound of a token range.
func tokenBound(b *bound, env *Env, ring bool) (request.KeyBound, error) {
	if b == nil {
		return request.KeyBound{Open: true}, nil
	}
	v, unset, err := b.items[0].Eval(env)
	switch {
	case err != nil:
		return request.KeyBound{}, err
	case unset:
		return request.KeyBound{}, cql.Invalidf("Invalid unset value for column partition key token")
	case v == nil:
		return request.KeyBound{}, cql.Invalidf("Invalid null token value")
	}
	t, ok := env.Partitioner.Decode(v)
	if !ok {
		return request.KeyBound{}, cql.Invalidf("Invalid token value 0x%x", v)
	}
	if ring && t == env.Partitioner.Min() {
		return request.KeyBound{Open: true}, nil
	}
	return request.KeyBound{Token: t, Inclusive: b.inclusive}, nil
}

// inRange reports whether a token is between the bounds of a restriction on token(). If the lower bound exceeds the upper one, the range
// wraps around. Cassandra lets such a range wrap around only for statements that list complete keys. Source:
// org.apache.cassandra.cql3.restrictions.TokenFilter.
func inRange(r *request.KeyRange, t token.Token) bool {
	c := t.Compare(r.Start.Token)
	behind := r.Start.Open || c > 0 || c == 0 && r.Start.Inclusive
	c = t.Compare(r.End.Token)
	before := r.End.Open || c < 0 || c == 0 && r.End.Inclusive
	if !r.Start.Open && !r.End.Open && r.Start.Token.Compare(r.End.Token) > 0 {
		return behind || before
	}
	return behind && before
}

// maxIndexed is the maximum length of an indexed value. Source: SecondaryIndex;
// RowFilter.Expression.validateForIndexing.
const maxIndexed = 1<<16 - 1

// IndexTerm returns the value to look up in the classic secondary index r.Index.
func (r *Restrictions) IndexTerm(env *Env) ([]byte, error) {
	f, err := r.indexTerm.eval(env)
	if err != nil {
		return nil, err
	}
	if err := checkIndexed(&f); err != nil {
		return nil, err
	}
	if f.Op == request.OpMapEntry {
		return request.IndexTerm(f.Key, f.Value), nil
	}
	return f.Value, nil
}

// checkIndexed returns an error for a value that is too long for an index.
func checkIndexed(f *request.Filter) error {
	if len(f.Value) > maxIndexed || len(f.Key) > maxIndexed {
		return cql.Invalidf("Index expression values may not be larger than 64K")
	}
	return nil
}

// indexed reports whether a column has an index.
func (r *Restrictions) indexed(c *schema.Column) bool {
	return slices.ContainsFunc(r.Table.Indexes, func(x *schema.Index) bool { return x.Column == c })
}

// AppendFilters appends the row filters.
func (r *Restrictions) AppendFilters(dst []request.Filter, env *Env) ([]request.Filter, error) {
	return r.appendFilters(dst, r.filters, env)
}

func (r *Restrictions) appendFilters(dst []request.Filter, terms []filterTerm, env *Env) (_ []request.Filter, err error) {
	for i := range terms {
		var f request.Filter
		if terms[i].op == request.OpOr {
			f, err = r.evalEither(&terms[i], env)
		} else {
			f, err = terms[i].eval(env)
		}
		if err == nil && (r.usesIndex || r.joins) && len(f.Value) > maxIndexed && r.indexed(f.Column) {
			err = checkIndexed(&f)
		}
		if err != nil {
			return dst, err
		}
		dst = append(dst, f)
	}
	return dst, nil
}

// eval returns the filter with its values. Source: RowFilter.Expression.validate;
// MultiColumnRestriction.addToRowFilter.
func (f *filterTerm) eval(env *Env) (request.Filter, error) {
	out := request.Filter{Column: f.column, Op: f.op}
	if f.refusal != "" {
		return out, &cql.Error{Code: cql.CodeInvalid, Message: f.refusal}
	}
	if f.values != nil || f.marker != nil {
		return out, f.evalList(env, &out)
	}
	v, unset, err := f.value.Eval(env)
	if err != nil {
		return out, err
	}
	if f.component >= 0 && v != nil {
		v = FieldAt(v, f.component)
	}
	if f.key != nil {
		k, keyUnset, err := f.key.Eval(env)
		switch {
		case err != nil:
			return out, err
		case keyUnset:
			return out, cql.Invalidf("Unsupported unset map key for column %s", f.column.Name)
		case k == nil:
			return out, cql.Invalidf("Unsupported null map key for column %s", f.column.Name)
		case unset:
			return out, cql.Invalidf("Unsupported unset map value for column %s", f.column.Name)
		case v == nil:
			return out, cql.Invalidf("Unsupported null map value for column %s", f.column.Name)
		}
		out.Key, out.Value = k, v
		return out, nil
	}
	switch {
	case unset:
		return out, cql.Invalidf("Unsupported unset value for column %s", f.column.Name)
	case v == nil:
		return out, cql.Invalidf("Unsupported null value for column %s", f.column.Name)
	}
	switch out.Value = v; {
	case f.like != nil:
		return f.likeFilter(v)
	case f.op == request.OpAnalyzed:
		return analyzedFilter(f.analyzed, 0, v)
	case f.op == request.OpTerm:
		out.Value = f.analyzed.Analysis.Term(v)
	case f.op == request.OpLike:
		return out, checkLike(v)
	}
	return out, nil
}

// evalList evaluates the list of an IN. Like Cassandra, it ignores everything after the first null in the list.
func (f *filterTerm) evalList(env *Env, out *request.Filter) error {
	if f.marker != nil {
		x := restriction{columns: []*schema.Column{f.column}, marker: f.marker}
		values, err := x.markerValues(env)
		if f.component >= 0 {
			for i, v := range values {
				values[i] = FieldAt(v, f.component)
			}
		}
		return cmp.Or(err, f.setList(out, values))
	}
	for _, t := range f.values {
		v, unset, err := t.Eval(env)
		if err != nil {
			return err
		}
		if unset {
			return cql.Invalidf("Invalid unset value for column %s", f.column.Name)
		}
		out.Values = append(out.Values, v)
	}
	return f.setList(out, out.Values)
}

func (f *filterTerm) setList(out *request.Filter, values [][]byte) error {
	if out.Values = beforeNull(values); f.strict && len(out.Values) < len(values) {
		return cql.Invalidf("Invalid null value for column %s", f.column.Name)
	}
	return nil
}

// componentTerm is a component of a tuple given as a single value.
type componentTerm struct {
	Term
	component int
}

func (t *componentTerm) Type() *types.Type { return t.Term.Type().Elems[t.component] }

func (t *componentTerm) Eval(env *Env) ([]byte, bool, error) {
	v, unset, err := t.Term.Eval(env)
	return FieldAt(v, t.component), unset, err
}

// beforeNull returns the part of a list before its first null.
func beforeNull(values [][]byte) [][]byte {
	if i := slices.IndexFunc(values, func(v []byte) bool { return v == nil }); i >= 0 {
		return values[:i]
	}
	return values
}

// FieldAt returns the i-th component of a tuple, nil if it is null or missing.
func FieldAt(v []byte, i int) []byte {
	for ; ; i-- {
		field, tail, more, err := types.NextField(v)
		if err != nil || !more {
			return nil
		}
		if i == 0 {
			return field
		}
		v = tail
	}
}
