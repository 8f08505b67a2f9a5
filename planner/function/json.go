package function

import (
	"bytes"
	"errors"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
)

// jsonFactories returns to_json and from_json. Source: ToJsonFct, FromJsonFct.
func jsonFactories() map[string]*factory {
	to := &factory{params: []param{anyParam()}, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		call := func(_ *Env, values [][]byte) ([]byte, error) {
			if isNull(args[0], values[0]) {
				return []byte("null"), nil
			}
			return args[0].AppendJSON(nil, values[0]), nil
		}
		cost := func(values [][]byte) int { return PrintedSize(args[0], values[0]) }
		return &Function{Name: name, Args: args, Return: types.TText, Call: call, cost: cost, Pure: true}, nil
	}}
	from := &factory{params: []param{fixedParam("text", types.TText)}, make: makeFromJSON}
	return map[string]*factory{"to_json": to, "tojson": to, "from_json": from, "fromjson": from}
}

// makeFromJSON returns the function from_json for the result type "receiver", which is the type that the call's context expects.
func makeFromJSON(name string, _ []*types.Type, receiver *types.Type) (*Function, error) {
	if receiver == nil {
		return nil, cql.Invalidf("%s() cannot be used in the selection clause of a SELECT statement", name)
	}
	call := func(_ *Env, values [][]byte) ([]byte, error) {
		if values[0] == nil {
			return nil, nil
		}
		text := string(values[0])
		decoded, err := types.DecodeJSON(text)
		if bad, ok := errors.AsType[*types.JSONError](err); ok {
			return nil, jsonFailure("execution of 'system.from_json[text]' failed: Could not decode JSON string '" + text + "': " +
				bad.JavaError())
		}
		v, err := receiver.FromJSON(decoded)
		if bad, ok := errors.AsType[*cql.Error](err); ok && bad.Code == cql.CodeInvalid && !types.KeepsItsText(err) {
			return nil, jsonFailure("org.apache.cassandra.serializers.MarshalException: " + bad.Message)
		}
		return v, err
	}
	fields := FieldsIn(receiver)
	cost := func(values [][]byte) int { return DecodedSize(values[0], fields) }
	// The function is always named from_json, even if the call uses the old spelling fromjson. Cassandra's messages do the same.
	return &Function{Name: "from_json", Args: list(types.TText), Return: receiver, Call: call, cost: cost, Pure: true}, nil
}

// PrintedSize estimates the memory needed to print a value as JSON. It allows for the growth of the buffer.
func PrintedSize(t *types.Type, v []byte) int { return 2 * t.Measure(v).JSON }

// DecodedSize estimates the memory for decoding a JSON text into values. A user type takes memory even for the fields that a JSON object
// omits. So the parameter "fields" gives the largest number of fields in any user type that the text may contain.
func DecodedSize(text []byte, fields int) int {
	const itemBytes, objectBytes = 96, 512
	items := bytes.Count(text, []byte(",")) + bytes.Count(text, []byte("["))
	return 4*len(text) + ram.Times(items, itemBytes) + ram.Times(bytes.Count(text, []byte("{")), objectBytes+8*fields)
}

// FieldsIn returns the largest number of fields of any user type within t.
func FieldsIn(t *types.Type) int {
	n := len(t.Fields)
	for _, e := range t.Elems {
		n = max(n, FieldsIn(e))
	}
	return n
}

// jsonFailure returns the error of from_json.
func jsonFailure(what string) *cql.Error {
	return cql.FunctionError("system", "from_json", []string{"text"}, what)
}
