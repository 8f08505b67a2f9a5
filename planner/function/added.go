package function

import (
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Added looks up a name among the functions that only the dialect 6.0 has. It returns the overloads with that name, which the caller
// passes to Resolve as candidates. Source: LengthFcts and FormatFcts of Cassandra 6.0.
func Added(ks, name string, args []Arg, receiver *types.Type) ([]*Function, error) {
	if ks != "" && ks != "system" {
		return nil, nil
	}
	switch name {
	case "length":
		return []*Function{measure(name, types.TText, Length)}, nil
	case "octet_length":
		all := sliceutil.Append(nil, measured, func(t *types.Type) *Function { return measure(name, t, func(v []byte) int { return len(v) }) })
		if len(args) == 1 && args[0].Type == types.TTinyint {
			// A hex constant such as 0x0102 has the default type tinyint, so this code cannot distinguish it from a real tinyint. The
			// overload for blob accepts both.
			return all[:1], nil
		}
		return all, nil
	}
	if q := quantities[name]; q != nil {
		f, err := q.factory().create(name, args, receiver)
		if err != nil {
			return nil, err
		}
		return []*Function{f}, nil
	}
	return nil, nil
}

var measured = append(list(types.TBlob, types.TAscii, types.TBoolean, types.TDate, types.TDuration, types.TInet, types.TText, types.TTime, types.TTimestamp,
	types.TTimeuuid, types.TUUID), numbers...)

func measure(name string, t *types.Type, of func([]byte) int) *Function {
	call := func(_ *Env, args [][]byte) ([]byte, error) {
		if args[0] == nil {
			return nil, nil
		}
		return types.AppendInt32(nil, int32(of(args[0]))), nil
	}
	return &Function{Name: name, Args: list(t), Return: types.TInt, Call: call, Pure: true}
}

// Length returns the length of a text as Java counts it, in UTF-16 units.
func Length(text []byte) int {
	n := utf8.RuneCount(text)
	for _, b := range text {
		if b >= 0xf0 { // this byte begins a character that takes two UTF-16 units
			n++
		}
	}
	return n
}

// quantity describes the units of the values that format_bytes or format_time prints.
type quantity struct {
	// The slice "units" is sorted from the largest unit to the smallest. The field "base" is the unit to assume if the call names no unit
	// for its value.
	units []unit
	base  unit
	// This flag says how to print a value that is exactly the size of the next larger unit, such as 1024 bytes. If the flag is set, the
	// value stays in the smaller unit.
	above   bool
	unknown string
}

type unit struct {
	symbol string
	size   float64
}

var quantities = map[string]*quantity{
	"format_bytes": {
		units: []unit{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}, base: unit{"B", 1}, above: true,
		unknown: "Unsupported data storage unit: %s. Supported units are: B, KiB, MiB, GiB",
	},
	"format_time": {
		units: []unit{{"d", 864e11}, {"h", 36e11}, {"m", 6e10}, {"s", 1e9}, {"ms", 1e6}, {"us", 1e3}, {"ns", 1}}, base: unit{"ms", 1e6},
		unknown: "Unsupported time unit: %s. Supported units are: ns, us, ms, s, m, h, d",
	},
}

func (q *quantity) factory() *factory {
	const takes = "[int|tinyint|smallint|bigint|varint|ascii|text]"
	value := param{name: takes, want: "an argument of type " + takes, fallback: types.TInt, sameAs: -1, accepts: func(t *types.Type) bool {
		return t.IsInteger() || t.IsString()
	}}
	symbol := param{name: "[ascii]", want: "an argument of type ascii", fallback: types.TAscii, sameAs: -1, accepts: (*types.Type).IsString}
	return &factory{params: []param{value, symbol, symbol}, optional: 2, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		call := func(_ *Env, values [][]byte) ([]byte, error) {
			if isNull(args[0], values[0]) {
				return nil, nil
			}
			if slices.ContainsFunc(values, func(v []byte) bool { return v == nil }) {
				return nil, cql.Invalidf("none of the arguments may be null")
			}
			n, err := amount(args[0], values[0])
			if err != nil {
				return nil, err
			}
			return q.format(float64(n), values[1:])
		}
		return &Function{Name: name, Args: args, Return: types.TText, Call: call, Pure: true}, nil
	}}
}

func amount(t *types.Type, v []byte) (int64, error) {
	text := string(t.AppendText(nil, v[:min(len(v), 100)]))
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		return 0, cql.Invalidf("unable to convert string '%s' to a value of type long", text)
	case n < 0:
		return 0, cql.Invalidf("value must be non-negative")
	}
	return n, nil
}

// This method prints the quantity n. The slice "symbols" holds up to two unit symbols. With two, symbols[0] is the unit of n and
// symbols[1] is the unit to print. A single symbol is the unit to print. With no symbol, a unit that fits n is chosen.
func (q *quantity) format(n float64, symbols [][]byte) ([]byte, error) {
	from, to := q.base, q.base
	for _, u := range slices.Backward(q.units) {
		if ratio := u.size / from.size; len(symbols) == 0 && ratio > 1 && (n > ratio || n == ratio && !q.above) {
			to = u
		}
	}
	for i, symbol := range symbols {
		at := slices.IndexFunc(q.units, func(u unit) bool { return strings.EqualFold(u.symbol, string(symbol)) })
		if at < 0 {
			return nil, cql.Invalidf(q.unknown, symbol)
		}
		if to = q.units[at]; i == 0 && len(symbols) == 2 {
			from = to
		}
		if !q.above {
			to.symbol = string(symbol)
		}
	}
	v := n * (from.size / to.size)
	if len(symbols) == 0 {
		v = n / (to.size / from.size)
	}
	text := strconv.FormatFloat(v, 'f', -1, 64)
	// A number below 2^52 may have a fraction. It is rounded half up to two decimals, as in Java.
	if v < 1<<52 {
		text = strings.TrimSuffix(strings.TrimRight(new(big.Rat).SetFloat64(v).FloatString(2), "0"), ".")
	}
	return []byte(text + " " + to.symbol), nil
}
