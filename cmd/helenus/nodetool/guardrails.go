package nodetool

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/guardrail"
)

var (
	getGuardrailsVerb = verb{summary: "Print runtime configuration of guardrails", params: "[<name>]", run: getGuardrails, options: []option{
		{names: []string{"-c", "--category"}, value: "category", help: "Print only flags, thresholds, values or others"},
		{names: []string{"--expand"}, help: "Print thresholds by their names in cassandra.yaml"},
	}}
	setGuardrailsVerb = verb{
		summary: "Modify runtime configuration of guardrails; a threshold takes the fail value, then the warn value",
		params:  "<name> <value>...", run: setGuardrails,
	}
)

var guardrailCategories = []string{"flags", "thresholds", "values", "others"}

// guardrailGroups groups the guardrail settings by the names that nodetool uses. The warning and the failure threshold of a guardrail
// share one name, and the failure threshold comes first in the group.
func guardrailGroups() map[string][]guardrail.Setting {
	groups, short := map[string][]guardrail.Setting{}, strings.NewReplacer("_warn_", "_", "_fail_", "_")
	for _, s := range slices.Backward(guardrail.Settings) {
		name := short.Replace(s.Name)
		groups[name] = append(groups[name], s)
	}
	return groups
}

func getGuardrails(ctx context.Context, c *call) error {
	groups, categories := guardrailGroups(), guardrailCategories
	switch {
	case len(c.params) > 1:
		return wrongUse("Specify only one guardrail name to get the configuration of or no name to get the configuration of all of them.")
	case c.has("-c") && len(c.params) > 0:
		return wrongUse("Do not specify additional arguments when --category/-c is set.")
	case c.has("-c"):
		if categories = []string{strings.ToLower(c.value("-c"))}; !slices.Contains(guardrailCategories, categories[0]) {
			return wrongUse("Illegal value for -c/--category used: '%s'. Supported values are values,thresholds,flags,others.", c.value("-c"))
		}
	case len(c.params) > 0:
		name := c.params[0]
		if s, ok := guardrail.Find(name); ok {
			groups[name] = []guardrail.Setting{s}
		}
		if groups[name] == nil {
			return wrongUse("Guardrail %s not found.", name)
		}
		groups = map[string][]guardrail.Setting{name: groups[name]}
	}
	r, done, err := ask(ctx, c, admin.GetGuardrailsConfigVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	var t columns
	for _, category := range categories {
		for _, name := range slices.Sorted(maps.Keys(groups)) {
			switch group := groups[name]; {
			case group[0].Category() != category:
			case len(group) == 2 && !c.has("--expand"):
				t.add(name, "["+r.Settings[group[0].Name]+", "+r.Settings[group[1].Name]+"]")
			default:
				for _, s := range group {
					t.add(s.Name, r.Settings[s.Name])
				}
			}
		}
	}
	if len(t.rows) == 1 && !c.has("-c") {
		t.rows[0] = t.rows[0][1:]
	}
	t.print(c)
	return nil
}

func setGuardrails(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return wrongUse("No arguments.")
	}
	name, values := c.params[0], c.params[1:]
	group := guardrailGroups()[name]
	if group == nil {
		return wrongUse("Guardrail %s not found.", name)
	}
	if group[0].Category() == "values" && len(values) > 1 {
		values = []string{strings.Join(values, ",")}
	}
	if len(values) != len(group) {
		return wrongUse("%s is expecting %d argument values. Getting %d instead.", name, len(group), len(values))
	}
	a := admin.Guardrails{Settings: map[string]string{}}
	for i, s := range group {
		a.Settings[s.Name] = values[i]
	}
	err := act(ctx, c, admin.SetGuardrailsConfigVerb, a)
	if e, ok := errors.AsType[*operations.Error](err); ok && e.Kind == operations.KindArgument {
		//nolint:misspell // Cassandra's text
		return wrongUse("Error occured when setting the config for setter %s with arguments [%s]: %v", name, strings.Join(values, ", "), e)
	}
	return err
}
