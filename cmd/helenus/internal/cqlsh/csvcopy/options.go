package csvcopy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/client/display"
)

// The names of the options, for completion.
var (
	CommonOptions = strings.Fields(`BOOLSTYLE CONFIGFILE DATETIMEFORMAT DECIMALSEP DELIMITER ENCODING ESCAPE HEADER MAXATTEMPTS NULL
		NUMPROCESSES QUOTE RATEFILE REPORTFREQUENCY THOUSANDSSEP`)
	FromOptions = strings.Fields("CHUNKSIZE ERRFILE INGESTRATE MAXBATCHSIZE MAXINSERTERRORS MAXPARSEERRORS MAXROWS SKIPCOLS SKIPROWS TTL ZONES")
	ToOptions   = strings.Fields("BEGINTOKEN DOUBLEPRECISION ENDTOKEN FLOATPRECISION MAXOUTPUTSIZE MAXREQUESTS PAGESIZE PAGETIMEOUT")
)

// pythonOptions lists the COPY options that only tune the processes and the driver of Cassandra's Python cqlsh.
var pythonOptions = []string{"childtimeout", "maxbackoffattempts", "maxinflightmessages", "maxpendingchunks", "minbatchsize", "preparedstatements"}

// maxChunk is the highest number of rows in a chunk. The requests of a chunk are sent at once on one connection, which has only this many
// stream ids.
const maxChunk = 1 << 15

// options holds the options of both COPY TO and COPY FROM, as in cqlsh. A negative limit means no limit.
type options struct {
	csvtext.Dialect
	format                  display.Format
	zones                   valuetext.Zones
	header                  bool
	encoding                encoding.Encoding // nil for UTF-8
	processes, attempts     int
	reportEvery             time.Duration
	rateFile, errFile       string
	pageSize, requests      int
	pageWait, writeWait     time.Duration
	begin, end              *big.Int // nil for the ends of the ring
	rowsPerFile             int
	chunkSize, batchSize    int
	rate, ttl               int
	skipRows, maxRows       int
	skipColumns             []string
	parseErrors, sendErrors int
}

// The type "given" parses the options of a COPY command. It holds the options that are not parsed yet, and the first error.
type given struct {
	values map[string]string
	err    error
}

func (g *given) text(name, fallback string) string {
	value, ok := g.values[name]
	if delete(g.values, name); !ok {
		return fallback
	}
	return value
}

func (g *given) check(ok bool, name, value, wanted string) {
	if !ok && g.err == nil {
		g.err = fmt.Errorf("The COPY option %s takes %s, not %s", strings.ToUpper(name), wanted, display.Quote(value))
	}
}

func (g *given) number(name string, fallback, least int) int {
	text := g.text(name, strconv.Itoa(fallback))
	n, err := strconv.Atoi(text)
	g.check(err == nil && n >= least, name, text, "a whole number from "+strconv.Itoa(least))
	return n
}

func (g *given) seconds(name string, fallback float64) time.Duration {
	text := g.text(name, fmt.Sprint(fallback))
	x, err := strconv.ParseFloat(text, 64)
	g.check(err == nil && x > 0, name, text, "a number of seconds")
	return time.Duration(min(max(x, 0.001), math.MaxInt32) * float64(time.Second))
}

func (g *given) char(name, fallback string) string {
	text := strings.Replace(g.text(name, fallback), `\t`, "\t", 1)
	g.check(utf8.RuneCountInString(text) == 1 && !strings.ContainsAny(text, "\r\n"), name, text, "one character")
	return text
}

func (g *given) token(name string) *big.Int {
	text := g.text(name, "")
	n, ok := new(big.Int).SetString(text, 10)
	g.check(ok || text == "", name, text, "a whole number")
	return n
}

func (g *given) encoding() encoding.Encoding {
	text := g.text("encoding", "utf8")
	e, ok := csvtext.Encoding(text)
	g.check(ok, "encoding", text, "utf8, utf16 or the name of a code page, such as cp1252")
	return e
}

