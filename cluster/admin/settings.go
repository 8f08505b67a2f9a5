package admin

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/tuning"
)

// Tuner gives access to the settings that can change while the node runs.
type Tuner interface {
	Tuning() *tuning.Store
}

// These verbs read and change a setting by its name.
var (
	GetSettingVerb = query("getsetting", harmless, getSetting)
	SetSettingVerb = command("setsetting", relayed, setSetting)
)

// Setting serves as both the arguments and the answer of getsetting and setsetting.
type Setting struct {
	Name string `json:"name"`
	// Value is a number in the unit of the setting's tuning.Kind.
	Value int64 `json:"value"`
	// Text, unless nil, replaces Value for a guardrail or a list, or holds a value with its unit.
	Text *string `json:"text,omitempty"`
}

func getSetting(_ context.Context, n Tuner, a Setting) (Setting, error) {
	if s := tuning.Find(a.Name); s != nil {
		number, err := numberOf(n, s)
		return Setting{Name: a.Name, Value: number}, err
	}
	if owner, ok := n.Tuning().Texts()[a.Name]; ok {
		return Setting{Name: a.Name, Text: new(owner.Get())}, nil
	}
	return a, notSettable(a.Name)
}

func setSetting(_ context.Context, n Tuner, a Setting) error {
	if owner, ok := n.Tuning().Texts()[a.Name]; ok {
		return owner.Set(*cmp.Or(a.Text, new(strconv.FormatInt(a.Value, 10))))
	}
	s := tuning.Find(a.Name)
	switch {
	case s == nil:
		return notSettable(a.Name)
	case a.Text != nil && s.Unit() == "":
		return operations.Argument("%s needs a number", a.Name)
	case a.Text != nil:
		return setWithUnit(n, s, *a.Text)
	case a.Value < s.Least:
		return operations.Argument("%s cannot be less than %d", a.Name, s.Least)
	case a.Value > s.Most:
		return operations.Refused("%s cannot be more than %d%s", a.Name, s.Most, s.Unit())
	}
	return setNumber(n, s, a.Value)
}

// setWithUnit sets a value that need not be a whole number of the setting's usual unit, such as 512KiB/s.
func setWithUnit(n Tuner, s *tuning.Setting, text string) error {
	switch value, err := s.Parse(text); {
	case err != nil:
		return operations.Argument("%s: %v", s.Name, err)
	case value < s.Value(max(s.Least, 0)):
		return operations.Argument("%s cannot be less than %d%s", s.Name, s.Least, s.Unit())
	case value > s.Value(s.Most):
		return operations.Refused("%s cannot be more than %d%s", s.Name, s.Most, s.Unit())
	default:
		return n.Tuning().Set(s, value)
	}
}

func numberOf(n Tuner, s *tuning.Setting) (int64, error) {
	value, err := n.Tuning().Value(s)
	return s.Number(value), err
}

func setNumber(n Tuner, s *tuning.Setting, number int64) error {
	return n.Tuning().Set(s, s.Value(number))
}

// blockVerbs names the verbs that change a whole block of options at once.
var blockVerbs = map[string]string{
	"audit_logging_options": EnableAuditLogVerb.Name, "full_query_logging_options": EnableFullQueryLogVerb.Name,
	"seed_provider": ReloadSeedsVerb.Name,
}

// notSettable returns the error for a name that setsetting does not take. It names another way to change the setting, if there is one.
func notSettable(name string) error {
	if block, _, _ := strings.Cut(name, "."); blockVerbs[block] != "" {
		return operations.Argument("%s is a block of options: change it with nodetool %s", block, blockVerbs[block])
	}
	for _, s := range tuning.All {
		if name != "" && name == s.Old {
			return operations.Argument("%s is an old name: use %s, in %s", name, s.Name, s.Unit())
		}
	}
	return operations.Argument("%s cannot be changed while the node runs", name)
}
