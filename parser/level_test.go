package parser

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
)

func TestLevelStatements(t *testing.T) {
	for _, d := range []cql.Dialect{cql.Dialect5, cql.Dialect6} {
		for _, want := range []string{
			"CREATE SERVICE LEVEL 'level'", "CREATE SERVICE LEVEL IF NOT EXISTS 'a' WITH shares = 5 AND timeout = 1s",
			"ALTER SERVICE LEVEL IF EXISTS 'a' WITH timeout = null", "DROP SERVICE LEVEL IF EXISTS 'a'", "ATTACH SERVICE LEVEL 'a' TO 'service'",
			"DETACH SERVICE LEVEL FROM 'r'", "LIST SERVICE LEVEL 'a'", "LIST ALL SERVICE LEVELS", "LIST ALL ATTACHED SERVICE LEVELS",
			"LIST ATTACHED SERVICE LEVEL OF 'r'", "LIST EFFECTIVE SERVICE LEVEL OF 'r'",
			"SELECT service, level, levels, attach, detach, attached, effective, shares, timeout FROM service_level",
		} {
			for _, text := range []string{want, strings.ToLower(strings.NewReplacer("SERVICE ", "SERVICE_", "'", "").Replace(want)) + ";"} {
				if p, err := ParseIn(d, text); err != nil || p.Statement.String() != want {
					t.Errorf("%s: %v, %v", text, p, err)
				}
			}
		}
		for _, text := range []string{
			"CREATE SERVICE LEVEL", "CREATE SERVICE LEVEL IF EXISTS a", "ALTER SERVICE LEVEL a", "DROP SERVICE LEVEL a WITH shares = 1",
			"CREATE SERVICE LEVEL a WITH shares = 1 AND shares = 2", "CREATE SERVICE LEVEL a WITH shares = ?", "ATTACH SERVICE LEVEL a",
			"DETACH SERVICE LEVEL a FROM r", "LIST ALL EFFECTIVE SERVICE LEVELS", "LIST ATTACHED SERVICE LEVEL r", "LIST SERVICE LEVEL",
		} {
			if _, err := ParseIn(d, text); err == nil {
				t.Errorf("%s is accepted", text)
			}
		}
	}
}
