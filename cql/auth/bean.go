package auth

import (
	_ "embed"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// beans lists the names of Cassandra's JMX beans, one per line, except the beans for metrics and tables. This server has no
// beans, but stores permissions on them, so that scripts which set up roles also work here.
//
//go:embed beans.txt
var beans string

// bean is the name of a JMX bean, or a pattern for several. Source: javax.management.ObjectName.
type bean struct {
	domain     string
	properties []string // key=value, in order
	more       bool     // a pattern that also matches beans with additional properties
}

// MBean returns the resource for a JMX bean or a pattern. Source: JMXResource.mbean, Parser.g.
func MBean(name string) (Resource, error) {
	if name == "" {
		return "", cql.Syntaxf("Empty JMX object name supplied")
	}
	b, ok := parseBean(name)
	switch {
	case !ok:
		return "", cql.Syntaxf("%s is not a valid JMX object name", name)
	case b.domain == "*" && b.more && len(b.properties) == 0:
		return "", cql.Syntaxf("Please use ALL MBEANS instead of wildcard pattern")
	}
	parts := b.properties
	if b.more {
		parts = append(parts, "*")
	}
	return AllMBeans + Resource("/"+b.domain+":"+strings.Join(parts, ",")), nil
}

func parseBean(name string) (b bean, ok bool) {
	domain, rest, ok := strings.Cut(name, ":")
	if !ok || rest == "" || strings.Contains(name, "\n") {
		return b, false
	}
	b.domain = domain
	var keys []string
	for p := range strings.SplitSeq(rest, ",") {
		if p == "*" && !b.more {
			b.more = true
			continue
		}
		key, value, ok := strings.Cut(p, "=")
		if !ok || key == "" || strings.ContainsAny(key, "*?:") || strings.ContainsAny(value, "=:") || slices.Contains(keys, key) {
			return b, false
		}
		keys, b.properties = append(keys, key), append(b.properties, p)
	}
	slices.Sort(b.properties)
	return b, true
}

// BeanExists reports whether Cassandra has a bean that matches r. It assumes that all beans of metrics and tables
// exist.
func (r Resource) BeanExists() bool {
	_, _, name := r.split()
	pattern, ok := parseBean(name)
	if !ok {
		return false
	}
	ofTable := func(p string) bool { return strings.HasPrefix(p, "keyspace=") }
	if matches(pattern.domain, "org.apache.cassandra.metrics") || matches(pattern.domain, "org.apache.cassandra.db") && slices.ContainsFunc(pattern.properties, ofTable) {
		return true
	}
	for line := range strings.Lines(beans) {
		if b, _ := parseBean(strings.TrimSpace(line)); pattern.covers(b) {
			return true
		}
	}
	return false
}

// covers reports whether p matches bean b.
func (p bean) covers(b bean) bool {
	if !matches(p.domain, b.domain) || !p.more && len(p.properties) != len(b.properties) {
		return false
	}
	return sliceutil.All(p.properties, func(want string) bool {
		return slices.ContainsFunc(b.properties, func(has string) bool { return matches(want, has) })
	})
}

// matches compares a text with a pattern that can contain * and ?.
func matches(pattern, text string) bool {
	plain := strings.NewReplacer("/", "|", "[", "(", `\`, "|").Replace // replace the other characters that are special to path.Match
	ok, err := path.Match(plain(pattern), plain(text))
	return ok && err == nil
}