// read sets the options from j.Options, and returns the names in j.Options that it does not know.
func (o *options) read(j *Job) (unknown []string, err error) {
	g := &given{values: maps.Clone(j.Options)}
	o.Dialect = csvtext.NewDialect(g.char("delimiter", ","), g.char("quote", `"`), g.char("escape", `\`))
	header := strings.ToLower(g.text("header", "false"))
	g.check(header == "true" || header == "false", "header", header, "true or false")
	o.header, o.encoding = header == "true", g.encoding()

	styles := g.text("boolstyle", "True,False")
	yes, no, _ := strings.Cut(styles, ",")
	_, roundsFloats := g.values["floatprecision"]
	_, roundsDoubles := g.values["doubleprecision"]
	o.format = display.Format{
		ExactFloats: !roundsFloats, ExactDoubles: !roundsDoubles,
		Data: true, Zone: time.UTC, TimeFormat: g.text("datetimeformat", j.TimeFormat), Null: g.text("null", ""),
		FloatPrecision: min(g.number("floatprecision", 5, 0), 100), DoublePrecision: min(g.number("doubleprecision", 12, 0), 100),
		True: strings.TrimSpace(yes), False: strings.TrimSpace(no), DecimalSep: cmp.Or(g.text("decimalsep", ""), "."), ThousandsSep: g.text("thousandssep", ""),
	}
	f := &o.format
	g.check(f.True != "" && f.False != "" && !strings.EqualFold(f.True, f.False) && !strings.Contains(no, ","), "boolstyle", styles, "two words, such as 'yes,no'")

	regions := g.text("zones", "")
	o.zones, err = valuetext.ParseZones(regions)
	g.check(err == nil, "zones", regions, "regions such as 'America/Chicago, Europe/London'")

	o.processes = min(g.number("numprocesses", min(max(runtime.GOMAXPROCS(0)-1, 1), 16), 1), 64)
	o.attempts, o.reportEvery = g.number("maxattempts", 5, 1), g.seconds("reportfrequency", 0.25)
	o.rateFile, o.errFile = g.text("ratefile", ""), g.text("errfile", "import_"+j.Keyspace+"_"+j.Table+".err")

	o.pageSize, o.requests = min(g.number("pagesize", 1000, 1), math.MaxInt32), min(g.number("maxrequests", 6, 1), 64)
	o.pageWait = g.seconds("pagetimeout", max(10, float64(o.pageSize)/100))
	o.begin, o.end, o.rowsPerFile = g.token("begintoken"), g.token("endtoken"), g.number("maxoutputsize", -1, -1)

	o.chunkSize, o.batchSize = min(g.number("chunksize", 5000, 1), maxChunk), g.number("maxbatchsize", 20, 1)
	o.writeWait, o.rate, o.ttl = g.seconds("requesttimeout", 60), g.number("ingestrate", -1, -1), g.number("ttl", -1, -1)
	o.skipRows, o.maxRows = g.number("skiprows", 0, 0), g.number("maxrows", -1, -1)
	o.parseErrors, o.sendErrors = g.number("maxparseerrors", -1, -1), g.number("maxinserterrors", 1000, -1)
	for name := range strings.SplitSeq(g.text("skipcols", ""), ",") {
		o.skipColumns = append(o.skipColumns, strings.TrimSpace(name))
	}

	for _, name := range pythonOptions {
		if g.text(name, "") != "" {
			fmt.Fprintf(j.Stderr, "Warning: the COPY option %s has no effect in this cqlsh.\n", strings.ToUpper(name))
		}
	}
	switch {
	case g.err != nil:
	case o.Delimiter == o.Quote || o.Delimiter == o.Escape:
		g.err = errors.New("DELIMITER must differ from QUOTE and ESCAPE")
	case f.DecimalSep == f.ThousandsSep:
		g.err = errors.New("DECIMALSEP must differ from THOUSANDSSEP")
	}
	return slices.Sorted(maps.Keys(g.values)), g.err
}
