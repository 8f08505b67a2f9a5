package crypt

import (
	"strings"
	"testing"
)

// TestRolesOfReleasedFiles has the roles that 0.5.0 gave its files. With another role, a stored file could be unreadable or keep an old key.
func TestRolesOfReleasedFiles(t *testing.T) {
	for want, names := range map[Role]string{
		AlwaysPlain: "helenus.format helenus.home data.directories room.reserve node.lock init.pending init.progress last.backup protections " +
			"commitlog.place .helenus-log",
		SSTable: "nb-1-big-Data.db da-1-bti-Rows.db",
		Working: "commitlog-1.log run.journal history-settings.journal metadata.log a-1.hints changes-1.log waiting-1.journal.size keys.cache " +
			"rows.cache node.life node.clock longest-ttl.json arrivals.json counter-ids.json lost-rows.json lost-rows.mark origin.login " +
			"restore.pending snapshot-1.pending",
		Record:  "manifest.json manifest.json.tmp schema.cql audit-1.log audit-1.jsonl queries-1.fql metadata.log.1",
		Unknown: "plain.permit init.done repairs-paused reencrypt.pending disk.away commitlog.lost last-copy.mark decommission.done notes.txt",
	} {
		for name := range strings.FieldsSeq(names) {
			if got, next := roleOf("data/"+name), roleOf(name+".new"); got != want || next != want {
				t.Errorf("%s has the role %d and its replacement %d, want %d", name, got, next, want)
			}
		}
	}
}
