package main

import (
	"net"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

func TestBackupCarriesServiceLevels(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	store := t.TempDir()
	for _, verb := range []string{"backup", "restore"} {
		admin := spareport.Number(t)
		cmd := command(t, "start", "--data-dir", t.TempDir(), "--port", "0", "--admin-port", admin)
		cmd.Env = append(cmd.Env, "HELENUS_AUTHENTICATOR=PasswordAuthenticator")
		n := start(t, cmd)
		host, port, _ := net.SplitHostPort(n.addr)
		run := func(text string) string {
			return succeed(t, "cqlsh", host, port, "--connect-timeout", "60", "--request-timeout", "60", "-u", "cassandra", "-p", "cassandra", "-e", text)
		}
		if verb == "backup" {
			run("CREATE ROLE ann; CREATE SERVICE LEVEL slow WITH shares = 200 AND timeout = 3s; ATTACH SERVICE LEVEL slow TO ann")
		}
		succeed(t, verb, store, "--host", "127.0.0.1:"+admin)
		mustMatch(t, run("LIST EFFECTIVE SERVICE LEVEL OF ann"), `timeout \| +slow \| +3s\s+shares \| +slow \| +200`)
		n.stop(t)
	}
}
