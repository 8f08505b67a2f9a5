package wire

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql"
)

// Startup is a STARTUP message.
type Startup struct {
	// Options holds the options with upper-case keys. Duplicate keys keep the last value.
	Options map[string]string
	// Compression is the value of the option COMPRESSION.
	Compression Compression
	// ThrowOnOverload is set by THROW_ON_OVERLOAD = 1: the client prefers an Overloaded error to waiting.
	ThrowOnOverload bool
	// TableGuard is the value of OptionTableGuard, or nil.
	TableGuard *cql.TableGuard
}

// The STARTUP options that the server uses.
const (
	OptionCQLVersion      = "CQL_VERSION"
	OptionCompression     = "COMPRESSION"
	OptionThrowOnOverload = "THROW_ON_OVERLOAD"
	OptionDriverName      = "DRIVER_NAME"
	OptionDriverVersion   = "DRIVER_VERSION"
	// OptionShortPages is an option of Helenus, which other servers ignore. With the value 1, the client reads until it gets no paging
	// state. So a page may end early, even without a row, if it has become large or its time runs out among tombstones.
	OptionShortPages = "HELENUS_SHORT_PAGES"
	// OptionLoginErrors is another one. With the value 1, the client wants an error for a login that the server cannot check yet.
	OptionLoginErrors = "HELENUS_LOGIN_ERRORS"
	// OptionTableGuard is a third one. Its value is the text of a cql.TableGuard for the connection.
	OptionTableGuard = "HELENUS_TABLE_GUARD"
)

// maxStartupOptions is the maximum number of options in a STARTUP.
const maxStartupOptions = 32

// cassandraVersion matches a version text. Source: org.apache.cassandra.utils.CassandraVersion.
var cassandraVersion = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d+)\.\d+(\.\w+(\.\w+)?)?(-[-.\w]+)?([.+][.\w]+)?$`)
})

// DecodeStartup decodes the body of a STARTUP. It makes the same checks as Cassandra, in the same order and with the same error texts.
// Even after an error, the result has the client's options, unless the body is malformed. Source: StartupMessage.
func DecodeStartup(body []byte, v cql.Version) (Startup, error) {
	r := NewReader(body)
	if n := r.count(4, shortStringText); n > maxStartupOptions {
		r.Fail(cql.Protocolf("Too many options in STARTUP message: %d", n))
		return Startup{}, r.Err()
	}
	r = NewReader(body)
	sent := r.StringMap()
	if r.err != nil {
		return Startup{}, r.Err()
	}
	s := Startup{Options: make(map[string]string, len(sent))}
	for k, value := range sent {
		s.Options[strings.ToUpper(k)] = value
	}
	cqlVersion, ok := s.Options[OptionCQLVersion]
	if !ok {
		return s, cql.Protocolf("Missing value CQL_VERSION in STARTUP message")
	}
	m := cassandraVersion().FindStringSubmatch(cqlVersion)
	if m == nil {
		return s, cql.Protocolf("Invalid version value: %s", cqlVersion)
	}
	if major, err := strconv.Atoi(m[1]); err == nil && major < 3 {
		return s, cql.Protocolf("CQL version %s is not supported by the binary protocol (supported version are >= 3.0.0)", cqlVersion)
	}
	if name, ok := s.Options[OptionCompression]; ok {
		c, err := ParseCompression(name, v)
		if err != nil {
			return s, err
		}
		s.Compression = c
	}
	if text, ok := s.Options[OptionTableGuard]; ok {
		guard, err := cql.ParseTableGuard(text)
		if err != nil {
			return s, err
		}
		s.TableGuard = guard
	}
	s.ThrowOnOverload = s.Options[OptionThrowOnOverload] == "1"
	return s, nil
}

// AppendStartup appends the body of a STARTUP with options, sorted by key.
func AppendStartup(dst []byte, options map[string]string) []byte {
	keys := slices.Sorted(maps.Keys(options))
	dst = AppendShort(dst, uint16(len(keys)))
	for _, k := range keys {
		dst = AppendString(AppendString(dst, k), options[k])
	}
	return dst
}

// AppendSupported appends the body of a SUPPORTED.
func AppendSupported(dst []byte) []byte {
	dst = AppendShort(dst, 3)
	dst = AppendStringList(AppendString(dst, "PROTOCOL_VERSIONS"), cql.Versions())
	dst = AppendStringList(AppendString(dst, OptionCompression), []string{Snappy.String(), LZ4.String()})
	return AppendStringList(AppendString(dst, OptionCQLVersion), []string{cql.LanguageVersion})
}

// AppendAuthenticate appends the body of an AUTHENTICATE that names the Java class of the authenticator.
func AppendAuthenticate(dst []byte, class string) []byte { return AppendString(dst, class) }

// AppendAuthToken appends the body of an AUTH_RESPONSE, AUTH_CHALLENGE or AUTH_SUCCESS; nil is a null token.
func AppendAuthToken(dst, token []byte) []byte { return AppendBytes(dst, token) }

// DecodeAuthToken decodes the body of an AUTH_RESPONSE, AUTH_CHALLENGE or AUTH_SUCCESS. The result is nil for null, and
// otherwise shares the body's memory.
func DecodeAuthToken(body []byte) ([]byte, error) {
	r := NewReader(body)
	token := r.Bytes()
	return token, r.Err()
}
