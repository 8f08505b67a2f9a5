package session

import "github.com/helenusdb/helenus/planner"

// beginGuard sets the guardrails of a request. As in Cassandra, they only apply to clients that have logged in.
func (k *call) beginGuard() {
	if k.env.Guard = nil; k.c.user != "" {
		k.setGuard()
	}
}

// guardAnonymous sets the guardrails for a client without a login, if it drops a keyspace or a table, or truncates a table. Whoever forbids
// those statements wants to keep the data, also on a node without logins. Deviation: Cassandra exempts such a client.
func (k *call) guardAnonymous(plan *planner.Plan) {
	if k.c.user != "" {
		return
	}
	switch body := plan.Body.(type) {
	case *planner.TruncatePlan:
		k.setGuard()
	case *planner.SchemaPlan:
		if body.DropsData() {
			k.setGuard()
		}
	}
}

func (k *call) setGuard() {
	if k.h.o.Guardrails != nil {
		k.guard = k.h.o.Guardrails.Request(k)
		k.env.Guard = &k.guard
	}
}

// Exempt implements guardrail.Client. The guardrails hold for a role that cannot be read.
func (k *call) Exempt() bool {
	superuser, _ := k.h.o.Access.Superuser(k.r.Context(), k.c.user)
	return superuser
}

// sendViolations adds the warnings of the guardrails to the answer and the trace.
func (k *call) sendViolations() {
	for _, w := range k.env.Guard.Take() {
		k.r.AddWarning(w)
		if !k.discreet {
			k.event(w)
		}
	}
}
