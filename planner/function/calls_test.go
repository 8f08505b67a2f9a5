package function

import (
	"encoding/hex"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// parseTypes parses class names separated by semicolons.
func parseTypes(t *testing.T, s string) []*types.Type {
	t.Helper()
	var all []*types.Type
	for _, name := range splitTop(s) {
		typ, err := types.ParseJavaName(name)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		all = append(all, typ)
	}
	return all
}

// splitTop splits s at semicolons. There are none inside parentheses.
func splitTop(s string) []string {
	if s == "" {
		return nil
	}
	return strings.Split(s, ";")
}

// parseValues parses values such as x00ff and null, separated by commas.
func parseValues(t *testing.T, s string) [][]byte {
	t.Helper()
	var all [][]byte
	if s == "" {
		return nil
	}
	for v := range strings.SplitSeq(s, ",") {
		if v == "null" {
			all = append(all, nil)
			continue
		}
		b, err := hex.DecodeString(v[1:])
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, b)
	}
	return all
}

// typed returns an argument with a known type.
func typed(t *types.Type) Arg {
	return Arg{Text: t.String, Type: t, Assignable: func(to *types.Type) types.Assignability { return to.AssignableFrom(t) }}
}

// exact returns the function with a name and exactly these argument types.
func exact(t *testing.T, name string, args []*types.Type) *Function {
	t.Helper()
	for _, f := range natives()[name] {
		same := len(f.Args) == len(args)
		for i := range f.Args {
			same = same && f.Args[i].Equal(args[i])
		}
		if same {
			return f
		}
	}
	if f := factories[name]; f != nil {
		var list []Arg
		for _, a := range args {
			list = append(list, typed(a))
		}
		fn, err := f.create(name, list, nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return fn
	}
	t.Fatalf("there is no %s of %v", name, args)
	return nil
}

// outcome prints a result in the format of the recorded files.
func outcome(t *testing.T, f *Function, v []byte, err error) string {
	if err == nil {
		value := "null"
		if v != nil && (f.Return.Kind == types.Float && types.Float32(v) != types.Float32(v) ||
			f.Return.Kind == types.Double && types.Float64(v) != types.Float64(v)) {
			value = "NaN" // its sign depends on the processor
		} else if v != nil {
			value = "x" + hex.EncodeToString(v)
		}
		return "ok " + strings.ReplaceAll(f.Return.JavaName(), "org.apache.cassandra.db.marshal.", "") + " " + value
	}
	e, ok := errors.AsType[*cql.Error](err)
	if !ok {
		t.Fatalf("%v is not a *cql.Error", err)
	}
	switch e.Code {
	case cql.CodeFunctionFailure:
		return "fail " + e.Message
	case cql.CodeServer:
		return "server " + strings.NewReplacer("java.lang.", "").Replace(e.Message)
	}
	return "err " + e.Message
}

// nans removes the signs of recorded NaNs.
var nans = strings.NewReplacer(
	"FloatType xffc00000", "FloatType NaN", "FloatType x7fc00000", "FloatType NaN",
	"DoubleType xfff8000000000000", "DoubleType NaN", "DoubleType x7ff8000000000000", "DoubleType NaN",
)

// wrongAverages maps the values of which Cassandra's average is wrong to the right result.
var wrongAverages = map[string]string{
	"x0000000001,x0000000002,x0000000002,x0000000003":                                   "ok DecimalType x0000000002",      // 1, 2, 2 and 3 give 2, not 1
	"x00000004000000050000000001000000050000000002000000050000000002000000050000000003": "ok DecimalType x0000000002",      // the same as a list
	"x0000000201,x0000000001,x0000000105":                                               "ok DecimalType x0000000232",      // 0.01, 1 and 0.5 give 0.50, not 0.51
	"x7fee42d130773b76,x7fee42d130773b76,xffee42d130773b76":                             "ok DoubleType x7fd42c8b75a4d24f", // 1.7e308 / 3 is not 6e307
}

// wrongDates maps the timestamps before 1970 that Cassandra puts into the next day to their right dates.
var wrongDates = map[string]string{
	"xffffffffffffffff": "ok SimpleDateType x7fffffff", // 1969-12-31 23:59:59.999
	"xfffffffffad9a3ff": "ok SimpleDateType x7ffffffe", // 1969-12-30 23:59:59.999
}

// TestCallsGolden compares the results of functions with those of Cassandra 5.0.6. Each line has the kind, the name,
// the class names of the arguments, the values and the result.
func TestCallsGolden(t *testing.T) {
	data, err := os.ReadFile("testdata/calls.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		field := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		field[4] = nans.Replace(field[4])
		if right, wrong := wrongAverages[field[3]]; wrong && strings.HasSuffix(field[1], "avg") {
			field[4] = right
		}
		if right, wrong := wrongDates[field[3]]; wrong && strings.HasSuffix(field[1], "_date") && field[2] == "TimestampType" {
			field[4] = right
		}
		f := exact(t, field[1], parseTypes(t, field[2]))
		values := parseValues(t, field[3])
		var v []byte
		if field[0] == "call" {
			v, err = f.Call(nil, values)
		} else {
			a := f.New()
			for _, x := range values {
				if err := a.Add([][]byte{x}); err != nil {
					t.Fatal(err)
				}
			}
			v, err = a.Result()
		}
		if isOverflow(err) && wrapsInCassandra(t, f, values) {
			continue
		}
		if got := outcome(t, f, v, err); got != field[4] {
			t.Errorf("%s(%s) of %s is %q, want %q", field[1], field[2], field[3], got, field[4])
		}
	}
}

// TestMathGolden compares exp, log and log10 of decimals and varints with recorded results. It compares numbers,
// because trailing zeros differ, and only 31 digits, because the last one may be rounded differently.
func TestMathGolden(t *testing.T) {
	data, err := os.ReadFile("testdata/math.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(data)) {
		field := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		f := exact(t, field[1], parseTypes(t, field[2]))
		v, err := f.Call(nil, parseValues(t, field[3]))
		got := outcome(t, f, v, err)
		if got == field[4] {
			continue
		}
		want, ok := strings.CutPrefix(field[4], "ok DecimalType ")
		if !ok || err != nil {
			t.Errorf("%s of %s is %q, want %q", field[1], field[3], got, field[4])
			continue
		}
		a, _ := types.ParseDecimalBytes(v)
		b, _ := types.ParseDecimalBytes(parseValues(t, want)[0])
		diff := addDecimals(a, negated(b))
		if diff.Unscaled.Sign() != 0 && placeOf(diff) > placeOf(b)-mathDigits+1 {
			t.Errorf("%s of %s is %s, want %s", field[1], field[3], a.AppendText(nil), b.AppendText(nil))
		}
	}
}
