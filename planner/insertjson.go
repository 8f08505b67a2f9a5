package planner

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// JSONInsert holds the values of INSERT JSON, which are all in one text.
type JSONInsert struct {
	Value Term
	// Columns holds all columns of the table, in the order in which Cassandra decodes their values and detects errors.
	Columns []*schema.Column
	// Unset is true for DEFAULT UNSET: columns that the JSON text omits remain unchanged. Otherwise those columns become null.
	Unset bool
	// This field is the number of bind markers. The values decoded from the JSON text follow the bound values in Env.Values, so the value
	// of Columns[i] is at index base + i.
	base int
}

// jsonTerm is the value of a column in INSERT JSON. Bind stores it after the bound values.
type jsonTerm struct {
	typ   *types.Type
	index int
}

func (t *jsonTerm) Type() *types.Type { return t.typ }

func (t *jsonTerm) Eval(env *Env) ([]byte, bool, error) {
	v := &env.Values[t.index]
	return v.Bytes, v.Unset, nil
}

// insertJSON prepares INSERT JSON, which writes all columns. Source: UpdateStatement.ParsedInsertJson.
func (s *scope) insertJSON(m *ModificationPlan, st *ast.Insert) error {
	v, err := s.term(st.JSON, s.named("[json]", types.TText))
	if err != nil {
		return err
	}
	m.JSON = &JSONInsert{Value: v, Columns: javaOrder(m.Table.AllColumns()), Unset: st.JSONUnset, base: len(s.markers)}
	w := &Restrictions{
		Table: m.Table, partition: make([]*restriction, len(m.Table.PartitionKey)),
		clustering: make([]*restriction, len(m.Table.Clustering)),
	}
	for i, c := range m.JSON.Columns {
		// Like Cassandra, refuse INSERT JSON on a static compact table, whose clustering column is hidden.
		if m.Table.Compact == schema.StaticCompact && c.Kind == schema.Clustering {
			_, err := s.column(c.Name)
			return err
		}
		t := &jsonTerm{c.Type, m.JSON.base + i}
		if !c.IsPrimaryKey() {
			m.put(setTo(c, t))
			continue
		}
		x := &restriction{kind: isEQ, columns: []*schema.Column{c}, values: []tupleValue{{items: []Term{t}}}}
		if err := w.add(x, whereInsert, false); err != nil {
			return err
		}
	}
	m.Where = w
	if err := w.check(whereInsert, whereOptions{}); err != nil {
		return err
	}
	if _, ok := st.JSON.(*ast.Literal); ok {
		// Validate a literal text now instead of at execution.
		_, err = m.JSON.Bind(&Env{Memory: s.env.Memory})
	}
	return err
}

// Bind decodes the JSON text for one execution. It returns an Env that also holds the decoded column values, and the plan's terms must be
// evaluated in that Env. Source: org.apache.cassandra.cql3.Json.parseJson.
func (j *JSONInsert) Bind(env *Env) (*Env, error) {
	text, unset, err := j.Value.Eval(env)
	if err != nil {
		return nil, err
	}
	if text == nil && !unset {
		return nil, errNullJSON
	}
	widest := 0
	for _, c := range j.Columns {
		widest = max(widest, function.FieldsIn(c.Type))
	}
	if err := env.Memory.Take(function.DecodedSize(text, widest)); err != nil {
		return nil, err
	}
	object, err := jsonMap(string(text))
	if err != nil {
		return nil, err
	}
	given, names := columnsOfJSON(object)
	bound := *env
	bound.Values = make([]Value, j.base+len(j.Columns))
	copy(bound.Values, env.Values)
	for i, c := range j.Columns {
		v := &bound.Values[j.base+i]
		decoded, ok := given[c.Name]
		if !ok {
			v.Unset = j.Unset
			continue
		}
		if v.Bytes, err = c.Type.FromJSON(decoded); err != nil {
			if types.KeepsItsText(err) {
				return nil, err
			}
			return nil, cql.Invalidf("Error decoding JSON value for %s: %s", c.Name, err)
		}
		delete(given, c.Name)
	}
	for _, name := range names {
		if _, left := given[name]; left {
			return nil, cql.Invalidf("JSON values map contains unrecognized column: %s", name)
		}
	}
	return &bound, nil
}

