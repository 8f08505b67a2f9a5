package nodetool

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/noeffect"
)

// option is a command-line option. An option can have several names, and the code refers to it by names[0].
type option struct {
	names []string
	// This field is the placeholder that the usage text shows for the option's value. It is "" if the option takes no value.
	value string
	help  string
	// The field "absent" gives the reason why Helenus refuses this option of Cassandra's nodetool. It is "" if the option is supported.
	absent string
}

// idle returns the entry in the list of package noeffect for this option of the given verb, or nil. Such an option needs no help text.
func (o *option) idle(verb string) *noeffect.Item {
	return noeffect.Find("nodetool " + verb + " " + o.names[0])
}

// describe returns the help text for this option of the given verb.
func (o *option) describe(verb string) string {
	if idle := o.idle(verb); idle != nil {
		return "It " + idle.Help()
	}
	return cmp.Or(o.help, "Not supported: "+o.absent)
}

// call returns the option's usage text.
func (o *option) call() string {
	out := strings.Join(o.names, " | ")
	if o.value != "" {
		out = strings.Join(o.names, " <"+o.value+"> | ") + " <" + o.value + ">"
	}
	if len(o.names) > 1 {
		return "(" + out + ")"
	}
	return out
}

// parsed is a command line taken apart.
type parsed struct {
	// This map holds the values of each option that was given, keyed by the option's first name. An option that takes no value has the
	// value "".
	values map[string][]string
	params []string
}

// has reports whether an option was given.
func (p *parsed) has(name string) bool { return len(p.values[name]) > 0 }

// value returns the last value of an option, "" when it was not given.
func (p *parsed) value(name string) string {
	if v := p.values[name]; len(v) > 0 {
		return v[len(v)-1]
	}
	return ""
}

// list returns all values of an option that may be repeated, and whose values may be lists with commas. A value may contain
// spaces, as the name of a data center does.
func (p *parsed) list(name string) (values []string) {
	for value := range strings.SplitSeq(strings.Join(p.values[name], ","), ",") {
		if value = strings.TrimSpace(value); value != "" {
			values = append(values, value)
		}
	}
	return values
}

// parse accepts options and parameters in any order. Everything after -- is a parameter. If two of the known options share a name, the
// earlier one wins.
func parse(options []option, args []string) (*parsed, error) {
	p := &parsed{values: map[string][]string{}}
	for len(args) > 0 {
		if args[0] == "--" {
			p.params = append(p.params, args[1:]...)
			return p, nil
		}
		n, err := p.option(options, args)
		switch {
		case err != nil:
			return nil, err
		case n > 0:
			args = args[n:]
		case strings.HasPrefix(args[0], "-") && strings.Trim(args[0][1:], "0123456789.") != "": // not a negative number
			return nil, wrongUse("Found unexpected parameters: [%s]", args[0])
		default:
			p.params = append(p.params, args[0])
			args = args[1:]
		}
	}
	return p, nil
}

// parseLeading takes the options in front of the first parameter.
func parseLeading(options []option, args []string) (p *parsed, rest []string, err error) {
	p = &parsed{values: map[string][]string{}}
	for len(args) > 0 {
		n, err := p.option(options, args)
		if err != nil {
			return nil, nil, err
		}
		if n == 0 {
			break
		}
		args = args[n:]
	}
	return p, args, nil
}

// option parses one option and returns the number of arguments consumed, or 0 if args does not start with an option.
func (p *parsed) option(options []option, args []string) (n int, err error) {
	name, value, joined := args[0], "", false
	if strings.HasPrefix(name, "--") {
		name, value, joined = strings.Cut(name, "=")
	}
	i := slices.IndexFunc(options, func(o option) bool { return slices.Contains(o.names, name) })
	if i < 0 {
		return 0, nil
	}
	o := options[i]
	switch {
	case o.absent != "":
		return 0, fmt.Errorf("%s is not supported: %s", name, o.absent)
	case o.value == "" && joined:
		return 0, wrongUse("Found unexpected parameters: [%s]", args[0])
	case o.value == "" || joined:
		n = 1
	case len(args) < 2:
		return 0, wrongUse("Required values for option '%s' not provided", o.value)
	default:
		n, value = 2, args[1]
	}
	p.values[o.names[0]] = append(p.values[o.names[0]], value)
	return n, nil
}
