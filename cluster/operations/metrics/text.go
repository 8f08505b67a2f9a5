package metrics

import (
	"bufio"
	"math"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/internal/latency"
)

// ContentType is the HTTP content type of the output of Write.
const ContentType = "text/plain; version=0.0.4; charset=utf-8"

// writer writes metric families in Prometheus's text format. Each list of labels that is passed to its methods must begin with a comma.
// Only the labels in writer.common have no leading comma, because they are written first.
type writer struct {
	out    *bufio.Writer // keeps the first error
	jmx    bool
	common string // the labels of every series
	family string // the name of the last header
	line   []byte
}

func (w *writer) pick(exporter, jmx string) string {
	if w.jmx {
		return jmx
	}
	return exporter
}

var escaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

func label(name, value string) string {
	return "," + name + `="` + escaper.Replace(strings.ToValidUTF8(value, "\uFFFD")) + `"`
}

// This method writes the HELP and TYPE lines of a metric family, unless that family is already the current one. The parameter "kind" is
// the type. If the suffix of the name suggests a different type, the family is declared as untyped.
func (w *writer) header(name, kind, help string) {
	if name == w.family {
		return
	}
	if strings.HasSuffix(name, "_total") != (kind == "counter") || strings.HasSuffix(name, "_count") {
		kind = "untyped"
	}
	w.family = name
	_, _ = w.out.WriteString("# HELP " + name + " " + help + "\n# TYPE " + name + " " + kind + "\n")
}

// sample writes one sample of the current metric family. It writes nothing if v is NaN.
func (w *writer) sample(suffix, labels, more, quantile string, v float64) {
	if math.IsNaN(v) {
		return
	}
	b := append(append(append(w.line[:0], w.family...), suffix...), '{')
	b = append(append(append(append(b, labels...), more...), quantile...), '}', ' ')
	if n := int64(v); float64(n) == v {
		b = strconv.AppendInt(b, n, 10)
	} else {
		b = strconv.AppendFloat(b, v, 'g', -1, 64)
	}
	w.line = append(b, '\n')
	_, _ = w.out.Write(w.line)
}

var quantileLabels = [len(Quantiles)]string{`,quantile="0.5"`, `,quantile="0.75"`, `,quantile="0.95"`, `,quantile="0.99"`}

// This type writes metric families that have one series for each item, such as each table. Its methods take two names for a family, both
// without the prefix: "exporter" for cassandra-exporter, and "jmx" for the JMX exporter. An empty name leaves the family out of that
// naming scheme. A name may be followed by more labels, each after a comma.
type group[T any] struct {
	*writer
	prefix string
	items  []T
	labels []string
}

func groupOf[T any](w *writer, prefix string, items []T, labels func(*T) string) group[T] {
	g := group[T]{w, prefix, items, make([]string, len(items))}
	for i := range items {
		if g.labels[i] = w.common; labels != nil {
			g.labels[i] += labels(&items[i])
		}
	}
	return g
}

func (g group[T]) each(exporter, jmx, kind, help string, f func(item *T, labels, more string)) {
	full := g.pick(exporter, jmx)
	name, _, _ := strings.Cut(full, ",")
	if name == "" || len(g.items) == 0 {
		return
	}
	g.header(g.prefix+name, kind, help)
	for i := range g.items {
		f(&g.items[i], g.labels[i], full[len(name):])
	}
}

func (g group[T]) number(exporter, jmx, kind, help string, of func(*T) float64) {
	g.each(exporter, jmx, kind, help, func(x *T, labels, more string) { g.sample("", labels, more, "", of(x)) })
}

func (g group[T]) ratio(exporter, jmx, help string, of func(*T) float64) {
	g.number(exporter, jmx, "gauge", help, of)
}

func (g group[T]) gauge(exporter, jmx, help string, of func(*T) int64) {
	g.number(exporter, jmx, "gauge", help, func(x *T) float64 { return float64(of(x)) })
}

func (g group[T]) counter(exporter, jmx, help string, of func(*T) int64) {
	g.number(exporter, jmx, "counter", help, func(x *T) float64 { return float64(of(x)) })
}

// summary writes a family of the type summary. If the family's name ends in "_seconds", the values are converted from nanoseconds to
// seconds.
func (g group[T]) summary(exporter, jmx, help string, of func(*T) *latency.Summary) {
	g.each(exporter, jmx, "summary", help, func(x *T, labels, more string) {
		s, unit := of(x), 1.0
		if strings.HasSuffix(g.family, "_seconds") {
			unit = 1e9
		}
		for i := 0; i < len(Quantiles) && s.Recent > 0; i++ {
			g.sample("", labels, more, quantileLabels[i], s.Quantile(Quantiles[i])/unit)
		}
		g.sample("_sum", labels, more, "", s.Sum/unit)
		g.sample("_count", labels, more, "", float64(s.Count))
	})
}

func (g group[T]) quantiles(exporter, help string, of func(*T) []float64) {
	g.each(exporter, "", "summary", help, func(x *T, labels, more string) {
		for i, v := range of(x) {
			g.sample("", labels, more, quantileLabels[i], v)
		}
	})
}
