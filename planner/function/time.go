package function

import (
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// dayMillis is the number of milliseconds in a day.
const dayMillis = 24 * 60 * 60 * 1000

// timeFunctions returns the functions for the current time and for conversions between time types. Source: TimeFcts,
// UuidFcts.
func timeFunctions() []*Function {
	var all []*Function
	add := func(f *Function, old string) {
		all = append(all, f)
		if old != "" {
			g := *f
			g.Name = old
			all = append(all, &g)
		}
	}
	add(clock("now", types.TTimeuuid, nowTimeuuid), "")
	add(clock("current_timeuuid", types.TTimeuuid, nowTimeuuid), "currenttimeuuid")
	add(clock("current_timestamp", types.TTimestamp, func(env *Env) []byte { return types.AppendInt64(nil, env.NowMillis()) }),
		"currenttimestamp")
	add(clock("current_date", types.TDate, func(env *Env) []byte { return dateOf(env.NowMillis()) }), "currentdate")
	add(clock("current_time", types.TTime, func(env *Env) []byte {
		return types.AppendInt64(nil, modulo(env.NowMillis(), dayMillis)*int64(time.Millisecond))
	}), "currenttime")
	add(clock("uuid", types.TUUID, func(env *Env) []byte {
		u := types.NewUUID(env.Random())
		return u[:]
	}), "")

	add(fromMillis("min_timeuuid", types.TTimestamp, types.TTimeuuid, func(ms int64) []byte {
		u := types.MinTimeuuid(types.NearestTimeuuidMillis(ms))
		return u[:]
	}), "mintimeuuid")
	add(fromMillis("max_timeuuid", types.TTimestamp, types.TTimeuuid, func(ms int64) []byte {
		u := types.MaxTimeuuid(types.NearestTimeuuidMillis(ms))
		return u[:]
	}), "maxtimeuuid")
	for _, t := range list(types.TTimeuuid, types.TTimestamp) {
		add(monotonic(toDate(t)), "todate")
	}
	for _, t := range list(types.TTimeuuid, types.TDate) {
		add(monotonic(fromMillis("to_timestamp", t, types.TTimestamp, timestampOf)), "totimestamp")
	}
	for _, t := range list(types.TTimeuuid, types.TTimestamp, types.TDate) {
		add(monotonic(fromMillis("to_unix_timestamp", t, types.TBigint, timestampOf)), "tounixtimestamp")
	}
	return all
}

// clock returns a CQL function without arguments, such as now(), whose result can differ from call to call.
func clock(name string, ret *types.Type, f func(env *Env) []byte) *Function {
	return &Function{Name: name, Return: ret, Call: func(env *Env, _ [][]byte) ([]byte, error) { return f(env), nil }}
}

// nowTimeuuid implements now().
func nowTimeuuid(env *Env) []byte {
	u := env.Timeuuid()
	return u[:]
}

// monotonic marks f as monotonic and returns it.
func monotonic(f *Function) *Function {
	f.Monotonic = true
	return f
}

// fromMillis returns a CQL function that takes a timeuuid, timestamp or date. That function converts its argument to Unix milliseconds and
// passes them to f.
func fromMillis(name string, from, to *types.Type, f func(ms int64) []byte) *Function {
	return scalar(name, list(from), to, func(args [][]byte) ([]byte, error) { return f(millisOf(from, args[0])), nil })
}

// millisOf returns a timeuuid, timestamp or date in Unix milliseconds.
func millisOf(t *types.Type, v []byte) int64 {
	switch t.Kind {
	case types.Timeuuid:
		return types.TimeuuidMillis(v)
	case types.Date:
		return int64(types.Days(v)) * dayMillis
	}
	return types.Int64(v)
}

// dateOf returns the date for Unix milliseconds. Deviation: before 1970, Cassandra rounds a partial day to the next one.
func dateOf(ms int64) []byte { return types.AppendDate(nil, int32(floorDiv(ms, dayMillis))) }

// isDate reports whether the type date reaches a time in Unix milliseconds.
func isDate(ms int64) bool { return fits(types.TInt, floorDiv(ms, dayMillis)) }

// toDate returns the function to_date for a timeuuid or a timestamp.
func toDate(from *types.Type) *Function {
	const name = "to_date"
	return scalar(name, list(from), types.TDate, func(args [][]byte) ([]byte, error) {
		ms := millisOf(from, args[0])
		if !isDate(ms) {
			return nil, cql.FunctionError("system", name, []string{from.String()}, outOfRange(types.TDate))
		}
		return dateOf(ms), nil
	})
}

// outOfRange says that a time does not fit the type t.
func outOfRange(t *types.Type) string { return "The result does not fit the type " + t.String() }

// timestampOf returns the timestamp or bigint for Unix milliseconds.
func timestampOf(ms int64) []byte { return types.AppendInt64(nil, ms) }

// floorDiv returns a/b rounded down. b must be positive.
func floorDiv(a, b int64) int64 {
	if a%b < 0 {
		return a/b - 1
	}
	return a / b
}

// modulo returns a mod b in [0, b). b must be positive.
func modulo(a, b int64) int64 {
	m := a % b
	if m < 0 {
		m += b
	}
	return m
}

// addDuration adds d to a time in Unix milliseconds, or subtracts d if the sign is -1. It applies the months first, then the days, and
// then the nanoseconds. If the target month is too short, its last day is used. The second result says whether the sum fits into 64 bits.
// Source: org.apache.cassandra.cql3.Duration.addTo.
func addDuration(ms int64, d types.DurationValue, sign int64) (int64, bool) {
	step := sign * (int64(d.Days)*dayMillis + d.Nanos/int64(time.Millisecond))
	if d.Months != 0 {
		// Any number of months is less than 2^63 ms, so this difference is right even if addMonths has wrapped around.
		step += addMonths(ms, sign*int64(d.Months)) - ms
	}
	return addExact(ms, step)
}

// addMonths moves a time by the given number of months, and keeps the day of the month and the time of day. If the target month is too
// short, its last day is used. Deviation: Cassandra treats dates before October 1582 as Julian here.
func addMonths(ms, months int64) int64 {
	t := time.UnixMilli(ms).UTC()
	month := int64(t.Month()) - 1 + months
	year := t.Year() + int(floorDiv(month, 12))
	first := time.Date(year, time.Month(modulo(month, 12)+1), 1, 0, 0, 0, 0, time.UTC)
	day := min(t.Day(), first.AddDate(0, 1, -1).Day())
	return first.UnixMilli() + int64(day-1)*dayMillis + modulo(ms, dayMillis)
}