// columnsOfJSON returns the values of a JSON object by column name, and the list of these names. Several keys may mean the same column,
// because keys are converted to lower case. A key that needs this conversion then wins over the key with the exact spelling. So the column
// i gets the value 2 in both {"i": 1, "I": 2} and {"I": 2, "i": 1}. Source: JsonUtils.handleCaseSensitivity.
func columnsOfJSON(o *types.JSONObject) (given map[string]any, names []string) {
	given = make(map[string]any, len(o.Keys))
	for i, key := range o.Keys {
		if types.JSONName(key) == key {
			given[key] = o.Values[i]
			names = append(names, key)
		}
	}
	for i, key := range o.Keys {
		if name := types.JSONName(key); name != key {
			given[name] = o.Values[i]
			names = append(names, name)
		}
	}
	return given, names
}

// javaOrder sorts columns in the iteration order of a Java HashMap whose keys are their names as byte buffers.
func javaOrder(columns []*schema.Column) []*schema.Column {
	buckets := uint32(16)
	for len(columns) > int(buckets)*3/4 {
		buckets *= 2
	}
	bucket := func(c *schema.Column) uint32 {
		h := uint32(1)
		for i := len(c.Name) - 1; i >= 0; i-- {
			h = 31*h + uint32(int32(int8(c.Name[i])))
		}
		return (h ^ h>>16) & (buckets - 1)
	}
	slices.SortStableFunc(columns, func(a, b *schema.Column) int { return int(bucket(a)) - int(bucket(b)) })
	return columns
}

// errNullJSON is the error for INSERT JSON with null.
var errNullJSON = cql.Invalidf("Got null for INSERT JSON values")

// jsonMap decodes a text that must be a JSON object.
func jsonMap(text string) (*types.JSONObject, error) {
	refuse := func(why string) (*types.JSONObject, error) {
		return nil, cql.Invalidf("Could not decode JSON string as a map: %s. (String was: %s)", why, text)
	}
	decoded, err := types.DecodeJSON(text)
	if bad, ok := errors.AsType[*types.JSONError](err); ok {
		return refuse(bad.JavaError())
	}
	const mismatch = "com.fasterxml.jackson.databind.exc.MismatchedInputException: "
	what := ""
	switch v := decoded.(type) {
	case nil:
		return nil, errNullJSON
	case *types.JSONObject:
		return v, nil
	case string:
		return refuse(mismatch + "Cannot construct instance of `java.util.LinkedHashMap` (although at least one Creator " +
			"exists): no String-argument constructor/factory method to deserialize from String value ('" + v + "')" + jsonStart(text))
	case []any:
		what = "Array value (token `JsonToken.START_ARRAY`)"
	case bool:
		what = "Boolean value (token `JsonToken.VALUE_" + strings.ToUpper(strconv.FormatBool(v)) + "`)"
	case int64, *big.Int:
		what = "Integer value (token `JsonToken.VALUE_NUMBER_INT`)"
	default:
		what = "Floating-point value (token `JsonToken.VALUE_NUMBER_FLOAT`)"
	}
	return refuse(mismatch + "Cannot deserialize value of type `java.util.LinkedHashMap<java.lang.Object,java.lang.Object>` from " +
		what + jsonStart(text))
}

// jsonStart returns the position of the first value in text, as printed by Cassandra's decoder.
func jsonStart(text string) string {
	blank := text[:len(text)-len(strings.TrimLeft(text, " \t\r\n"))]
	line := strings.Count(blank, "\n")
	column := len(blank) - strings.LastIndexByte(blank, '\n')
	return fmt.Sprintf("\n at [Source: REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: %d, column: %d]",
		line+1, column)
}
