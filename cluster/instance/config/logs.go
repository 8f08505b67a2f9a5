package config

import (
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/audit"
)

// Logs holds the settings for recording requests.
type Logs struct {
	Audit, Queries audit.Options
	// SlowQuery is the duration above which a query is logged as slow. 0 turns that logging off.
	SlowQuery time.Duration
}

func logOptions(name string, at func(*Config) *audit.Options) field[audit.Options] {
	return fieldOf(at, block(name, func(c *Config, v *yaml.Node) error {
		return eachOption(v, func(option string, v *yaml.Node) error {
			text, err := scalar(v)
			switch {
			case option == "logger":
				var parameters map[string]string
				if text, parameters, err = c.parameterized(name+".logger", v); len(parameters) > 0 {
					c.notices = append(c.notices, name+": the parameters of the logger have no effect: its format is fixed")
				}
			case option == "enabled" || option == "block" || option == audit.AllowCommand:
				var on bool
				on, err = parseTruth(v)
				text = strconv.FormatBool(on)
			case v.Kind == yaml.SequenceNode:
				var list []string
				list, err = words(v)
				text = strings.Join(list, ",")
			}
			if err == nil {
				*at(c), err = at(c).With(option, text)
			}
			return err
		})
	}))
}
