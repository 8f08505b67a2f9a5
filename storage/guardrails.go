package storage

import "github.com/helenusdb/helenus/cql/guardrail"

// Guard implements compaction.Guarded.
func (s compactionStore) Guard() *guardrail.Guard { return s.e.opts.Guardrails.SSTable() }
